// The query for whether a selection of ports has both a LAG and its members, whose counters have the same packets.

internal import AgentRecords
package import Bytes
internal import MetricCatalogue
package import QueryScope
internal import SFlow
package import ShardEngine
package import Wire

package struct LAGOverlapQuery: GatheredQuery {
    private let agents: AgentSelector
    private let filter: RowFilter
    /// By ifIndex; nil for all.
    private let ports: [IPAddress: Set<UInt32>]?

    private static let type = MetricName("iftype")
    private static let datapath = MetricName("of_dpid")

    package init(agents: AgentSelector, filter: RowFilter, ports: [IPAddress: Set<UInt32>]? = nil) {
        self.agents = agents
        self.filter = filter
        self.ports = ports
    }

    package static let number: UInt8 = 90

    package func answer(of shards: [Shard], at instant: Instant) -> Bool {
        var isFound = false
        shards.forEachView(of: agents, at: instant) { if !isFound { isFound = hasOverlap($0) } }
        return isFound
    }

    package func merge(_ answers: [Bool]) -> Bool { answers.contains(true) }

    private func hasOverlap(_ view: AgentView) -> Bool {
        var selected: Set<UInt32> = []
        var lags: Set<UInt32> = []
        var aggregates: Set<UInt32> = []
        var openVSwitchKeys: Set<UInt32> = []
        var reportsMembers = false
        view.forEachReading(of: Self.type) { source, type in
            guard case .numbered(let port) = view.agent.sources[source] else { return }
            let aggregate = view.aggregate(ofSource: source)
            if aggregate != nil { reportsMembers = true }
            guard agents.selects(view, source: source), filter.selects(view, source: source) else { return }
            if let ports, ports[view.agent.address]?.contains(port.index) != true { return }
            selected.insert(port.index)
            if type.value == .text("ieee8023adLag") { lags.insert(port.index) }
            guard let aggregate, aggregate != port.index else { return }
            if view.reading(of: Self.datapath, source: source) == nil {
                aggregates.insert(aggregate)
            } else {
                openVSwitchKeys.insert(aggregate)
            }
        }
        // Without LAG counters, any other port may be a member.
        guard reportsMembers else { return !lags.isEmpty && lags != selected }
        // Open vSwitch reports the LACP key, which may equal the ifIndex of an unrelated port.
        return !aggregates.isDisjoint(with: selected) || !openVSwitchKeys.isDisjoint(with: lags)
    }

    package func encode(into writer: inout WireWriter) {
        writer.write(agents)
        writer.write(filter)
        writer.write(ports?.mapValues { $0.ordered() })
    }

    package init(from reader: inout WireReader) throws(WireError) {
        agents = try reader.value()
        filter = try reader.value()
        ports = try reader.value([IPAddress: [UInt32]]?.self)?.mapValues { Set($0) }
    }
}
