// Servers that use one bucket at the same time, such as a server and its replacement, are no replicas: each may have
// received other datagrams, or the same. A time is read from the one that had traffic. If several had, it is a gap.

internal import Wire

/// From a start of a server to its stop.
struct ServerRun: Sendable {
    /// In stored time. It identifies the run in copies of a directory.
    let start: Int64
    /// The times at which it may have received datagrams, and the others.
    let active: Intervals, idle: Intervals
}

extension HistoryCoordinator {
    func resolvingConcurrentServers(_ surveys: Surveys, in interval: Range<Int64>) async throws -> Surveys {
        // The archives of such a cluster look like those of servers.
        let isSingleShardCluster = surveys.contains { $0.host.nodeName != nil && $0.survey.shardCount == 1 }
        let servers = surveys.indices.filter { surveys[$0].survey.shardCount == 1 }
        guard !isSingleShardCluster, !servers.isEmpty else { return surveys }

        let held = surveys.map { $0.survey.heldTimes.clamped(to: interval) }
        var runs: [(host: Int, run: ServerRun)] = []
        for host in servers {
            guard held.indices.contains(where: { $0 != host && held[$0].ranges.contains(where: held[host].overlaps) })
            else { continue }
            let request = ServerRunsRequest(times: held[host], summarized: surveys[host].survey.summaries.all)
            let unknown = ServerRun(start: -1 - Int64(host), active: held[host], idle: Intervals())
            let found = try await surveys[host].host.respondIfAvailable(to: request) ?? [unknown]
            runs += found.map { (host, $0) }
        }

        var result = surveys
        for host in servers {
            // Unlike a worker, a server is not complete from the start of another one.
            for index in result[host].survey.holdings.indices { result[host].survey.holdings[index].isOriginal = false }
        }
        let heldByWorkers = held.indices.filter { !servers.contains($0) }.reduce(Intervals()) { $0.union(held[$1]) }
        for (host, run) in runs {
            let others = runs.filter { $0.run.start != run.start }
            let activeElsewhere = others.reduce(heldByWorkers) { $0.union($1.run.active) }
            result[host].survey.removeHoldings(at: run.idle.intersection(activeElsewhere))
            // What the present server has recorded does not change when another one shares its bucket.
            for other in others where surveys[host].host is ArchiveHost && !(surveys[other.host].host is ArchiveHost) {
                result[host].survey.removeHoldings(at: run.active.intersection(other.run.active))
            }
            result[host].survey.contested.formUnion(run.active.intersection(activeElsewhere))
        }
        return result
    }
}

extension Survey {
    fileprivate var heldTimes: Intervals { holdings.reduce(into: Intervals()) { $0.insert($1.interval) } }

    fileprivate mutating func removeHoldings(at times: Intervals) {
        holdings = holdings.flatMap { holding in
            Intervals(holding.interval).subtracting(times).ranges.map {
                RecordedInterval(shard: holding.shard, interval: $0)
            }
        }
    }
}

struct ServerRunsRequest: HistoryRequest {
    let times: Intervals
    /// A summary does not show when in its period the datagrams arrived.
    let summarized: Intervals

    static let number: UInt8 = 200
    static let protocolVersion = 6
    static let needsMemory = false

    func respond(_ context: ScanContext) -> [ServerRun] {
        let seen = context.store.seen.map { $0.lowerBound..<historyTimeMax }
        let snapshot = HistorySnapshot(context.store)
        let layers = Array(DatagramForm.compact.layers) + [Layer.ports.lowerBound]
        let unknown = layers.reduce(summarized) { $0.union(snapshot.missing(of: $1)) }
        return snapshot.metadata.holdings.all(seen: seen).filter(\.isOriginal).compactMap { holding in
            let entire = snapshot.timeline.clockTimes(Intervals(holding.interval))
            let wanted = entire.intersection(times)
            guard !wanted.isEmpty, let bounds = entire.bounds else { return nil }
            var arrivals = Intervals()
            for extent in layers.flatMap({ snapshot.extents(of: $0, in: bounds) }) {
                arrivals.insert(extent.interval.clamped(to: holding.interval))
            }
            let active = snapshot.timeline.clockTimes(Intervals(arrivals.bounds ?? 0..<0)).union(unknown)
            let start = holding.interval.lowerBound
            return ServerRun(start: start, active: wanted.intersection(active), idle: wanted.subtracting(active))
        }
    }
}

extension ServerRunsRequest {
    func encode(into writer: inout WireWriter) {
        writer.write(times)
        writer.write(summarized)
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(times: try reader.value(), summarized: try reader.value())
    }
}

extension ServerRun: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(start)
        writer.write(active)
        writer.write(idle)
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(start: try reader.value(), active: try reader.value(), idle: try reader.value())
    }
}
