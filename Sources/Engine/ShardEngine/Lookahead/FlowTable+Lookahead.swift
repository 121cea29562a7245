// Prefetching of a sample's flow. Finding it takes several steps, and each waits for memory that is rarely in the
// cache: the address of the data source's chunk, the chunk, the rest of a long key. Each is prefetched while other
// samples are at another step.

internal import Bytes
internal import FlowLanguage

extension FlowTable {
    /// Number of data sources by which the first lines are prefetched ahead.
    static let headsAhead = 8

    /// Prefetches the header and the tags of a data source's first chunk. Mutating, though it changes nothing:
    /// for a non-mutating function the compiler may copy the table first, which waits for all of it.
    @inline(__always)
    mutating func prefetchHead(_ source: Int) { self[source]?.lines.prefetchTags() }

    /// Prefetches the heads of the first `headsAhead` data sources.
    mutating func prefetchHeads() { for source in 0..<FlowTable.headsAhead { prefetchHead(source) } }

    /// Prefetches the rest of a long key, or of the key that it will replace. The entry must be in the cache.
    @inline(__always)
    mutating func prefetchRest(ofKeyAt index: Int, source: Int) {
        guard let lines = self[source]?.lines, lines[tag: index] != 0, lines[entry: index].isKeyLong else { return }
        keys.prefetch(lines[entry: index].run)
    }

    /// Prefetches the flows of a data source.
    func prefetchFlows(_ source: Int) {
        if let first = self[source] { chunks.prefetch(first.number) }
    }
}
