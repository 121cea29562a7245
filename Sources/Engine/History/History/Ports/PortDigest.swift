// What a query needs of one metric of many ports, in a size that does not depend on their number. The digests of
// different ports merge exactly, in any order.

internal import Bytes
internal import Wire

/// Ordered as in a result: the highest rank comes first.
package struct RankedPort: Comparable, Sendable {
    let port: PortID
    let rank: Double, mean: Double

    package init(port: PortID, rank: Double, mean: Double) { (self.port, self.rank, self.mean) = (port, rank, mean) }

    package static func < (a: RankedPort, b: RankedPort) -> Bool { (b.rank, b.mean, a.port) < (a.rank, a.mean, b.port) }
}

extension RankedPort {
    init?(_ port: PortID, _ values: Mean, by ranking: HistoryMetricsQuery.Ranking) {
        guard let mean = values.value else { return nil }
        switch ranking {
        case .mean: self.init(port: port, rank: mean, mean: mean)
        case .max: self.init(port: port, rank: values.maximum, mean: mean)
        case .min: self.init(port: port, rank: -values.minimum, mean: mean)
        }
    }
}

struct PortDigest: Sendable {
    /// What is computed for a term besides its points.
    struct Goal: Sendable {
        var ranking = HistoryMetricsQuery.Ranking.mean
        var topCount = 0
        /// The times to which the first and the last polls are extrapolated.
        var start: Int64?, end: Int64?
        /// Whether the digest should have its ``PortDigest/ownEdges``.
        var extrapolatesEdges = false
    }

    /// By step: the polls of all ports, and what extrapolation adds to them.
    private(set) var points: [Mean], extrapolated: [Mean]
    var ownEdges = ExtrapolatedEdges()
    private(set) var top: [RankedPort] = []
    private(set) var portCount = 0
    /// The start of the first poll, and the end of the last one.
    private(set) var start = historyTimeMax, end: Int64 = 0
    private(set) var longestFirstPoll: Int64 = 0, longestLastPoll: Int64 = 0

    /// A poll that is extrapolated lies within so many of its intervals from the start or the end.
    static let edgePolls: Int64 = 3
    /// Far beyond any real interval; its multiples cannot overflow.
    private static let pollLengthMax: Int64 = 1 << 56

    init(_ steps: Steps) {
        points = Array(repeating: Mean(), count: steps.count)
        extrapolated = points
    }

    mutating func add(_ scan: PortScan, term: Int, _ goal: Goal, _ steps: Steps) {
        for step in points.indices { points[step].merge(scan.points[term * steps.count + step]) }
        var cutoff: RankedPort?
        for (row, port) in scan.totals.ports.enumerated() {
            let total = scan.totals.cells[row * scan.totals.termCount + term]
            guard let ranked = RankedPort(port, total.mean, by: goal.ranking) else { continue }
            add(total)
            guard goal.topCount > 0, cutoff.map({ ranked < $0 }) ?? true else { continue }
            top.append(ranked)
            guard top.count > 2 * goal.topCount else { continue }
            trim(to: goal.topCount)
            cutoff = top.last
        }
        trim(to: goal.topCount)
        ownEdges = ExtrapolatedEdges()
        guard goal.start != nil || goal.end != nil else { return }
        var edges = PortEdges(steps)
        edges.add(scan.totals, term: term)
        if let time = goal.start { extrapolated.merge(edges.extrapolated(toStart: time)) }
        if let time = goal.end { extrapolated.merge(edges.extrapolated(toEnd: time)) }
    }

    private mutating func add(_ total: PortTotal) {
        portCount += 1
        start = min(start, total.first.time)
        end = max(end, total.last.time)
        longestFirstPoll = max(longestFirstPoll, min(total.first.pollLength, PortDigest.pollLengthMax))
        longestLastPoll = max(longestLastPoll, min(total.last.pollLength, PortDigest.pollLengthMax))
    }

    mutating func merge(_ other: PortDigest, _ goal: Goal) throws {
        guard other.points.count == points.count else { throw HistoryError.invalidResponse }
        points.merge(other.points)
        extrapolated.merge(other.extrapolated)
        mergeOwnEdges(of: other)
        top += other.top
        trim(to: goal.topCount)
        portCount += other.portCount
        start = min(start, other.start)
        end = max(end, other.end)
        longestFirstPoll = max(longestFirstPoll, other.longestFirstPoll)
        longestLastPoll = max(longestLastPoll, other.longestLastPoll)
    }

    /// Merges the extrapolated edges. They remain valid only where both digests have extrapolated to the same time.
    private mutating func mergeOwnEdges(of other: PortDigest) {
        guard other.portCount > 0 else { return }
        guard portCount > 0 else {
            ownEdges = other.ownEdges
            return
        }
        if start == other.start, let head = other.ownEdges.head {
            ownEdges.head?.merge(head)
        } else {
            ownEdges.head = nil
        }
        if end == other.end, let tail = other.ownEdges.tail { ownEdges.tail?.merge(tail) } else { ownEdges.tail = nil }
    }

    private mutating func trim(to count: Int) { top = Array(top.ordered().prefix(count)) }
}

// MARK: Messages

extension RankedPort: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(port)
        writer.write(rank)
        writer.write(mean)
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(port: try reader.value(), rank: try reader.finiteNumber(), mean: try reader.finiteNumber())
    }
}

extension PortDigest.Goal: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(ranking.rawValue)
        writer.write(topCount)
        writer.write(start)
        writer.write(end)
        writer.write(extrapolatesEdges)
    }

    init(from reader: inout WireReader) throws(WireError) {
        guard let ranking = HistoryMetricsQuery.Ranking(rawValue: try reader.text()) else {
            throw reader.fault(.badValue)
        }
        self.init(
            ranking: ranking, topCount: try reader.integer(in: 0...Steps.pointsMax), start: try reader.value(),
            end: try reader.value(), extrapolatesEdges: try reader.value())
        guard start ?? 0 >= 0, end ?? 0 >= 0 else { throw reader.fault(.badValue) }
    }
}

extension PortDigest: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(points)
        writer.write(extrapolated)
        writer.write(top)
        writer.write(unsigned: UInt64(portCount))
        for time in [start, end, longestFirstPoll, longestLastPoll] { writer.write(time) }
        writer.write(ownEdges)
    }

    init(from reader: inout WireReader) throws(WireError) {
        points = try reader.value()
        extrapolated = try reader.value()
        top = try reader.value()
        portCount = try reader.quantity()
        start = Int64(try reader.integer(in: 0...Int(historyTimeMax)))
        end = Int64(try reader.integer(in: 0...Int(historyTimeMax)))
        longestFirstPoll = Int64(try reader.integer(in: 0...Int(PortDigest.pollLengthMax)))
        longestLastPoll = Int64(try reader.integer(in: 0...Int(PortDigest.pollLengthMax)))
        ownEdges = try reader.value()
        let lengths = [points, extrapolated, ownEdges.head, ownEdges.tail].compactMap { $0?.count }
        guard Set(lengths).count == 1 else { throw reader.fault(.badValue) }
    }
}
