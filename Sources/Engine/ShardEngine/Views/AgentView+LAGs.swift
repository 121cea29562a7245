// Link aggregation groups. The members and their aggregate are one link, whichever of them the topology names.

internal import AgentRecords
internal import Bytes
internal import MetricCatalogue

/// A port's report of its LAG.
struct LAGRecord {
    /// The ifIndex of the LAG. A LAG may report itself.
    let lag: UInt32
    /// Unit: nanoseconds since the Unix epoch.
    let arrival: Int64
}

extension AgentView {
    /// Open vSwitch numbers the LAGs of each bridge separately.
    private struct Group: Hashable {
        let aggregate: UInt32
        let datapath: MetricValue?
    }

    /// The ID of the aggregate that an interface belongs to, normally its ifIndex; nil for none.
    package func aggregate(ofSource source: Int) -> UInt32? {
        let polled: Int64 = source < agent.fabric.counters.count ? agent.fabric.counters[source].last.polled : 0
        return aggregateRecord(ofSource: source, polled: polled)?.lag
    }

    /// Only a record with an ifIndex: Open vSwitch reports an LACP key instead.
    /// - Parameter polled: the time of the port's latest counters.
    func lagRecord(ofSource source: Int, polled: Int64) -> LAGRecord? {
        guard let record = aggregateRecord(ofSource: source, polled: polled) else { return nil }
        return reading(of: .datapath, source: source) == nil ? record : nil
    }

    private func aggregateRecord(ofSource source: Int, polled: Int64) -> LAGRecord? {
        guard let reading = reading(of: .aggregate, source: source), case .number(let number) = reading.value else {
            return nil
        }
        // 0 means none (IEEE 802.1AX, aAggPortAttachedAggID).
        guard let lag = UInt32(exactly: number), lag != 0 else { return nil }
        // After a renumbering, the record of the port that had this ifIndex remains until it expires.
        let isOfFormerPort: Bool = reading.arrival < polled && (reading.arrival + 1...polled).contains(agent.lastStart)
        return isOfFormerPort ? nil : LAGRecord(lag: lag, arrival: reading.arrival)
    }

    func linksOfLAGs(_ naming: AgentNaming) -> [UInt32: String] {
        naming.links(ofLAGs: lags) { agent.source(ofInterface: $0).flatMap(interfaceName(ofSource:)) }
    }

    /// The interfaces of each LAG: the aggregate, then its members. The LAGs are in no particular order.
    var lags: [[UInt32]] {
        var groups: [Group: [UInt32]] = [:]
        forEachReading(of: .aggregate) { source, _ in
            guard let aggregate = aggregate(ofSource: source), let ifIndex = ifIndex(ofSource: source) else { return }
            groups[Group(aggregate: aggregate, datapath: reading(of: .datapath, source: source)?.value), default: []]
                .append(ifIndex)
        }
        return groups.map { group, members in (hasInterface(group) ? [group.aggregate] : []) + members.ordered() }
    }

    /// Whether the aggregate's ID is its ifIndex. Open vSwitch reports the LACP key, which may equal the ifIndex of an
    /// unrelated port.
    private func hasInterface(_ group: Group) -> Bool {
        group.datapath == nil
            || agent.source(ofInterface: group.aggregate).flatMap { reading(of: .interfaceType, source: $0) }?.value
                == .text("ieee8023adLag")
    }
}

extension Agent {
    /// When a sub-agent last started, which may have renumbered its ports. Unit: nanoseconds since the Unix epoch.
    var lastStart: Int64 {
        subAgents.indices.reduce(0) { latest, index in
            max(latest, subAgents[index].sequence.former?.arrival ?? subAgents[index].firstArrival)
        }
    }
}

extension MetricName {
    static let aggregate = MetricName("agg_attachedaggid")
    static let interfaceType = MetricName("iftype")
}
