// Queries whose answers are long texts: scrapes and dumps of a whole data centre have millions of lines. Whoever has
// the values writes their text, so that merging the answers is only copying.

package import Bytes
internal import MetricCatalogue
package import QueryScope

package struct TextQuery: Hashable, Sendable {
    package enum Form: Hashable, Sendable {
        /// Lines in Prometheus' text format, one family after the other.
        case lines([MetricFamily])
        /// JSON objects, each with a comma before it: every value of a data source, or those of the given metrics.
        case objects(of: [MetricReference]?, indent: Int)
    }

    package let agents: AgentSelector
    package let filter: RowFilter
    package let form: Form
    /// nil for all agents.
    package let part: AgentPart?

    package init(agents: AgentSelector, part: AgentPart? = nil, filter: RowFilter, form: Form) {
        self.agents = agents
        self.part = part
        self.filter = filter
        self.form = form
    }

    /// The text consists of sections, and each section of the agents' parts by address.
    var sectionCount: Int {
        switch form {
        case .lines(let families): families.count
        case .objects: 1
        }
    }
}

/// All metrics with the same name in a scrape. Several metrics may have the same name there: one requested with and
/// without its data source, or custom metrics that differ only in a character that Prometheus does not allow.
/// Prometheus rejects a scrape with a repeated series as a whole, so each data source gets the first of them that it
/// has.
package struct MetricFamily: Hashable, Sendable {
    package let name: String
    package private(set) var metrics: [MetricReference]

    package init(name: String, metrics: [MetricReference]) {
        self.name = name
        self.metrics = metrics
    }

    /// Families in the order of their first metrics.
    package static func families(of metrics: [MetricReference], prefix: String) -> [MetricFamily] {
        var families: [MetricFamily] = []
        var places: [String: Int] = [:]
        for metric in metrics {
            let name = PrometheusText.name(prefix + metric.metric.name)
            if let place = places[name] {
                families[place].metrics.append(metric)
            } else {
                places[name] = families.count
                families.append(MetricFamily(name: name, metrics: [metric]))
            }
        }
        return families
    }
}

/// A part of the answer.
package struct TextPage: Hashable, Sendable {
    /// The text of one agent in one section.
    package struct Block: Hashable, Sendable {
        package let section: Int
        package let agent: IPAddress
        package let byteCount: Int

        static func < (a: Block, b: Block) -> Bool {
            a.section != b.section ? a.section < b.section : a.agent < b.agent
        }
    }

    /// In ascending order; together they are as long as `bytes`.
    package private(set) var blocks: [Block]
    package private(set) var bytes: [UInt8]

    package init(blocks: [Block] = [], bytes: [UInt8] = []) {
        self.blocks = blocks
        self.bytes = bytes
    }

    init(joining pieces: [(block: Block, text: ArraySlice<UInt8>)]) {
        blocks = pieces.map(\.block)
        bytes = []
        bytes.reserveCapacity(blocks.reduce(0) { $0 + $1.byteCount })
        for piece in pieces { bytes += piece.text }
    }
}
