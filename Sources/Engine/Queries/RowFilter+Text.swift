// Parses the row filter in the query string of a metric query.

package import MetricCatalogue
package import QueryScope

extension RowFilter {
    /// Groups `name=pattern` pairs: patterns with the same name are alternatives, and all names must match.
    package init(_ pairs: [(name: String, pattern: String)], in catalogue: Catalogue = .standard) throws(QueryError) {
        guard pairs.count <= QueryLimits.patternsMax else {
            throw QueryError("too many filters (\(pairs.count)); the limit is \(QueryLimits.patternsMax)")
        }
        for (name, pattern) in pairs {
            guard !name.isEmpty else { throw QueryError("a filter has no metric name: use ?metric=pattern") }
            guard name.utf8.count <= QueryLimits.nameBytesMax, pattern.utf8.count <= QueryLimits.nameBytesMax else {
                throw QueryError("a filter is longer than \(QueryLimits.nameBytesMax) bytes")
            }
        }
        self.init(grouping: pairs, in: catalogue)
    }
}
