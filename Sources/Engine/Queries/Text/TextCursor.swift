// The shards' side of a text query: pages of text in the query's order.

internal import Bytes
internal import QueryScope
package import ShardEngine

/// The position of one executor's shards in a text query.
package struct TextCursor: PageCursor {
    private let query: TextQuery
    private let instant: Instant
    private var slices = ShardSlices()
    package private(set) var isSorted = false
    /// The selected agents by address, each with the index of its shard.
    private var agents: [(shard: Int, place: IPAddress, text: AgentText)] = []
    private let portLabels = PortLabelCache()
    private var section = 0
    /// Number of agents that are done in this section.
    private var doneCount = 0

    /// Size from which a page is complete. A thread writes about as much in a millisecond, and its datagrams wait
    /// meanwhile.
    private var pageBytes: Int { if case .lines = query.form { 256 << 10 } else { 64 << 10 } }
    /// Number of agents after which a page is complete, whatever they have: few may match the filter.
    private static let pageAgents = 2_048
    /// Number of agents that are prefetched together.
    private static let agentsAhead = 8

    package init(_ query: TextQuery, at instant: Instant) {
        self.query = query
        self.instant = instant
    }

    package mutating func select(in shards: [Shard], until isTurnOver: () -> Bool) -> Bool {
        var slices = slices
        slices.forEachView(of: query.agents, in: shards, at: instant, until: isTurnOver) { view, shard in
            let address = view.agent.address
            guard query.part?.contains(address) != false else { return }
            agents.append((shard, address, AgentText(address: address.description, hostName: view.labelName)))
        }
        self.slices = slices
        return slices.isDone
    }

    package mutating func sort() {
        agents = agents.ordered { $0.place < $1.place }
        isSorted = true
    }

    /// A page is also empty if few agents match the filter.
    package mutating func next(in shards: [Shard], until isTurnOver: () -> Bool) -> TextPage? {
        switch query.form {
        case .lines(let families): next(in: shards, LineWriter(query, families, cache: portLabels), isTurnOver)
        case .objects(let metrics, let indent):
            next(in: shards, ObjectWriter(query, metrics, indent: indent, at: instant), isTurnOver)
        }
    }

    private mutating func next(in shards: [Shard], _ empty: some TextWriter, _ isTurnOver: () -> Bool) -> TextPage? {
        guard section < query.sectionCount else { return nil }
        let agents = agents
        var writer = empty
        var blocks: [TextPage.Block] = []
        var seenCount = 0
        writer.reserve(pageBytes * 3 / 2)
        while section < query.sectionCount, writer.byteCount < pageBytes, seenCount < TextCursor.pageAgents {
            guard doneCount < agents.count else {
                (section, doneCount) = (section + 1, 0)
                continue
            }
            if doneCount % TextCursor.agentsAhead == 0, case .lines(let families) = query.form {
                let next = agents[doneCount...].prefix(TextCursor.agentsAhead).compactMap {
                    shards[$0.shard].agents[$0.place]
                }
                for reference in families[section].metrics { next.prefetchValues(of: reference.metric) }
            }
            let (shard, address, text) = agents[doneCount]
            doneCount += 1
            seenCount += 1
            guard let agent = shards[shard].agents[address] else { continue }
            let view = AgentView(agent, at: instant, of: shards[shard])
            let begin = writer.byteCount
            if view.isVisible { writer.write(view, text, section: section) }
            let byteCount = writer.byteCount - begin
            if byteCount > 0 { blocks.append(TextPage.Block(section: section, agent: address, byteCount: byteCount)) }
            if seenCount % TextCursor.agentsAhead == 0, isTurnOver() { break }
        }
        return TextPage(blocks: blocks, bytes: writer.take())
    }
}
