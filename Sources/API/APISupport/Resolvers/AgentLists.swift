// Lists that are too large for a coordinator to gather.

internal import Bytes
internal import Labels
package import NetworkModel
package import Queries
package import QueryDistribution
package import QueryScope

extension QueryCoordinator {
    /// - Returns: those of one page, and the number on all pages.
    package func items<List: AgentListQuery>(of list: List.Type, at agents: AgentSelector, _ page: ListPage)
        async throws
        -> (items: ArraySlice<List.Item>, count: Int)
    {
        let instant = now
        let counts = try await gather(MatchCountQuery(List(agents: agents), matching: page.words), at: instant)
        var total = 0
        var skipped = 0
        var needed: [IPAddress: PortSet] = [:]
        for (agent, count) in counts.ordered(by: { $0.key < $1.key }) {
            let positions = total..<total + Int(UInt32(clamping: count))
            total = positions.upperBound
            if total <= page.positions.lowerBound { skipped = total }
            if positions.overlaps(page.positions) { needed[agent] = .all }
        }
        guard !needed.isEmpty else { return ([], total) }
        let needsAll = needed.count == counts.count && !page.hasSearch
        let selected: AgentSelector = needsAll ? agents : agents.restricted(to: PortRestriction(ports: needed))
        let found = try await gather(List(agents: selected), at: instant).filter { page.matches($0.searchedTexts) }
        return (found.dropFirst(page.positions.lowerBound - skipped).prefix(page.positions.count), total)
    }
}
