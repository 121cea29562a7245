// Removing flows from a table: the smallest to make room, and expired ones.

internal import Bytes

extension FlowTable {
    /// Makes room in a full data source: removes an expired flow of any size, or else the smallest. Returns its place and the
    /// estimate that the new flow inherits.
    mutating func evict(_ first: ChunkAtHand) -> (PlaceAtHand, inherited: Float) {
        let expired = findExpired(first), leaving = expired ?? smallest(first)
        remove(leaving, first)
        return (leaving, expired == nil ? leaving.lines[estimate: leaving.place] : 0)
    }

    /// Removes the flow at a place that is about to be reused. Its key remains until `replaceKey`.
    @inline(__always)
    mutating func remove(_ leaving: PlaceAtHand, _ first: ChunkAtHand) {
        let (lines, place) = (leaving.lines, leaving.place)
        if Int(first.lines.head.top) == place {
            lines[tag: place] = 0
            findTop(first)
        }
    }

    /// A flow that has expired as of the data source's last sample.
    private mutating func findExpired(_ first: ChunkAtHand) -> PlaceAtHand? {
        let newest = first.lines.head.newest, lifetime = shape.lifetime
        var chunk: ChunkAtHand? = first
        while let next = chunk {
            let expired = next.lines.head.ages.firstExpired { newest &- next.lines[entry: $0].arrival > lifetime }
            if let expired { return PlaceAtHand(expired, of: next) }
            chunk = follower(of: next)
        }
        return nil
    }

    /// The flow with the smallest estimate; among equal ones the last by key. The data source must be full.
    private mutating func smallest(_ first: ChunkAtHand) -> PlaceAtHand {
        var smallest = PlaceAtHand(first.lines.leastPlaces.trailingZeroBitCount, of: first), chunk: ChunkAtHand? = first
        while let next = chunk {
            let places = next.lines.leastPlaces
            for index in 0..<FlowChunks.places where places >> UInt32(index) & 1 == 1 {
                let other = PlaceAtHand(index, of: next)
                let (estimate, least) = (other.lines[estimate: other.place], smallest.lines[estimate: smallest.place])
                guard estimate <= least, other.place != smallest.place else { continue }
                if estimate < least || isKey(of: smallest.place, before: other.place) { smallest = other }
            }
            chunk = follower(of: next)
        }
        return smallest
    }

    /// Removes flows that no query shows any more. This frees memory and changes no answer.
    mutating func removeExpired(asOf instant: Int64) {
        for source in possibleSources {
            guard let first = self[source] else { continue }
            if instant - first.lines.head.newest > shape.lifetime {
                remove(source)
                continue
            }
            for place in places(from: first) where !isVisible(place, asOf: instant) {
                releaseRest(ofKeyAt: place)
                chunks.free(place)
            }
            let top = Int(first.lines.head.top)
            if top >= 0, chunks[tag: top] == 0 { findTop(first) }
            // The data source's newest sample may belong to a flow that was evicted by a late one, so `newest` alone does not tell
            // that it is empty.
            if first.lines.head.top == FlowTable.none { remove(source) }
        }
    }

    /// Removes a data source and all of its flows.
    mutating func remove(_ source: Int) {
        guard let first = self[source] else { return }
        self[source] = nil
        var chunk = Int32(truncatingIfNeeded: first.number)
        while chunk != FlowTable.none {
            let places = Int(chunk) * FlowChunks.places..<(Int(chunk) + 1) * FlowChunks.places
            for place in places where chunks[tag: place] != 0 {
                releaseRest(ofKeyAt: place)
                chunks.free(place)
            }
            let next = chunks[Int(chunk)].next
            chunks[Int(chunk)].next = freeChunk
            freeChunk = chunk
            chunk = next
        }
    }
}
