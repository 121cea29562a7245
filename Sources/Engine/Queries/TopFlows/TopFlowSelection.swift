// The coordinator's side of finding the N largest flows over many hosts: exact, and with few flows transferred. It is
// based on TPUT (Cao and Wang, "Efficient top-k query calculation in distributed networks", PODC 2004). A pure state
// machine; the caller transfers the messages:
//
//     var selection = TopFlowSelection(query, hostCount: 3, at: instant)
//     while case .ask(let questions) = selection.next {
//         … ask each question's host, collect the responses in the same order …
//         try selection.receive(partials)
//     }
//
// A flow's *value* combines its rates at all hosts according to the mode; its *local value* combines its rates at one
// host. Flows are ranked by value, and equal ones by key.
//
// 1. Each host lists its largest flows as `FlowBounds`: a hash and a rounded-up local value each. The totals by hash
//    give an estimate τ of the N-th largest value.
// 2. The hosts list further bounds, until all that they have not listed can add only a small part of τ to any flow.
// 3. Only a flow whose total and that part reach τ can have a value of τ. These candidates are fetched from the hosts
//    that have listed them.
// 4. The other hosts report their rates of the candidates, whose values are then exact.
//
// Now every flow with a value of at least τ is known. If there are N of them, they are the result. Otherwise τ was too
// high, because of a hash collision or a mode that does not add up: the steps are repeated with an estimate for
// four times the rank, but at least the N-th largest exact value. So hashes and estimates decide only the cost.
//
// A single host's first N flows are the result. If the value is the largest local value (`max`, `core`), the result
// is among the first N flows of each host. Proof: let a flow be in the result, and h a host where its local value
// equals its value. If h did not list it, N flows precede it in h's ranking. Their values are at least their local
// values, so they precede it in the overall ranking too. What remains is the number of data sources with the result's
// flows, which the hosts count at the end.

package import ShardEngine

package struct TopFlowSelection: Sendable {
    package struct Question: Hashable, Sendable {
        package let host: Int
        package let request: TopFlowRequest
    }

    package enum Step: Sendable {
        /// At least one question, at most one per host; pass the responses to `receive` in the same order.
        case ask([Question])
        case done([ActiveFlowAnswer])
    }

    private enum Phase: Sendable {
        /// The first page of step 1.
        case starting
        /// Steps 1 and 2: down to a rank or a local value, whichever is reached first.
        case listing(rankMax: Int, valueMin: Double)
        /// Step 3.
        case fetching
        /// Step 4.
        case completing
        /// The flows are known, but not the number of their data sources.
        case counting([ActiveFlowAnswer])
        case finished([ActiveFlowAnswer])
    }

    private struct Host: Sendable {
        var listing = FlowListing()
        /// Keys of the candidates whose rates at this host are known.
        var known: Set<[UInt8]> = []
        /// The ranks that are fetched, or are being fetched.
        var fetched: Set<Int> = []
        /// What remains to be requested in this phase.
        var wantedRanks: [Int] = []
        var wantedKeys: [[UInt8]] = []
    }

    /// Unlisted flows add at most τ divided by this to a sum. A further bound costs a thousandth of a candidate.
    static let unlistedDivisor: Int = 16
    private static let estimateRankFactor: Int = 4
    /// Far more than the relative rounding error of a total.
    private static let totalMargin: Double = 0x1p-20

    private let query: ActiveFlowsQuery
    private let entriesMax: Int
    private let hasher: FlowKeyHasher
    /// Whether the result is among the first N flows of each host, which then list complete flows instead of bounds.
    private let isDecidedByFirstFlows: Bool
    private var hosts: [Host]
    /// τ.
    private var target: Double
    /// The rank whose total is the estimate.
    private var estimateRank: Int
    private var candidates: FlowPartial = [:]
    /// Number of data sources by key, for flows of the result.
    private var counts: [[UInt8]: Int] = [:]
    private var phase: Phase = .starting
    private var questions: [Question] = []

    /// - Parameter entriesMax: number of flows per message, from 1 to `TopFlowLimits.entriesMax`.
    package init(_ query: ActiveFlowsQuery, hostCount: Int, at instant: Instant, entriesMax: Int = TopFlowLimits.entriesMax) {
        self.query = query
        self.entriesMax = entriesMax
        hasher = FlowKeyHasher(forQueryAt: instant)
        isDecidedByFirstFlows = query.isDecidedByLargest || hostCount == 1
        hosts = Array(repeating: Host(), count: hostCount)
        target = query.minValue
        estimateRank = query.maxFlows
        guard hostCount > 0, let first = query.firstRequest(forBounds: !isDecidedByFirstFlows, at: instant, entriesMax: entriesMax) else {
            phase = .finished([])
            return
        }
        questions = hosts.indices.map { Question(host: $0, request: first) }
    }

    package var next: Step {
        if case .finished(let flows) = phase { .done(flows) } else { .ask(questions) }
    }

    private var addsLocalValues: Bool { query.mode.bound == .atMostSum }

    // MARK: Responses

    /// Processes the responses to the questions in `next`, in their order. If it throws, the query must be abandoned.
    package mutating func receive(_ partials: [TopFlowPartial]) throws(TopFlowError) {
        guard partials.count == questions.count else { throw TopFlowError(.answerDoesNotFitRequest) }
        for (question, partial) in zip(questions, partials) {
            try receive(partial, for: question.request, from: question.host)
        }
        let listedCount: Int = hosts.reduce(0) { $0 + $1.listing.count }
        guard listedCount <= TopFlowLimits.candidatesMax else { throw TopFlowError(.limitExceeded) }
        repeat { questions = phaseQuestions() } while questions.isEmpty && advance()
    }

    private mutating func receive(
        _ partial: TopFlowPartial, for request: TopFlowRequest, from host: Int
    ) throws(TopFlowError) {
        guard partial.tallies.allSatisfy({ $0.isValid(in: query.mode) }) else { throw TopFlowError(.badTally, host: host) }
        switch (request, partial) {
        case (.ranked(_, let count, let minimum), .ranked(let flows, let remaining)) where flows.count <= count:
            let isInOrder: Bool = hosts[host].listing.append(
                flows, isLast: remaining == 0, pageSize: count, atLeast: minimum, mode: query.mode)
            guard isInOrder else { throw TopFlowError(.notInOrder, host: host) }
        case (.bounds(_, let count, let minimum, _), .bounds(let page)) where page.count <= count:
            let isInOrder: Bool = hosts[host].listing.append(page, pageSize: count, atLeast: minimum)
            guard isInOrder else { throw TopFlowError(.notInOrder, host: host) }
        case (.flows(let ranks), .flows(let flows))
        where flows.map({ hasher.hash($0.key) }) == ranks.map({ hosts[host].listing.bounds[$0].hash }):
            for flow in flows { take(flow.tally, of: flow.key, from: host) }
        case (.tallies(let keys), .tallies(let tallies)) where tallies.count == keys.count:
            for (key, tally) in zip(keys, tallies) { take(tally, of: key, from: host) }
        case (.counts(let keys), .counts(let found)) where found.count == keys.count:
            for (key, count) in zip(keys, found) { counts[key, default: 0] += count }
        default: throw TopFlowError(.answerDoesNotFitRequest, host: host)
        }
    }

    private mutating func take(_ tally: FlowTally?, of key: [UInt8], from host: Int) {
        guard hosts[host].known.insert(key).inserted, let tally else { return }
        candidates[key, default: FlowTally(query.mode)].merge(tally)
    }

    // MARK: Requests

    /// The next page of requests of this phase.
    private mutating func phaseQuestions() -> [Question] {
        hosts.indices.compactMap { host in nextRequest(to: host).map { Question(host: host, request: $0) } }
    }

    private mutating func nextRequest(to host: Int) -> TopFlowRequest? {
        switch phase {
        case .starting, .finished: nil
        case .listing(let rankMax, let valueMin): nextPage(of: hosts[host].listing, rankMax: rankMax, valueMin: valueMin)
        case .fetching: hosts[host].wantedRanks.removePage(of: entriesMax).map { .flows(ranks: $0) }
        case .completing: hosts[host].wantedKeys.removePage(of: entriesMax).map { .tallies($0) }
        case .counting: hosts[host].wantedKeys.removePage(of: entriesMax).map { .counts($0) }
        }
    }

    private func nextPage(of listing: FlowListing, rankMax: Int, valueMin: Double) -> TopFlowRequest? {
        guard listing.count < rankMax, listing.mayHaveUnlisted(atLeast: valueMin) else { return nil }
        if isDecidedByFirstFlows {
            return .ranked(from: listing.count, count: min(entriesMax, rankMax - listing.count), atLeast: valueMin)
        }
        let count: Int = min(entriesMax * TopFlowLimits.boundsPerEntry, rankMax - listing.count)
        return .bounds(from: listing.count, count: count, atLeast: valueMin, seed: hasher.seed)
    }

    // MARK: Phases

    /// Begins the next phase. Returns false if there is none.
    private mutating func advance() -> Bool {
        switch phase {
        case .starting where isDecidedByFirstFlows: phase = .listing(rankMax: query.maxFlows, valueMin: query.firstFlowsMin)
        case .listing where isDecidedByFirstFlows: phase = mergeFirstFlows()
        case .starting: phase = listForEstimate()
        case .listing: phase = estimateTarget()
        case .fetching: phase = beginCompleting()
        case .completing: phase = checkTarget()
        case .counting(let flows): phase = .finished(flows.map { $0.counted(counts[$0.key] ?? 0) })
        case .finished: return false
        }
        return true
    }

    private mutating func mergeFirstFlows() -> Phase {
        for host in hosts {
            for flow in host.listing.flows { candidates[flow.key, default: FlowTally(query.mode)].merge(flow.tally) }
        }
        let flows: [ActiveFlowAnswer] = query.answer(candidates)
        guard query.isDecidedByLargest else { return .finished(flows) }
        for host in hosts.indices where hosts[host].listing.mayHaveFlows { hosts[host].wantedKeys = flows.map(\.key) }
        return .counting(flows)
    }

    /// Step 1: an estimate needs as many listed flows as its rank.
    private func listForEstimate() -> Phase { .listing(rankMax: estimateRank, valueMin: listingMin) }

    /// The local value down to which step 2 lists flows.
    private var listingMin: Double {
        query.mode.localBound(target, hostCount: Self.unlistedDivisor * hosts.count { !$0.listing.isComplete })
    }

    /// Raises τ to the estimate from what is listed, and continues with step 2 or 3.
    private mutating func estimateTarget() -> Phase {
        let totals = BoundTotals(hosts.map(\.listing.bounds), adds: addsLocalValues)
        if let total = totals.smallest(ofLargest: estimateRank, atLeast: target), total > 0 {
            target = max(target, total * RoundedUpValue.precision)
        }
        let valueMin: Double = listingMin
        let isListed: Bool = !hosts.contains { $0.listing.mayHaveUnlisted(atLeast: valueMin) }
        return isListed ? chooseCandidates(by: totals) : .listing(rankMax: .max, valueMin: valueMin)
    }

    private mutating func chooseCandidates(by totals: BoundTotals) -> Phase {
        let unlisted: Double = addsLocalValues ? hosts.reduce(0) { $0 + max(0, $1.listing.unlistedMax ?? 0) } : 0
        let totalMin: Double = target - unlisted - target.magnitude * Self.totalMargin - .leastNormalMagnitude
        for host in hosts.indices {
            let bounds: [FlowBound] = hosts[host].listing.bounds
            for rank in bounds.indices where totals[bounds[rank].hash] >= totalMin { fetch(rank, from: host) }
        }
        return .fetching
    }

    private mutating func fetch(_ rank: Int, from host: Int) {
        if hosts[host].fetched.insert(rank).inserted { hosts[host].wantedRanks.append(rank) }
    }

    /// A host that has listed all its flows has no further rates of a candidate.
    private mutating func beginCompleting() -> Phase {
        for host in hosts.indices where !hosts[host].listing.isComplete {
            hosts[host].wantedKeys = candidates.keys.filter { !hosts[host].known.contains($0) }
        }
        return .completing
    }

    private mutating func checkTarget() -> Phase {
        let flows: [ActiveFlowAnswer] = query.answer(candidates)
        let least: Double = flows.count < query.maxFlows ? query.minValue : flows[flows.count - 1].value
        guard least < target else { return .finished(flows) }
        // Beyond the number of listed flows there is no estimate, which ends the search.
        estimateRank *= Self.estimateRankFactor
        target = least
        return listForEstimate()
    }
}

extension Array {
    /// Removes up to `count` elements; nil if there are none.
    fileprivate mutating func removePage(of count: Int) -> [Element]? {
        let page = Array(suffix(count))
        removeLast(page.count)
        return page.isEmpty ? nil : page
    }
}

extension TopFlowPartial {
    fileprivate var tallies: [FlowTally] {
        switch self {
        case .ranked(let flows, _), .flows(let flows): flows.map(\.tally)
        case .tallies(let tallies): tallies.compactMap { $0 }
        case .bounds, .counts: []
        }
    }
}

extension FlowTally {
    fileprivate func isValid(in mode: ActiveFlowsQuery.Mode) -> Bool {
        count > 0 && rates.count == (mode.keepsRates ? count : 0)
    }
}
