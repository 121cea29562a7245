// Searches many tables for given flows. A table can look up a key only within one data source; this search scans the places of
// all data sources instead, but reads only their tags, two bytes each.

internal import Bytes
internal import FlowLanguage

/// Packed keys to search for, and the places where they were found.
package struct FlowSearch: Sendable {
    /// A key found at one data source.
    package struct Find: Sendable, BitwiseCopyable {
        /// Index of the key among those searched for.
        package let key: Int32
        package let source: Int32
    }

    fileprivate let index: FlowKeyIndex
    /// One bit per tag: this excludes nearly all other flows. The 8 KiB fit into the processor's nearest cache, and with a
    /// hundred keys only about one of a thousand other flows passes.
    fileprivate let filter: [UInt64]
    /// Reused buffer: chunks with places whose tags passed the filter.
    private var candidates: [Candidates] = []
    package private(set) var finds: [Find] = []

    /// Places of a chunk as a bit set; the lowest bit is the first place.
    fileprivate struct Candidates: BitwiseCopyable {
        let chunk: Int32
        var places: UInt32
    }

    /// - Parameter flow: the definition whose tables are searched.
    package init(_ keys: [[UInt8]], of flow: ActiveFlow) {
        var index = FlowKeyIndex()
        // Any bytes are valid values.
        for key in keys { _ = index.insert(unsafe key.span.bytes, hash: flow.compiled.keyHash(key)) }
        var filter = [UInt64](repeating: 0, count: FlowChunkLines.tagSetWords)
        for tag in index.tags { filter[Int(tag >> 6)] |= 1 << UInt64(tag & 63) }
        self.index = index
        self.filter = filter
    }

    /// Searches an agent's flows, as far as answers show them. The results are in `finds` until the next call.
    package mutating func collect(from view: AgentView, flow: Int) {
        finds.removeAll(keepingCapacity: true)
        guard let state = view.agent.flow(flow) else { return }
        let instant = view.instant.nanoseconds
        let filter = filter
        if state.isRate {
            state.table.findShown(filter.span, index, at: instant, &candidates, into: &finds)
        } else {
            findShown(state, at: instant)
        }
    }

    /// For values other than rates the table does not know which flows are the largest, so this computes them.
    private mutating func findShown(_ state: FlowState, at instant: Int64) {
        let filter = filter
        for chunk in 0..<state.table.chunks.count {
            Candidates(chunk, in: state.table, filter.span).forEach { place in
                guard let key = index.number(ofKeyAt: place, in: state.table) else { return }
                let source = state.table.source(of: place)
                if state.shown(source: source, at: instant).contains(where: { $0.place == place }) {
                    finds.append(Find(key: key, source: source))
                }
            }
        }
    }
}

extension FlowSearch.Candidates {
    @inline(__always)
    fileprivate init(_ chunk: Int, in table: borrowing FlowTable, _ filter: Span<UInt64>) {
        self.chunk = Int32(truncatingIfNeeded: chunk)
        places = table.chunks.lines(of: chunk).places(withTagIn: filter)
    }

    /// Calls `body` with the index of each place.
    @inline(__always)
    fileprivate func forEach(_ body: (_ place: Int) -> Void) { places.forEachBit { body(Int(chunk) &* FlowChunks.places &+ $0) } }
}

extension FlowSearch.Find {
    fileprivate init(key: Int, source: Int) {
        self.key = Int32(truncatingIfNeeded: key)
        self.source = Int32(truncatingIfNeeded: source)
    }
}

extension FlowTable {
    /// Number of chunks by which tags are prefetched ahead, and the number of chunks that are searched together.
    private static let tagsAhead = 16, chunksTogether = 32

    /// Finds flows that answers show, in three passes over a few chunks: tags, entries, long keys. Each pass prefetches what the next
    /// one reads: waiting for each cache line in turn would take several times as long.
    /// - Parameter candidates: a buffer to reuse.
    fileprivate func findShown(
        _ filter: Span<UInt64>, _ index: FlowKeyIndex, at instant: Int64, _ candidates: inout [FlowSearch.Candidates],
        into finds: inout [FlowSearch.Find]
    ) {
        for chunk in 0..<min(chunks.count, FlowTable.tagsAhead) { chunks.lines(of: chunk).prefetchTags() }
        for first in stride(from: 0, to: chunks.count, by: FlowTable.chunksTogether) {
            candidates.removeAll(keepingCapacity: true)
            sourceOfChunk.prefetch(first)
            for chunk in first..<min(chunks.count, first + FlowTable.chunksTogether) {
                if chunk + FlowTable.tagsAhead < chunks.count { chunks.lines(of: chunk + FlowTable.tagsAhead).prefetchTags() }
                let found = FlowSearch.Candidates(chunk, in: self, filter), lines = chunks.lines(of: chunk)
                guard found.places != 0 else { continue }
                candidates.append(found)
                lines.prefetchEntries(showsAll(in: lines) ? found.places : lines.usedPlaces)
            }
            for next in candidates.indices {
                let chunk = Int(candidates[next].chunk), lines = chunks.lines(of: chunk)
                let shown = shown(among: candidates[next].places, of: chunk, at: instant)
                candidates[next].places = shown
                shown.forEachBit { if lines[entry: $0].isKeyLong { keys.prefetch(lines[entry: $0].run) } }
            }
            for found in candidates {
                let lines = chunks.lines(of: Int(found.chunk)), source = Int(sourceOfChunk[Int(found.chunk)])
                found.places.forEachBit { place in
                    if let key = index.number(ofKeyAt: place, lines, in: self) { finds.append(FlowSearch.Find(key: key, source: source)) }
                }
            }
        }
    }

    /// Whether a chunk's data source has so few flows that responses show all visible ones.
    @inline(__always)
    private func showsAll(in lines: FlowChunkLines) -> Bool {
        shape.chunkCount == 1 && lines.usedPlaces.nonzeroBitCount <= shape.shownCount
    }

    /// Those of some flows of a chunk that are visible and among the largest of their data source.
    private func shown(among places: UInt32, of chunk: Int, at instant: Int64) -> UInt32 {
        let lines = chunks.lines(of: chunk), visible = seen(in: lines, among: places, asOf: instant)
        var source: Int { Int(sourceOfChunk[chunk]) }
        guard !showsAll(in: lines), let first = shape.chunkCount == 1 ? chunks.atHand(chunk) : self[source] else { return visible }
        // The second includes the flow itself.
        var largerCounts = InlineArray<16, Int>(repeating: 0), notSmallerCounts = largerCounts
        forEachChunk(from: first) { other in
            var weights = InlineArray<16, Double>(repeating: -1)
            other.lines.usedPlaces.forEachBit { index in
                let entry = other.lines[entry: index]
                weights[index & 15] = instant &- entry.arrival <= shape.lifetime ? entry.weight : -1
            }
            visible.forEachBit { index in
                let weight = lines[entry: index].weight
                largerCounts[index & 15] &+= weights.count(above: weight)
                notSmallerCounts[index & 15] &+= weights.count(above: weight.nextDown)
            }
        }
        var certain: UInt32 = 0, possible: UInt32 = 0
        visible.forEachBit { index in
            certain |= (notSmallerCounts[index & 15] <= shape.shownCount ? 1 : 0) &<< UInt32(index)
            possible |= (largerCounts[index & 15] < shape.shownCount ? 1 : 0) &<< UInt32(index)
        }
        guard possible != certain else { return certain }
        // Not all flows of equal weight fit, so their keys decide.
        return shown(of: source, at: instant).reduce(0) { $1 / FlowChunks.places == chunk ? $0 | 1 << UInt32($1 & 15) : $0 } & visible
    }
}
