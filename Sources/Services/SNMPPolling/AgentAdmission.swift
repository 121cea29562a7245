// Chooses the agents to poll if there are too many. Servers can far outnumber switches, and must not crowd them out.

internal import Bytes
internal import Queries

extension [NamingSummary] {
    /// Prefers those with the most interfaces, then those that are polled already.
    func admitting(_ limit: Int, isPolled: (IPAddress) -> Bool) -> (admitted: Self, rejected: Set<IPAddress>) {
        guard count > limit else { return (self, []) }
        let ranks = map { (-$0.interfaceCount, isPolled($0.agent) ? 0 : 1) }
        let order = indices.ordered { ranks[$0] < ranks[$1] }
        return (order.prefix(limit).map { self[$0] }, Set(order.dropFirst(limit).map { self[$0].agent }))
    }
}
