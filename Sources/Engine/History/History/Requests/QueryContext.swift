// What the queries of one request or job have in common.

package import QueryScope

/// Each class has its own slots, so that neither slow downloads nor dashboards keep the detectors from running.
package enum QueryClass: CaseIterable, Sendable {
    case request, download, job
}

package struct QueryContext: Sendable {
    package var queryClass: QueryClass
    /// nil to use the current labels, links and hosts for all times.
    package var facts: (any DatedFactSource)?
    /// Receives what the results lack; nil if nobody needs to know.
    package var completeness: Completeness?

    package init(_ queryClass: QueryClass, facts: (any DatedFactSource)? = nil, completeness: Completeness? = nil) {
        self.queryClass = queryClass
        self.facts = facts
        self.completeness = completeness
    }
}
