// The state of each link: status, load and silent loss at its ends.

package import Bytes
package import JSON
internal import ShardEngine

package struct LinkDetails: Sendable {
    package struct End: Sendable {
        package let location: FabricProblem.Location
        package let isSilent: Bool
        package let json: JSONObject
        /// The members of a LAG, or else the port itself.
        package let ports: [(location: FabricProblem.Location, json: JSONObject)]
    }

    /// nil for a port without a known link.
    package let name: String?
    package let ends: [End]
}

extension FabricSurvey {
    /// The links in use by name.
    /// - Parameters:
    ///   - agents: only the links with an end at one of these; nil for all.
    ///   - includesServers: whether the cables of servers that run an agent are added.
    ///   - includesLoss: whether each end has the loss towards it, and the smallest loss that could be shown.
    package func linksJSON(agents: Set<IPAddress>?, includesServers: Bool, includesLoss: Bool) -> JSONValue {
        var object = JSONObject()
        for link in links + (includesServers ? serverLinks : []) {
            if let agents, !link.ends.contains(where: { agents.contains(inventory.devices[$0.device].agent) }) {
                continue
            }
            object.set(
                link.name, .members(["ends": .array(link.ends.map { json(of: $0, includesLoss: includesLoss) })]))
        }
        return .object(object)
    }

    /// The link with this name.
    package func details(ofLink name: String) -> LinkDetails? {
        ((links + discovered).first { $0.name == name } ?? serverLinks.first { $0.name == name }).map {
            details($0.name, $0.ends)
        }
    }

    /// The link at a port, a LAG or a member, beginning with that end. A port without a link is the only end.
    package func details(ofLinkAt agent: IPAddress, _ ifIndex: UInt32) -> LinkDetails? {
        guard let port = inventory.endpoint(agent, ifIndex),
            inventory[port] != nil || inventory.lags[port] != nil || linkAt[port] != nil
        else { return nil }
        guard
            let link = linkAt[port].map({ links[$0] }) ?? confirmedLink(at: port)
                ?? serverLinks.first(where: { $0.ends.contains(port) })
        else { return details(nil, [inventory[port].map { inventory.logicalPort($0, of: port.device) } ?? port]) }
        let isFirst = link.ends[0] == port || inventory.physicalPorts(link.ends[0]).contains(port)
        return details(link.name, isFirst ? link.ends : link.ends.reversed())
    }

    private func details(_ name: String?, _ ends: [Endpoint]) -> LinkDetails {
        let described = ends.map { end in
            let isSilent = inventory.devices[end.device].isSilent(at: time)
            var object = json(of: end, includesLoss: true).object?.without("members") ?? JSONObject()
            object.set("lag", .bool(inventory.lags[end] != nil))
            if isSilent { object.set("silent", .bool(true)) }
            return LinkDetails.End(
                location: inventory.location(end), isSilent: isSilent, json: object,
                ports: inventory.physicalPorts(end).map { (inventory.location($0), json(ofMember: $0)) })
        }
        return LinkDetails(name: name, ends: described)
    }

    func json(ofMember port: Endpoint) -> JSONObject {
        var json = inventory.location(port).json.object ?? JSONObject()
        json.set("status", .string(status(port)))
        json.set("kind", .string(graph.kind(of: port).rawValue))
        guard let state = inventory[port], status(port) != "unknown" else { return json }
        if state.counters.hasChanged { json.set("since", .time(state.counters.statusSince)) }
        if let speed = JSONValue.known((Double(state.counters.speed) / 1e6).rounded() * 1e6) {
            json.set("speed", speed)
        }
        if let lacp = state.aggregation, lacp.partner != nil { json.set("distributing", .bool(lacp.isDistributing)) }
        return json
    }

    /// A server's interface and the switch port that receives its frames. A MAC address that several interfaces or
    /// ports share, as in a bond, gives no link.
    private var serverLinks: [FabricLink] {
        var interfaces: [MACAddress: [Endpoint]] = [:]
        var switchPorts: [MACAddress: [Endpoint]] = [:]
        for (index, device) in inventory.devices.enumerated() where device.isHost {
            for adapter in device.adapters where device.index(ofPort: adapter.ifIndex) != nil {
                interfaces[adapter.mac, default: []].append(Endpoint(device: index, ifIndex: adapter.ifIndex))
            }
        }
        guard !interfaces.isEmpty else { return [] }
        for (index, device) in inventory.devices.enumerated() where !device.isHost {
            for port in device.ports {
                let mac = port.frames.pair.remote
                let earlier = port.frames.previous.remote
                let end = Endpoint(device: index, ifIndex: port.ifIndex)
                guard interfaces[mac] != nil, earlier.bits == 0 || earlier == mac, link(at: end) == nil else {
                    continue
                }
                switchPorts[mac, default: []].append(end)
            }
        }
        return switchPorts.compactMap { mac, ports -> FabricLink? in
            guard mac.bits != 0, ports.count == 1, let server = interfaces[mac], server.count == 1,
                link(at: server[0]) == nil
            else {
                return nil
            }
            let name = FabricLink.name((ports + server).map(inventory.location))
            return FabricLink(name: name, ends: (ports + server).ordered())
        }.ordered { $0.ends[0] < $1.ends[0] }
    }

    private func json(of end: Endpoint, includesLoss: Bool) -> JSONValue {
        var json = inventory.location(end).json.object ?? JSONObject()
        let status = status(end)
        let up = inventory.physicalPorts(end).compactMap(inventory.counters).filter { $0.status == .up }
        json.set("status", .string(status))
        if inventory.devices[end.device].isHost { json.set("server", .bool(true)) }
        let speed = up.reduce(0) { $0 + Double($1.speed) }
        let rates = [
            ("in", up.reduce(0) { $0 + Double($1.inputRate) }), ("out", up.reduce(0) { $0 + Double($1.outputRate) }),
        ]
        for (direction, rate) in rates where status == "up" && speed > 0 && rate.isFinite {
            json.set("\(direction)Utilization", .number((100_000 * rate / speed).rounded() / 1_000))
        }
        if let members = inventory.lags[end] {
            json.set("members", .array(members.map { .object(self.json(ofMember: $0)) }))
        }
        if includesLoss { json.set("received", .array((lossWindows[end] ?? []).map(\.json))) }
        return .object(json)
    }

    private func status(_ end: Endpoint) -> String {
        guard !inventory.devices[end.device].isSilent(at: time) else { return "unknown" }
        let all = inventory.physicalPorts(end).compactMap { inventory.counters($0)?.status }
        return all.contains(.up)
            ? "up" : all.contains(.down) ? "down" : all.contains(.disabled) ? "disabled" : "unknown"
    }
}

extension LossWindow {
    fileprivate var json: JSONValue {
        .members([
            "seconds": .number(seconds), "end": .time(end), "sentPackets": .number(sent.rounded()),
            "receivedPackets": .number((sent - lost).rounded()), "detectablePackets": .number(detectable.rounded(.up)),
            "detectablePercent": detectable < sent ? .number(100 * detectable / sent) : nil,
        ])
    }
}
