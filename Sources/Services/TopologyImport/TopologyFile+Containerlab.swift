// The links of a containerlab topology definition, in the brief and the extended format. Source: containerlab.dev,
// "Topology definition".

internal import JSON
internal import YAML

extension TopologyFile {
    /// Ends outside the lab.
    private static let pseudoNodes = ["host", "mgmt-net", "macvlan"]

    mutating func readContainerlab(_ text: [UInt8]) throws {
        let lineMember = "weir:line"
        let document: JSONValue
        do { document = try YAMLReader.parse(text, lineMember: lineMember, isStrict: true) } catch {
            throw ImportError(nil, "\(error)")
        }
        guard let topology = document["topology"], topology.object != nil else {
            throw ImportError(nil, "expected a containerlab file with the key topology")
        }
        for link in topology["links"]?.elements ?? [] {
            let origin = "line \((link[lineMember] ?? topology[lineMember])?.scalar ?? "1")"
            let ends = (link["endpoints"] ?? link["endpoint"])?.elements.map { end -> (node: String, port: String) in
                guard let text = end.scalar else { return (end["node"]?.scalar ?? "", end["interface"]?.scalar ?? "") }
                return (String(text.prefix { $0 != ":" }), String(text.drop { $0 != ":" }.dropFirst()))
            }
            let strangers = (ends ?? []).map(\.node).filter { topology["nodes"]?.object?[$0] == nil }
            if link["endpoint"] != nil || strangers.contains(where: TopologyFile.pseudoNodes.contains) {
                skip(origin, because: "the link leaves the lab")
                continue
            }
            guard let ends, ends.count == 2 else {
                throw ImportError(origin, #"expected two endpoints, as in endpoints: ["leaf1:eth1", "spine1:eth1"]"#)
            }
            if let name = strangers.first {
                throw ImportError(origin, "\(JSONValue.quotedPrefix(of: name)) is not in topology.nodes")
            }
            let named = ends.map { node, port in
                let body = topology["nodes"]?[node]
                let group = body?["group"]?.scalar.flatMap { topology["groups"]?[$0] }
                let kind = (body?["kind"] ?? group?["kind"] ?? topology["defaults"]?["kind"])?.scalar
                return (node: node, port: TopologyFile.portName(port, kind: kind ?? ""))
            }
            try add(named[0], named[1], from: origin)
        }
    }

    /// The name inside the device of a container's interface, for the kinds that name their ports differently.
    private static func portName(_ name: String, kind: String) -> String {
        // SR OS has no prefix. The card, XIOM, MDA, connector and port of `e1-x2-3-c4-5` are those of `1/x2/3/c4/5`.
        if kind == "nokia_srsim", name.hasPrefix("e"), name.dropFirst().first?.isNumber == true {
            return String(name.dropFirst().map { $0 == "-" ? "/" : $0 })
        }
        guard name.hasPrefix("eth"), let number = UInt16(name.dropFirst(3)).map(Int.init), number > 0 else {
            return name
        }
        switch kind {
        case "sonic-vs", "sonic-vm": return "Ethernet\(4 * (number - 1))"
        case "juniper_vjunosswitch", "juniper_vjunosrouter", "juniper_vmx", "juniper_vsrx":
            return "ge-0/0/\(number - 1)"
        case "juniper_vjunosevolved": return "et-0/0/\(number - 1)"
        case "cisco_n9kv": return "Ethernet1/\(number)"
        default: return name
        }
    }
}
