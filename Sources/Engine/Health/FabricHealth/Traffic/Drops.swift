// Dropped packets by reason, port and flow.

internal import AgentRecords
package import Bytes
package import JSON
package import NetworkModel

/// The drops of one flow at one port, for one reason.
package struct Drop: Sendable {
    package let agent: IPAddress
    /// 0 if unknown.
    package let input: UInt32
    /// 0 if it is unknown, or the packets were dropped on ingress.
    package internal(set) var output: UInt32
    package let reason: String
    package let flow: FlowTuple
    /// Agents limit the rate of notifications, so their number is only a lower bound.
    package var notifications = 0
    /// Estimated from packet samples that are marked as discarded.
    package var packetsPerSecond = 0.0
    /// The variance of `packetsPerSecond`.
    package var variance = 0.0
    /// The part of the best estimate that this entry contributes; see `DropAttribution`. Unit: packets per second.
    var estimate = 0.0
    /// Whether the packets were dropped at the output port, as by a full queue, even if the agent names only the input.
    var isEgress: Bool

    package init(agent: IPAddress, input: UInt32, output: UInt32, reason: String, flow: FlowTuple) {
        self.agent = agent
        self.input = input
        self.output = output
        self.reason = reason
        self.flow = flow
        isEgress = output != 0 || ["no_buffer_space", "red", "egress_vlan_filter", "tc_egress"].contains(reason)
    }

    static let unknownReason = "unknown"
    private static let queueCauses = ["no_buffer_space": "queue full", "red": "early drop (WRED)"]
    private static let otherCauses = [
        "acl": "denied by an ACL", "ttl_exceeded": "TTL exceeded", "pkt_too_big": "larger than the MTU",
        "net_unreachable": "no route", "dst_net_unknown": "no route", "dst_net_prohibited": "rejected by a route",
        unknownReason: "the switch reports no reason; check its filters and VLANs",
    ]

    static func isOfFullQueue(_ reason: String) -> Bool { queueCauses[reason] != nil }

    /// The reason in words.
    static func cause(_ reason: String) -> String {
        queueCauses[reason] ?? otherCauses[reason] ?? String(reason.map { $0 == "_" ? " " : $0 })
    }

    package var lacksOutput: Bool { isEgress && output == 0 }

    /// The same drop by a host, whose full buffer is no output queue.
    package var atInput: Drop {
        var drop: Drop = self
        drop.isEgress = false
        return drop
    }

    var port: UInt32? { isEgress ? (output != 0 ? output : nil) : input != 0 ? input : nil }
}

/// A port's discard counters. Unit: packets per second.
package struct DiscardRates: Sendable {
    let agent: IPAddress
    let ifIndex: UInt32
    let input: Double?, output: Double?
    /// The time that their polls cover; nil if it is unknown.
    let seconds: Double?

    package init(agent: IPAddress, ifIndex: UInt32, input: Double?, output: Double?, seconds: Double? = nil) {
        self.seconds = seconds
        self.agent = agent
        self.ifIndex = ifIndex
        self.input = input
        self.output = output
    }

    var total: Double { (input ?? 0) + (output ?? 0) }
    var dropPort: DropPort { DropPort(agent: agent, ifIndex: ifIndex) }
}

struct DropPort: Hashable {
    let agent: IPAddress
    let ifIndex: UInt32?
}

extension [Drop] {
    var estimate: Double { reduce(0) { $0 + $1.estimate } }

    /// The largest group first; equal ones in order of appearance.
    func groups<Key: Hashable>(by key: (Drop) -> Key) -> [[Drop]] {
        var indices: [Key: Int] = [:]
        var groups: [[Drop]] = []
        for drop in self {
            let index = indices[key(drop)] ?? groups.count
            if index == groups.count { groups.append([]) }
            indices[key(drop)] = index
            groups[index].append(drop)
        }
        let weights = groups.map { ($0.estimate, $0.reduce(0) { $0 + $1.notifications }) }
        return groups.indices.ordered { weights[$0] > weights[$1] }.map { groups[$0] }
    }

    fileprivate func adding(to object: JSONObject) -> JSONValue {
        var object = object
        let rate = reduce(0) { $0 + $1.packetsPerSecond }
        object.set("packetsPerSecond", .number(estimate))
        object.set("notifications", .count(reduce(0) { $0 + $1.notifications }))
        if rate > 0 { object.set("sampledPacketsPerSecond", .number(rate)) }
        return .object(object)
    }

    package var reasonsJSON: JSONValue {
        .array(
            groups(by: \.reason).map {
                $0.adding(to: JSONValue.members(["reason": .string($0[0].reason)]).object ?? JSONObject())
            })
    }

    /// - Returns: those of the page, and the number on all pages.
    package func flowsJSON(_ inventory: Inventory, _ page: ListPage) -> (rows: JSONValue, count: Int) {
        func location(of drops: [Drop]) -> NetworkLocation {
            inventory.location(agent: drops[0].agent, ifIndex: drops.groups(by: \.port)[0][0].port)
        }
        func texts(of drop: Drop) -> [String] { [drop.agent.description, drop.reason] + drop.flow.searchTexts }
        let flows = filter { $0.flow != .unknown }.groups(by: texts)
        let matching = flows.filter { page.matches(texts(of: $0[0]) + [location(of: $0).description]) }
        let rows = page.part(of: matching).map { drops in
            var object = drops[0].flow.json
            object.set("reason", .string(drops[0].reason))
            object.set("location", location(of: drops).json)
            return drops.adding(to: object)
        }
        return (.array(rows), matching.count)
    }

    /// Ranked by their rates; see `DropsByPort`.
    package func portsJSON(_ inventory: Inventory, counters: [DiscardRates], seconds: Double, _ page: ListPage) -> (
        rows: JSONValue, count: Int
    ) {
        let groups = groups(by: \.dropPort)
        let drops = Dictionary(groups.map { ($0[0].dropPort, $0) }, uniquingKeysWith: +)
        let rates = Dictionary(counters.map { ($0.dropPort, $0) }) { first, _ in first }
        var seen: Set<DropPort> = []
        let byPort = DropsByPort(self, counters: counters, seconds: seconds, inventory)
        let totals = byPort.rates
        let counting = counters.map(\.dropPort).filter { totals[$0] ?? 0 > 0 }
        let keys = (counting + groups.map { $0[0].dropPort }).filter { seen.insert($0).inserted }
        func location(of port: DropPort) -> NetworkLocation {
            inventory.location(agent: port.agent, ifIndex: port.ifIndex)
        }
        let matching = keys.filter { port in
            page.matches([port.agent.description, location(of: port).description] + (drops[port] ?? []).map(\.reason))
        }
        let ranked = matching.map { (port: $0, rate: totals[$0] ?? 0) }.ordered { $0.rate > $1.rate }
        let rows = page.part(of: ranked).map { port, rate in
            JSONValue.members([
                "location": location(of: port).json, "packetsPerSecond": .number(rate),
                "inputDiscardsPerSecond": .known(rates[port]?.input),
                "outputDiscardsPerSecond": .known(rates[port]?.output),
                "reasons": (drops[port] ?? []).map(byPort.calibrated).reasonsJSON,
            ])
        }
        return (.array(rows), matching.count)
    }
}

extension [DiscardRates] {
    /// - Parameter limit: the number of ports that were read for each direction.
    package func mayLackPorts(limit: Int) -> Bool {
        Swift.max(ports(with: \.input).count, ports(with: \.output).count) >= limit
    }

    func ports(with rate: (DiscardRates) -> Double?) -> Set<DropPort> {
        Set(filter { rate($0) ?? 0 > 0 }.map(\.dropPort))
    }
}

extension Drop {
    var dropPort: DropPort { DropPort(agent: agent, ifIndex: port) }
}
