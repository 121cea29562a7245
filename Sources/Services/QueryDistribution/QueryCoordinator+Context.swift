// A coordinator is a value. Each request and job has a copy with its own context.

package import History
package import QueryScope

extension QueryCoordinator {
    package var context: QueryContext { history.context }
    package var completeness: Completeness? { context.completeness }

    package func with(_ context: QueryContext) -> QueryCoordinator {
        var copy: QueryCoordinator = self
        copy.history.context = context
        return copy
    }

    /// - Parameter completeness: nil for queries whose gaps do not make the caller's result partial.
    package func reporting(to completeness: Completeness?) -> QueryCoordinator {
        var copy: QueryCoordinator = self
        copy.history.context.completeness = completeness
        return copy
    }

    /// For a result that other requests will share. It must not depend on the caller's facts, nor are its gaps the
    /// caller's, but it uses the caller's slots.
    package var shared: QueryCoordinator { with(QueryContext(context.queryClass)) }
}

extension HistoryCoordinator {
    package static var disabled: HistoryCoordinator {
        HistoryCoordinator(nodes: { [DisabledHistory()] }, now: { 0 }, context: QueryContext(.request))
    }
}
