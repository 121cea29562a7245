// Prefetching for scrapes, which read one metric of all agents before the next metric, and so find every agent cold
// each time.

internal import Bytes
package import MetricCatalogue

extension [Agent] {
    /// Beyond this number of data sources, the processor's own prefetching takes over.
    private static var sourcesAhead: Int { 128 }

    /// Prefetches a metric's values, in rounds over a few agents.
    package func prefetchValues(of metric: MetricName) {
        guard let key = metric.columns.first?.table else { return }
        let number = metric.numbers[0] ?? 0
        for agent in self { agent.prefetchTables() }
        for agent in self { agent.prefetchRows(key) }
        for agent in self {
            guard let table = agent.table(key) else { continue }
            let count = Swift.min(agent.tables[table].rows.count, [Agent].sourcesAhead)
            agent.tables[table].rows.prefetch(0..<count)
            for row in 0..<count { agent.tables[table].numbers.prefetch(row: row, column: number) }
        }
    }
}
