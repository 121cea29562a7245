// Prefetching for scrapes, which read one metric of all agents before the next metric, and so find every agent cold
// each time.

internal import Bytes

extension [Agent] {
    /// Beyond this number of data sources, the processor's own prefetching takes over.
    private static var sourcesAhead: Int { 64 }

    /// Prefetches a metric's values and the names of the data sources, in rounds over a few agents.
    package func prefetchValues(of metric: MetricName) {
        guard let key = metric.columns.first?.table else { return }
        let number = metric.numbers[0] ?? 0
        for agent in self { agent.prefetchTables() }
        for agent in self { agent.prefetchRows(key) }
        for agent in self {
            guard let table = agent.table(key) else { continue }
            let count = Swift.min(agent.tables[table].rows.count, [Agent].sourcesAhead)
            let stride = agent.tables[table].numberCount
            agent.tables[table].rows.prefetch(0..<count)
            for row in 0..<count { agent.tables[table].numbers.prefetch(row * stride + number) }
            var sources = agent.sources
            var order = agent.sortedSources
            sources.prefetch(0..<Swift.min(sources.count, [Agent].sourcesAhead))
            order.prefetch(0..<Swift.min(order.count, [Agent].sourcesAhead))
        }
    }
}
