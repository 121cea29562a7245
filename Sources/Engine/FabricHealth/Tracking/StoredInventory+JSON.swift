// The inventory as stored records, one for each switch with its links, and as a response.

internal import Bytes
package import JSON

extension StoredInventory.Switch {
    package var record: JSONValue {
        let links = links.ordered { $0.key < $1.key }.map { ifIndex, link in
            JSONValue.members([
                "ifindex": .count(Int(ifIndex)), "port": link.portName.map(JSONValue.string),
                "peer": .string("\(link.peer)"),
                "peerIfindex": .count(Int(link.peerIfIndex)), "peerPort": link.peerPortName.map(JSONValue.string),
                "lastSeen": .time(link.lastSeen),
            ])
        }
        return .members([
            "hostName": hostName.map(JSONValue.string), "node": node.map(JSONValue.string),
            "pollingInterval": .time(pollingInterval),
            "firstSeen": .time(firstSeen), "lastSeen": .time(lastSeen), "silent": .bool(isSilent),
            "returned": returned.map(JSONValue.time),
            "links": .array(links),
            "lagOfMember": .object(
                lagOfMember.ordered { $0.key < $1.key }.reduce(into: .init()) {
                    $0.set("\($1.key)", .count(Int($1.value)))
                }),
            "retiredPorts": .array(retiredPorts.ordered().map { .count(Int($0)) }),
            "usedPorts": .array(usedPorts.ordered().map { .count(Int($0)) }),
        ])
    }

    /// nil if the record is damaged.
    package init?(record: JSONValue) {
        guard let stored = record.object, let interval = stored["pollingInterval"]?.nanoseconds,
            (1...hour).contains(interval),
            let firstSeen = stored["firstSeen"]?.nanoseconds, let lastSeen = stored["lastSeen"]?.nanoseconds
        else { return nil }
        self.init(
            hostName: stored["hostName"]?.text, node: stored["node"]?.text, pollingInterval: interval,
            firstSeen: firstSeen,
            lastSeen: lastSeen, isSilent: stored["silent"] == .bool(true))
        returned = stored["returned"]?.nanoseconds
        for case .object(let link) in stored["links"]?.elements ?? [] {
            guard let ifIndex = link["ifindex"]?.ifIndex, let peer = link["peer"]?.text.flatMap({ IPAddress($0) }),
                let peerIfIndex = link["peerIfindex"]?.ifIndex, let seen = link["lastSeen"]?.nanoseconds
            else { return nil }
            links[ifIndex] = StoredInventory.Link(
                peer: peer, peerIfIndex: peerIfIndex, portName: link["port"]?.text,
                peerPortName: link["peerPort"]?.text, lastSeen: seen)
        }
        for member in stored["lagOfMember"]?.object?.members ?? [] {
            if let ifIndex = UInt32(member.name) { lagOfMember[ifIndex] = member.value.ifIndex }
        }
        retiredPorts = Set((stored["retiredPorts"]?.elements ?? []).compactMap(\.ifIndex))
        usedPorts = Set((stored["usedPorts"]?.elements ?? []).compactMap(\.ifIndex))
    }
}

extension StoredInventory {
    /// The latest ones, which bounds the record.
    var retirementsRecord: JSONValue {
        let latest = retired.ordered { ($1.value.time, $0.key) < ($0.value.time, $1.key) }.prefix(1_000)
        return .array(
            latest.map {
                .members([
                    "agent": .string("\($0.key)"), "time": .time($0.value.time), "reason": .string($0.value.reason),
                ])
            })
    }

    mutating func restore(retirements record: JSONValue?) {
        for case .object(let entry) in record?.elements ?? [] {
            guard let agent = entry["agent"]?.text.flatMap({ IPAddress($0) }), switches[agent] == nil,
                let time = entry["time"]?.nanoseconds,
                let reason = entry["reason"]?.text
            else { continue }
            retired[agent] = (time, reason)
        }
    }
}

extension FabricReport {
    package var inventoryJSON: JSONValue {
        let inventory = survey.inventory
        let all = liveness.inventory.switches.ordered { $0.key < $1.key }
        let switches = all.map { agent, record in
            JSONValue.members([
                "agent": .string("\(agent)"), "name": .string(inventory.location(agent: agent, ifIndex: nil).node),
                "state": .string(record.isSilent ? "silent" : liveness.isReporting(agent, at: time) ? "up" : "unknown"),
                "firstSeen": .time(record.firstSeen), "lastSeen": .time(record.lastSeen),
                "pollingSeconds": .number((Double(record.pollingInterval) / 1e9).rounded()),
            ])
        }
        let links = all.flatMap { agent, record in
            record.links.ordered { $0.key < $1.key }.map { ifIndex, link in
                let ends = [
                    inventory.location(agent: agent, ifIndex: ifIndex),
                    inventory.location(agent: link.peer, ifIndex: link.peerIfIndex),
                ]
                return JSONValue.members([
                    "name": .string(FabricLink.name(ends)), "ends": .array(ends.map(\.json)),
                    "lastSeen": .time(link.lastSeen),
                ])
            }
        }
        return .members(["switches": .array(switches), "links": .array(links)])
    }
}

extension JSONValue {
    var text: String? { if case .string(let text) = self { text } else { nil } }
    var elements: [JSONValue] { if case .array(let elements) = self { elements } else { [] } }
    /// Of a number of milliseconds.
    var nanoseconds: Int64? {
        if case .number(let number) = self, (0..<9.2e12).contains(number) { Int64(number) * 1_000_000 } else { nil }
    }
    fileprivate var ifIndex: UInt32? { if case .number(let number) = self { UInt32(exactly: number) } else { nil } }
}
