// The first request of every query: what a host holds, and how much work reading it would be.

internal import Bytes
internal import Queries
internal import Wire

struct SurveyRequest: HistoryRequest {
    enum Reading: UInt8, Sendable, WireCodable { case status, datagrams, ports }

    let agents: AgentSelector
    let interval: Range<Int64>
    let reading: Reading
    var needsNames = false

    static let number: UInt8 = 0
    static let needsMemory = false

    var namedAgents: AgentSelector? {
        if case .listed(_, let names) = agents { return needsNames || !names.isEmpty ? agents : nil }
        return needsNames || agents != .all ? .all : nil
    }

    func respond(_ context: ScanContext) -> Survey {
        let snapshot = HistorySnapshot(context.store), listed = context.addresses(agents)
        var survey = Survey(shardCount: snapshot.metadata.holdings.shardCount, agents: listed?.ordered() ?? [])
        let deleted = snapshot.missing(of: (reading == .ports ? Layer.ports : Layer.datagrams).upperBound - 1)
        // A worker that has received nothing yet still holds its original shards.
        let start = max(snapshot.floor, context.store.seen?.lowerBound ?? historyTimeMax - 1)
        survey.holdings = snapshot.metadata.holdings.all(seen: start..<historyTimeMax).flatMap { holding in
            Intervals(holding.interval).subtracting(deleted).ranges.map { range in
                let isOriginal = holding.isOriginal && range.lowerBound == holding.interval.lowerBound
                return RecordedInterval(shard: holding.shard, interval: range, isOriginal: isOriginal, isPrimary: holding.isPrimary)
            }
        }
        switch reading {
        case .status: survey.status = HistoryStatus(snapshot, of: context.store)
        case .datagrams:
            for level in Layer.datagrams where survey.costs.last ?? .max > ScanPlan.costMax / 1024 {
                let parts = snapshot.datagramParts(in: interval, level: level), pinned = snapshot.pinnedParts(in: interval, level: level)
                survey.costs.append(snapshot.cost(of: parts, agents: listed) + snapshot.cost(of: pinned, agents: listed) >> level)
            }
        case .ports:
            // A byte of port counters takes about four times as long as a byte of a datagram.
            survey.costs = Layer.portSteps.indices.map {
                4 * snapshot.cost(of: snapshot.portParts(in: interval, tier: $0).map(\.part), agents: listed)
            }
        }
        return survey
    }
}

struct Survey: Sendable {
    let shardCount: Int
    /// The addresses of listed agents, including those that only the host knows by name.
    let agents: [IPAddress]
    var holdings: [RecordedInterval] = []
    /// By level; levels that are left out cost no more than the last one.
    var costs: [Int] = []
    var status: HistoryStatus?
}

extension SurveyRequest {
    func encode(into writer: inout WireWriter) {
        writer.write(agents)
        writer.write(interval: interval)
        writer.write(reading)
        writer.write(needsNames)
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(agents: try reader.value(), interval: try reader.interval(), reading: try reader.value(), needsNames: try reader.value())
    }
}

extension Survey: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(shardCount)
        writer.write(agents)
        writer.write(holdings)
        writer.write(costs)
        writer.write(status)
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(
            shardCount: try reader.integer(in: 1...RecordedIntervals.shardsMax), agents: try reader.value(), holdings: try reader.value(),
            costs: try reader.value(), status: try reader.value())
    }
}
