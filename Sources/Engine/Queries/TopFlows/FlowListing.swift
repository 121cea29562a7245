// What the coordinator knows of one host's flows during a `TopFlowSelection`: the beginning of the host's ranking.

struct FlowListing: Sendable {
    /// By rank. A query lists either these or `flows`.
    private(set) var bounds: [FlowBound] = []
    /// No flow after the listed ones has a larger local value; nil if all flows are listed.
    private(set) var unlistedMax: Double? = .infinity
    /// By rank.
    private(set) var flows: [RankedFlow] = []

    var count: Int { bounds.count + flows.count }
    var isComplete: Bool { unlistedMax == nil }
    var mayHaveFlows: Bool { count > 0 || !isComplete }

    func mayHaveUnlisted(atLeast value: Double) -> Bool { unlistedMax.map { $0 >= value } ?? false }

    /// - Returns: false if the page is not what a request for `pageSize` flows down to `minimum` returns.
    mutating func append(_ page: FlowBounds, pageSize: Int, atLeast minimum: Double) -> Bool {
        var previous: Double = unlistedMax ?? -.infinity
        for flow in page.listed {
            guard minimum <= flow.rounded.value, flow.rounded.value <= previous else { return false }
            previous = flow.rounded.value
        }
        bounds += page.listed
        unlistedMax = page.next?.value
        return page.count == pageSize || !mayHaveUnlisted(atLeast: minimum)
    }

    /// - Returns: false if the flows are not the next ones of a ranking down to `minimum`.
    mutating func append(
        _ page: [RankedFlow], isLast: Bool, pageSize: Int, atLeast minimum: Double, mode: ActiveFlowsQuery.Mode
    ) -> Bool {
        var last: (key: [UInt8], value: Double)? = flows.last.map { ($0.key, $0.tally.value(mode)) }
        for flow in page {
            let value: Double = flow.tally.value(mode)
            let followsLast: Bool =
                last.map { ActiveFlowsQuery.ranks($0.key, $0.value, before: flow.key, value) } ?? true
            guard value >= minimum, followsLast else { return false }
            last = (flow.key, value)
        }
        flows += page
        let hasReachedMinimum: Bool = page.count < pageSize
        unlistedMax = isLast ? nil : hasReachedMinimum ? minimum.nextDown : last?.value
        return true
    }
}
