// Prefetching. When an agent's next datagram arrives, all its state has left the processor's caches, and each part is
// found through a pointer in another one. Waiting for one after the other would take several times as long as all the
// work. So several datagrams are processed at a time, and each part of one is fetched while the others are at another
// step.
//
// Datagrams, eight at a time (`DatagramQueue`):
//
// | round | fetches | reads for that | where |
// | --- | --- | --- | --- |
// | 1 | the datagram, its shard | | `GradualPrefetch`, while the eight before are taken in |
// | 2 | its agent | datagram, shard | `SampleLookahead.read` |
// | 3 | where its samples' series are, its sub-agents, its flow directory | agent | `SampleLookahead.prefetch` |
// | 4 | the series, where the values and flows of their data sources are | round 3 | the same |
// | 5 | counters, flow tables | round 4 | the same |
//
// Flows are prefetched by `FlowBatch`.
//
// Agents for a query, sixteen at a time (`[Shard].forEachView`):
//
// | round | fetches | reads for that | where |
// | --- | --- | --- | --- |
// | 1 | a shard, two shards later its list of agents | shard | `[Shard].forEachView` |
// | 2 | the agent | list | the same |
// | 3 | what the query reads: counter tables, then their rows | agent, tables | `AgentParts` |
// | 4 | or flow table references, tables and first directory rows, headers and tags | each the one before | the same |
//
// From there on a query prefetches a few steps ahead where it iterates: rows of counters in `AgentView`, data sources
// in `FlowTableReader`, and chunks when it filters.

// Number of bytes that are fetched from the beginning of each object: properties that are needed first are declared
// first. Swift does not reveal the offset of a property, so these are counted by hand; a test compares them with the
// actual layout.

extension Shard {
    /// Bytes that datagrams touch, and bytes that queries read.
    static let sampledBytes = 576, queriedBytes = 128
}

extension Agent {
    /// Bytes that all datagrams touch, that counter samples touch, and that queries read.
    static let sampledBytes = 656, polledBytes = 1_128, queriedBytes = 264
}

extension FlowState {
    /// Bytes that samples read, and bytes that queries read.
    static let sampledBytes = 176, queriedBytes = 264
}

extension FlowDirectory {
    /// Bytes that samples read: nearly the whole object.
    static let sampledBytes = 56
}
