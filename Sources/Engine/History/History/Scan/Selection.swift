// The part of the history that one process has to read for a query.

package import AgentCoverage
package import Bytes
internal import Labels
package import QueryScope
package import Wire

package struct Selection: Sendable {
    package let agents: AgentSelector
    /// By shard.
    package var times: [Intervals]
    /// The finest level of datagrams, or tier of port counters, that is read.
    package var level = 0
    /// The times at which summaries are read instead of samples.
    package var summaries = SummaryTimes()
    /// The shards with switches of which other sources may read other times.
    package var sharedShards: [Int] = []
    /// By shard: the hours of usage whose polls are merged with those of other sources; see ``HourOwners``.
    package var splitHours: [Int: Intervals] = [:]
    package var identities = IdentityHistory()
    /// nil if the current labels, links and hosts apply.
    var facts: PastFacts?
    /// Limits port counters to the switches whose current address is in these shards; nil for all.
    var portShards: [Int]?
    /// Set in the slice of one thread; not part of the message.
    var undividedBounds: Range<Int64>?

    var shardsOfMovedSwitches: [Int] {
        identities.uses.filter(\.hasMoved).flatMap { [shard(of: $0.address), shard(of: $0.currentAddress)] }
    }

    package var bounds: Range<Int64>? {
        times.reduce(into: Intervals()) { all, one in one.bounds.map { all.insert($0) } }.bounds
    }

    package func clamped(to interval: Range<Int64>) -> Selection {
        var clamped = self
        clamped.times = times.map { $0.clamped(to: interval) }
        return clamped
    }

    package func shard(of agent: IPAddress) -> Int { Selection.shard(of: agent, count: times.count) }

    package static func shard(of agent: IPAddress, count: Int) -> Int { Int(agent.stableHash % UInt64(count)) }
}

extension Selection: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(agents)
        writer.write(times)
        writer.write(level)
        writer.write(sharedShards)
        writer.write(identities)
        writer.write(portShards)
        writer.write(summaries)
        writer.write(facts)
        writer.write(splitHours)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(
            agents: try reader.value(), times: try reader.value(),
            level: try reader.integer(in: 0...Layer.ranks.upperBound - 1))
        sharedShards = try reader.value()
        identities = try reader.value()
        portShards = try reader.value([Int]?.self)
        summaries = try reader.value()
        facts = try reader.value(PastFacts?.self)
        splitHours = try reader.value()
        guard !times.isEmpty, bounds?.upperBound ?? 0 <= historyTimeMax else { throw reader.fault(.badValue) }
    }
}

/// What a scan reports beside its result.
package struct ScanReport: Sendable, WireCodable {
    /// The coarsest downsampling of datagrams, or the longest step of port counters.
    package var coarsest = 0
    /// Times that were selected, but are damaged or have been deleted.
    package var unreadable = Intervals()
    /// Those of them at which only some agents are affected.
    var partlyReadable = Intervals()
    /// Whether there were more keys or ports than a scan can count.
    package var isTruncated = false
    package var summaries = SummaryReport()
    /// The number of compact datagrams that were evaluated in columns, minus that of the others.
    var columnarSurplus = 0

    package init() {}

    package mutating func merge(_ other: ScanReport) {
        coarsest = max(coarsest, other.coarsest)
        unreadable.formUnion(other.unreadable)
        partlyReadable.formUnion(other.partlyReadable)
        isTruncated = isTruncated || other.isTruncated
        summaries.merge(other.summaries)
        columnarSurplus &+= other.columnarSurplus
    }

    package func encode(into writer: inout WireWriter) {
        writer.write(coarsest)
        writer.write(unreadable)
        writer.write(isTruncated)
        writer.write(summaries)
        writer.write(columnarSurplus)
        writer.write(partlyReadable)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        coarsest = try reader.value()
        unreadable = try reader.value()
        isTruncated = try reader.value()
        summaries = try reader.value()
        columnarSurplus = try reader.value()
        partlyReadable = try reader.value()
    }
}
