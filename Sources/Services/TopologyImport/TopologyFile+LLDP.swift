// The neighbors that `lldpctl -f json` or `-f json0` prints. `json` writes a list with one element as that element, and
// makes the name of an interface or chassis a key; `json0` has lists and `name` members throughout.

internal import JSON

extension TopologyFile {
    /// - Parameter json: the output of `node`, or an object that has the output of each device under its name.
    mutating func readLLDP(_ json: JSONValue, node: String?) throws {
        hasReportedNames = true
        guard json["lldp"] == nil else {
            guard let node else {
                throw ImportError(nil, "lldpctl does not name the device that it ran on; add node=NAME to the request")
            }
            return try readNeighbors(json, of: node)
        }
        for member in json.object?.members ?? [] { try readNeighbors(member.value, of: member.name) }
    }

    private mutating func readNeighbors(_ output: JSONValue, of node: String) throws {
        guard let lldp = output["lldp"] else {
            throw ImportError(JSONValue.quotedPrefix(of: node), "expected the output of lldpctl -f json")
        }
        let neighbors = lldp.elements.flatMap { $0["interface"]?.elements ?? [] }.flatMap {
            entry -> [(port: String, body: JSONValue)] in
            entry["name"]?.scalar.map { [($0, entry)] } ?? (entry.object?.members ?? []).map { ($0.name, $0.value) }
        }
        var byPort = Dictionary(grouping: neighbors, by: \.port)
        for (port, _) in neighbors {
            guard let all = byPort.removeValue(forKey: port)?.map(\.body) else { continue }
            // A neighbor that also speaks CDP is listed twice.
            let byLLDP = all.filter { !["CDPv1", "CDPv2", "EDP", "FDP", "SONMP"].contains($0["via"]?.scalar) }
            let seen = byLLDP.isEmpty ? all : byLLDP
            let origin = "interface \(JSONValue.quotedPrefix(of: port)) of \(JSONValue.quotedPrefix(of: node))"
            if seen.count > 1 {
                skip(origin, because: "it has several neighbors")
            } else if let name = seen[0].systemName, let remote = seen[0].port {
                try add((node, port), (name, remote.name), ifIndex: remote.ifIndex, from: origin)
            } else {
                skip(origin, because: "the neighbor does not send its system name and port name")
            }
        }
    }
}

extension JSONValue {
    private var tlvText: String? {
        elements.first.flatMap { ($0["value"] ?? $0).scalar }.flatMap { $0.trimmed.isEmpty ? nil : $0 }
    }

    fileprivate var systemName: String? {
        guard let chassis = self["chassis"]?.elements.first else { return nil }
        return chassis["id"] == nil ? chassis.object?.members.first?.name : chassis["name"]?.tlvText
    }

    /// A locally assigned ID that is a number is normally the ifIndex. If the ID is an address, only the description
    /// can be the name.
    fileprivate var port: (name: String, ifIndex: UInt32?)? {
        guard let port = self["port"]?.elements.first, let id = port["id"]?.elements.first else { return nil }
        let type = id["type"]?.scalar ?? ""
        let text = id.tlvText
        if let text, type == "ifname" || type == "local" {
            return (text, type == "local" ? UInt32(text).flatMap { $0 > 0 ? $0 : nil } : nil)
        }
        let candidates = [type == "ifalias" ? text : nil, port["descr"]?.tlvText]
        return candidates.compactMap(\.self).first(where: \.isInterfaceName).map { ($0, nil) }
    }
}

extension String {
    private static let interfaceTypes: Set<Substring> = [
        "e", "em", "en", "eno", "enp", "ens", "enx", "et", "eth", "ether", "etp", "fa", "fo", "ge", "gi", "hu", "ma",
        "management", "mgmt",
        "p", "port", "qsfp", "sfp", "swp", "te", "twe", "vmnic", "xe", "xge",
    ]

    /// Whether it has the form of `swp1` or `Ethernet1/1`, which is what devices advertise unless an operator has
    /// written a description.
    fileprivate var isInterfaceName: Bool {
        let text = lowercased()
        let head = text.prefix { !$0.isNumber }
        let rest = text[head.endIndex...]
        let type = head.last == "-" || head.last == " " ? head.dropLast() : head
        // Letters between the numbers, as in `enp3s0f1np1`, but no words.
        guard !rest.isEmpty,
            rest.split(whereSeparator: { $0.isNumber || "/:.".contains($0) }).allSatisfy({
                $0.count <= 2 && $0.allSatisfy(\.isLetter)
            })
        else { return false }
        return String.interfaceTypes.contains(type)
            || !type.contains(" ") && (type.hasSuffix("ethernet") || type.hasSuffix("gige"))
    }
}
