// Read access to a flow table for queries and thresholds.

internal import Bytes

extension FlowTable {
    /// Indices of a data source's flows, in no particular order.
    func places(of source: Int) -> [Int] {
        self[source].map { places(from: $0) } ?? []
    }

    /// Indices of the flows of the data source whose first chunk is `first`. This is a copy, since the table may change while
    /// the caller iterates.
    func places(from first: ChunkAtHand) -> [Int] {
        var places: [Int] = []
        places.reserveCapacity(FlowChunks.places)
        forEach(from: first) { places.append($0) }
        return places
    }

    /// Calls `body` with the index of each flow.
    @inline(__always)
    func forEach(from first: ChunkAtHand, _ body: (Int) -> Void) {
        forEachChunk(from: first) { chunk in
            let start = chunk.number * FlowChunks.places
            for place in start..<start + FlowChunks.places where chunk.lines[tag: place] != 0 { body(place) }
        }
    }

    @inline(__always)
    func forEachChunk(from first: ChunkAtHand, _ body: (ChunkAtHand) -> Void) {
        var chunk: ChunkAtHand? = first
        while let next = chunk {
            body(next)
            chunk = follower(of: next)
        }
    }

    func hasFlows(_ source: Int) -> Bool { self[source] != nil }

    /// Data sources that have flows.
    var sources: [Int] {
        possibleSources.filter { hasFlows($0) }
    }

    /// The data source of a flow, as an index into the agent's `sources`.
    @inline(__always)
    func source(of place: Int) -> Int { Int(sourceOfChunk[place / FlowChunks.places]) }

    /// Whether the flow's last sample is recent enough for the flow to be shown.
    func isVisible(_ place: Int, asOf instant: Int64) -> Bool { instant - chunks[entry: place].arrival <= shape.lifetime }

    /// The visible ones of some flows of a chunk, as a bit set; the lowest bit is the first place.
    @inline(__always)
    func seen(in lines: FlowChunkLines, among places: UInt32, asOf instant: Int64) -> UInt32 {
        var seen = places
        places.forEachBit { if instant - lines[entry: $0].arrival > shape.lifetime { seen ^= 1 &<< UInt32($0) } }
        return seen
    }

    /// A flow's rate. Unit: that of the value, per second.
    func rate(_ place: Int, at instant: Int64) -> Double {
        chunks[entry: place].weight * scale(of: source(of: place), at: instant)
    }

    /// An upper bound of the rates of a data source's flows.
    func rateMax(of source: Int, at instant: Int64, _ last: inout Scale) -> Double {
        Double(head(of: source).topWeight.nextUp) * scale(of: source, at: instant, after: &last)
    }

    /// Share of a flow's weight that comes from ingress samples, 0 to 1.
    func ingressShare(_ place: Int) -> Double {
        let weight = chunks[entry: place].weight
        guard weight > 0 else { return 0 }
        return place < outward.count ? max(0, 1 - outward[place] / weight) : 1
    }

    /// The state of a data source, kept in the header of its first chunk.
    @inline(__always)
    func head(of source: Int) -> Chunk { self[source]?.lines.head ?? Chunk() }

    /// The time at which a data source's values are evaluated: `instant`, but not before the newest sample, which would
    /// extrapolate backwards. The clock of the reader may be behind the one that stamped the samples, and samples may arrive
    /// out of order.
    func told(of source: Int, at instant: Int64) -> Int64 { max(instant, head(of: source).newest) }

    /// Factor from a data source's weights to rates per second at an instant.
    func scale(of source: Int, at instant: Int64) -> Double {
        var last = Scale()
        return scale(of: source, at: instant, after: &last)
    }

    /// The factor for one data source. Most others of the agent have the same period and so the same factor.
    struct Scale {
        fileprivate var passed = Int64.min
        fileprivate var value = 0.0
    }

    /// - Parameter last: the factor of another data source of this table, updated.
    func scale(of source: Int, at instant: Int64, after last: inout Scale) -> Double {
        let passed = told(of: source, at: instant) - landmark(head(of: source).period)
        if passed != last.passed {
            last = Scale(passed: passed, value: exponential(-Double(passed) / shape.smoothing) / (shape.smoothing * 1e-9))
        }
        return last.value
    }

    /// The largest visible flow of a data source.
    func top(of source: Int, at instant: Int64) -> Int? {
        guard let top = self[source].map({ Int($0.lines.head.top) }), top >= 0 else { return nil }
        // The heaviest flow may have expired already; then take the heaviest visible one.
        return isVisible(top, asOf: instant) ? top : shown(of: source, at: instant).first
    }

    /// Indices of a data source's visible flows.
    func visible(of source: Int, at instant: Int64) -> [Int] {
        places(of: source).filter { isVisible($0, asOf: instant) }
    }

    /// The largest of them, as many as answers show, in descending order.
    func shown(of source: Int, at instant: Int64) -> [Int] {
        var places = visible(of: source, at: instant)
        places.sort { isLarger($0, than: $1) }
        if places.count > shape.shownCount { places.removeLast(places.count - shape.shownCount) }
        return places
    }

    /// Calls `body` with the same flows in no particular order, which usually needs no sorting.
    @inline(__always)
    func forEachShown(of source: Int, at instant: Int64, _ body: (_ place: Int) -> Void) {
        guard let first = self[source] else { return }
        let lines = first.lines, count = shape.shownCount
        if lines.head.next == FlowTable.none {
            var seen = seen(in: lines, among: lines.usedPlaces, asOf: instant)
            if seen.nonzeroBitCount > count { seen = lines.largest(count, among: seen) }
            // If not all flows of equal weight fit, their keys decide.
            if seen.nonzeroBitCount <= count { return seen.forEachBit { body(first.number * FlowChunks.places + $0) } }
        }
        for place in shown(of: source, at: instant) { body(place) }
    }

    /// Order by weight; flows of equal weight are ordered by their packed keys.
    func isLarger(_ a: Int, than b: Int) -> Bool {
        let (left, right) = (chunks[entry: a].weight, chunks[entry: b].weight)
        return left != right ? left > right : isKey(of: a, before: b)
    }
}
