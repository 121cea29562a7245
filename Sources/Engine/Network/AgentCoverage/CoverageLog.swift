// The coverage of all agents that one process has recorded, within a budget.
//
// A sub-agent's state moves with its shard, so a silence continues to count on the next worker. A fault that is
// detected only after a move counts from the move. A worker that takes over without that state does not know the agents
// that had stopped before.

package import AgentRecords
package import Bytes
package import Wire

package struct CoverageLog: Sendable {
    struct Entry: Sendable {
        let subAgent: UInt32
        var coverage: SubAgentCoverage
    }

    private(set) var byAgent: [IPAddress: [Entry]] = [:]
    private var entryCount = 0, spanCount = 0
    /// The first arrival in any report. An earlier release may have recorded datagrams before it.
    package private(set) var start: Int64?

    /// The limit for the spans of one sub-agent, depending on the budget.
    static let spanCounts = 8...512
    /// The number of sub-agents that a shard accepts.
    private static let subAgentsPerAgentMax = 256
    /// The sizes of entries, with the overhead of their collections.
    private static let entryBytes = MemoryLayout<Entry>.stride + 128
    private static let spanBytes = MemoryLayout<CoverageSpan>.stride * 3 / 2

    package init() {}

    /// An estimate of the memory.
    package var byteCount: Int { entryCount * CoverageLog.entryBytes + spanCount * CoverageLog.spanBytes }

    package var agents: [IPAddress] { Array(byAgent.keys) }

    /// - Parameter listening: the times at which the agent's datagrams would have been recorded, in order.
    package mutating func add(
        _ report: SubAgentReport, of subAgentID: SubAgentID, bytesMax: Int, listening: () -> [Range<Int64>]
    ) {
        start = min(start ?? .max, report.firstArrival)
        guard let index = open(subAgentID, at: report.firstArrival, bytesMax: bytesMax) else { return }
        let affordable = (bytesMax / entryCount - CoverageLog.entryBytes) / CoverageLog.spanBytes
        let spansMax = min(max(affordable, CoverageLog.spanCounts.lowerBound), CoverageLog.spanCounts.upperBound)
        func update(_ entries: inout [Entry]) -> Int {
            let spansBefore = entries[index].coverage.spans.all.count
            entries[index].coverage.add(report, listening: listening)
            entries[index].coverage.spans.shrink(to: spansMax)
            if entries.count > 1, report.pollingInterval > 0 {
                entries.retireReplaced(by: report)
                entries.retireAll(replacedAt: entries[index].coverage.firstArrival, now: report.lastArrival)
            }
            return entries[index].coverage.spans.all.count - spansBefore
        }
        let added = update(&byAgent[subAgentID.agent, default: []])
        spanCount += added
    }

    /// Accepts the current gap of a sub-agent, or of all, as intended. It lacks no traffic from now on, nor
    /// later than `downtime` after its last datagram.
    package mutating func retire(_ agent: IPAddress, subAgent: UInt32?, after downtime: Int64, at time: Int64) {
        for (index, entry) in byAgent[agent, default: []].enumerated()
        where entry.subAgent == subAgent ?? entry.subAgent {
            let last = entry.coverage.lastArrival
            let end = last + max(0, min(downtime, time - last))
            byAgent[agent]?[index].coverage.retired = entry.coverage.retired ?? end
        }
    }

    /// The state of a moving shard's agents.
    package func handover(
        of isMoving: (IPAddress) -> Bool, at time: Int64, listening: (IPAddress) -> [Range<Int64>]
    ) -> CoverageLog {
        var part = CoverageLog()
        for (agent, entries) in byAgent where isMoving(agent) {
            part.byAgent[agent] = entries.map {
                Entry(subAgent: $0.subAgent, coverage: $0.coverage.handedOver(at: time) { listening(agent) })
            }
        }
        return part
    }

    /// - Parameter offset: the time of this log minus that of the handover.
    package mutating func adopt(
        _ handover: CoverageLog, offset: Int64, bytesMax: Int, listening: (IPAddress) -> [Range<Int64>]
    ) {
        for (agent, entries) in handover.byAgent {
            for var entry in entries {
                entry.coverage.shift(by: offset)
                let id = SubAgentID(agent: agent, subAgent: entry.subAgent)
                guard let index = open(id, at: entry.coverage.lastArrival, bytesMax: bytesMax) else { continue }
                guard var own = byAgent[agent]?[index].coverage else { continue }
                spanCount -= own.spans.all.count
                own.adopt(entry.coverage) { listening(agent) }
                own.spans.shrink(to: CoverageLog.spanCounts.upperBound)
                spanCount += own.spans.all.count
                byAgent[agent]?[index].coverage = own
            }
        }
    }

    /// Continues a stored log that is older than the stored datagrams.
    package mutating func skip(_ unsaved: Range<Int64>) {
        changeEntries {
            $0.skip(unsaved)
            return true
        }
    }

    package mutating func remove(before time: Int64) {
        changeEntries {
            $0.spans.remove(before: time)
            return $0.expectedUntil >= time
        }
    }

    private mutating func open(_ subAgentID: SubAgentID, at time: Int64, bytesMax: Int) -> Int? {
        if let index = byAgent[subAgentID.agent]?.firstIndex(where: { $0.subAgent == subAgentID.subAgent }) {
            return index
        }
        guard byAgent[subAgentID.agent]?.count ?? 0 < CoverageLog.subAgentsPerAgentMax else { return nil }
        let smallest = CoverageLog.entryBytes + CoverageLog.spanCounts.lowerBound * CoverageLog.spanBytes
        if entryCount >= max(4, bytesMax / smallest) { evictQuarter() }
        entryCount += 1
        byAgent[subAgentID.agent, default: []].append(
            Entry(subAgent: subAgentID.subAgent, coverage: SubAgentCoverage(firstArrival: time)))
        return byAgent[subAgentID.agent]?.indices.last
    }

    /// Evicts the sub-agents that were heard most briefly and longest ago, so that forged agents displace each other.
    private mutating func evictQuarter() {
        func rank(_ coverage: SubAgentCoverage) -> Int64 { coverage.lastArrival - coverage.firstArrival / 2 }
        let limit = byAgent.values.joined().map { rank($0.coverage) }.ordered()[entryCount / 4]
        changeEntries { rank($0) > limit }
    }

    /// - Parameter change: returns whether the sub-agent remains.
    private mutating func changeEntries(_ change: (inout SubAgentCoverage) -> Bool) {
        for agent in agents {
            let remaining = byAgent[agent, default: []].compactMap { entry -> Entry? in
                var entry = entry
                return change(&entry.coverage) ? entry : nil
            }
            byAgent[agent] = remaining.isEmpty ? nil : remaining
        }
        recount()
    }

    private mutating func recount() {
        entryCount = byAgent.values.reduce(0) { $0 + $1.count }
        spanCount = byAgent.values.joined().reduce(0) { $0 + $1.coverage.spans.all.count }
    }
}

extension [CoverageLog.Entry] {
    /// A sub-agent whose ports another one has taken over is not missing. A failover or a restart can do that.
    fileprivate mutating func retireReplaced(by report: SubAgentReport) {
        for index in indices where self[index].coverage.firstPort == report.firstPort {
            let old = self[index].coverage
            if old.hasMissedPoll(at: report.lastArrival) { self[index].coverage.retired = old.lastArrival }
        }
    }

    /// A restart may change both sub-agent IDs and ifIndexes. Then all sub-agents end, and as many new ones begin.
    fileprivate mutating func retireAll(replacedAt start: Int64, now: Int64) {
        let expected = indices.filter { self[$0].coverage.isExpected }
        let former = expected.filter { self[$0].coverage.firstArrival < start }
        let haveEnded = former.allSatisfy {
            self[$0].coverage.lastArrival <= start && self[$0].coverage.hasMissedPoll(at: now)
        }
        guard haveEnded, expected.count - former.count >= former.count else { return }
        for index in former { self[index].coverage.retired = start }
    }
}

extension SubAgentCoverage {
    fileprivate var isExpected: Bool { retired == nil && (pollingInterval > 0 || usualRate > 0) }

    fileprivate func hasMissedPoll(at time: Int64) -> Bool { time - lastArrival > pollingInterval / 2 * 3 }
}

extension CoverageLog.Entry: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(subAgent)
        writer.write(coverage)
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(subAgent: try reader.value(), coverage: try reader.value())
    }
}

extension CoverageLog: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(start ?? 0)
        writer.write(byAgent)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        if case let time = try reader.coveredTime(), time > 0 { start = time }
        byAgent = try reader.value()
        recount()
    }
}
