// Names of metrics in queries and thresholds.

/// A metric's name and the columns that may hold it.
package struct MetricName: Sendable, Hashable {
    package let name: String
    package let columns: [Catalogue.ColumnReference]
    /// For each column its index among the numbers of a row; nil for formulas and texts. Stored here because reading it
    /// from the catalogue would change reference counts that all threads share.
    package let numbers: [Int?]

    package init(_ name: String, in catalogue: Catalogue = .standard) {
        self.init(kept: catalogue.canonicalName(name))
    }

    /// - Parameter name: the metric's own name, not an alias. Columns are the same in all catalogues, which differ only
    ///   in aliases.
    package init(kept name: String) {
        self.name = name
        columns = Catalogue.standard.columns(named: name)
        numbers = columns.map { if case .number(let place) = Catalogue.standard.storage(of: $0) { place } else { nil } }
    }

    /// The columns follow from the name, so comparing names suffices.
    package static func == (a: MetricName, b: MetricName) -> Bool { a.name == b.name }
    package func hash(into hasher: inout Hasher) { hasher.combine(name) }
}
