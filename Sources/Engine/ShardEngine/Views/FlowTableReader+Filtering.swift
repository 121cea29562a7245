// Reads the flows that may have one of some keys. A table can look up a key only within one data source; this scans the
// slots of all data sources instead, but reads only their tags, two bytes each.

package import Bytes
internal import FlowLanguage

/// Passes the flows with the given keys, and few others.
package struct FlowKeyFilter {
    /// One bit per tag. The 8 KiB fit into the processor's nearest cache, and with a hundred keys only about one of a
    /// thousand other flows passes.
    fileprivate var tags = [UInt64](repeating: 0, count: FlowChunkLines.tagSetWords)

    /// - Parameter flow: the definition whose tables are read.
    package init(_ keys: [[UInt8]], of flow: ActiveFlow) {
        for key in keys {
            let tag = FlowTable.tag(flow.compiled.keyHash(key))
            tags[Int(tag >> 6)] |= 1 << UInt64(tag & 63)
        }
    }
}

/// A flow that has passed a filter.
package struct FilteredFlow: BitwiseCopyable {
    package let key: FlowKeyStore.Key
    /// Index into the agent's `sources`.
    package let source: UInt16
}

extension FlowTableReader {
    /// Appends the flows that data sources show: all that pass the filter, and possibly others.
    package func copyShown(passing filter: FlowKeyFilter, to flows: inout Slab<FilteredFlow>, keys: inout FlowKeyStore)
    {
        let tags = filter.tags
        guard !state.isRate else { return state.table.copyShown(tags.span, at: instant, to: &flows, &keys) }
        // For values other than rates the table does not know which flows are the largest, so this computes them.
        let chunks = (0..<state.table.chunks.count).filter {
            state.table.chunks.lines(of: $0).places(withTagIn: tags.span) != 0
        }
        for source in Set(chunks.map { state.table.sourceOfChunk[$0] }) {
            for reading in state.shown(source: Int(source), at: instant) {
                flows.append(
                    FilteredFlow(
                        key: keys.add(state.table.chunks[entry: reading.place], of: state.table), source: source))
            }
        }
    }
}

extension FlowTable {
    /// Number of chunks by which tags are prefetched ahead, and the number of chunks that are searched together.
    private static let tagsAhead = 16, chunksTogether = 32

    /// Makes three passes over a few chunks: tags, entries, long keys. Each pass prefetches what the next one reads:
    /// waiting for each cache line in turn would take several times as long.
    fileprivate func copyShown(
        _ tags: Span<UInt64>, at instant: Int64, to flows: inout Slab<FilteredFlow>, _ store: inout FlowKeyStore
    ) {
        // For each of the few chunks, its slots that have passed, as a bit set.
        var passed = InlineArray<32, UInt32>(repeating: 0)
        for chunk in 0..<min(chunks.count, FlowTable.tagsAhead) { chunks.lines(of: chunk).prefetchTags() }
        for first in stride(from: 0, to: chunks.count, by: FlowTable.chunksTogether) {
            var passedChunks: UInt32 = 0
            sourceOfChunk.prefetch(first)
            for chunk in first..<min(chunks.count, first + FlowTable.chunksTogether) {
                if chunk + FlowTable.tagsAhead < chunks.count {
                    chunks.lines(of: chunk + FlowTable.tagsAhead).prefetchTags()
                }
                let lines = chunks.lines(of: chunk)
                let places = lines.places(withTagIn: tags)
                guard places != 0 else { continue }
                passed[chunk & 31] = places
                passedChunks |= 1 &<< UInt32(chunk & 31)
                lines.prefetchEntries(showsAll(in: lines) ? places : lines.usedPlaces)
            }
            passedChunks.forEachBit { index in
                let lines = chunks.lines(of: first + index)
                let shown = shown(among: passed[index], of: first + index, at: instant)
                passed[index] = shown
                shown.forEachBit { if lines[entry: $0].isKeyLong { keys.prefetch(lines[entry: $0].run) } }
            }
            passedChunks.forEachBit { index in
                let lines = chunks.lines(of: first + index)
                let source = sourceOfChunk[first + index]
                passed[index].forEachBit {
                    flows.append(FilteredFlow(key: store.add(lines[entry: $0], of: self), source: source))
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
        let lines = chunks.lines(of: chunk)
        let visible = seen(in: lines, among: places, asOf: instant)
        var source: Int { Int(sourceOfChunk[chunk]) }
        guard !showsAll(in: lines), let first = shape.chunkCount == 1 ? chunks.atHand(chunk) : self[source] else {
            return visible
        }
        // The second includes the flow itself.
        var largerCounts = InlineArray<16, Int>(repeating: 0)
        var notSmallerCounts = largerCounts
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
        var certain: UInt32 = 0
        var possible: UInt32 = 0
        visible.forEachBit { index in
            certain |= (notSmallerCounts[index & 15] <= shape.shownCount ? 1 : 0) &<< UInt32(index)
            possible |= (largerCounts[index & 15] < shape.shownCount ? 1 : 0) &<< UInt32(index)
        }
        guard possible != certain else { return certain }
        // Not all flows of equal weight fit, so their keys decide.
        return shown(of: source, at: instant).reduce(0) {
            $1 / FlowChunks.places == chunk ? $0 | 1 << UInt32($1 & 15) : $0
        } & visible
    }
}
