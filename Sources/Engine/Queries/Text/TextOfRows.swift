// The same text, made of rows: workers of the first protocol versions send these.

internal import Bytes
internal import QueryScope
package import ShardEngine

package struct TextOfRows: Sendable {
    private let query: TextQuery
    private let instant: Instant
    private var section = 0

    package init(_ query: TextQuery, at instant: Instant) {
        self.query = query
        self.instant = instant
    }

    /// The rows of the current section; nil after the last one.
    package var rows: RowQuery? {
        guard section < query.sectionCount else { return nil }
        let columns: RowQuery.Columns
        switch query.form {
        case .lines(let families): columns = .anyOf(families[section].metrics)
        case .objects(let metrics, _): columns = metrics.map { .anyOf($0) } ?? .all
        }
        return RowQuery(agents: query.agents, columns: columns, filter: query.filter, wantsLabels: true)
    }

    package mutating func endSection() { section += 1 }

    /// The text of rows of the current section.
    package func page(of rows: [Row]) -> TextPage {
        switch query.form {
        case .lines(let families): page(of: rows, LineWriter(query, families))
        case .objects(let metrics, let indent):
            page(of: rows, ObjectWriter(query, metrics, indent: indent, at: instant))
        }
    }

    private func page(of rows: [Row], _ empty: some TextWriter) -> TextPage {
        var writer = empty
        var blocks: [TextPage.Block] = []
        for row in rows where query.part?.contains(row.place.agent) != false {
            let text = AgentText(address: row.place.agent.description, hostName: row.labels?.hostName)
            var begin = writer.byteCount
            writer.write(row, text, section: section)
            guard writer.byteCount > begin else { continue }
            if let last = blocks.last, last.agent == row.place.agent {
                begin -= last.byteCount
                blocks.removeLast()
            }
            blocks.append(TextPage.Block(section: section, agent: row.place.agent, byteCount: writer.byteCount - begin))
        }
        return TextPage(blocks: blocks, bytes: writer.take())
    }
}
