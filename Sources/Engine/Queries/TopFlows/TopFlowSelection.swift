// The coordinator's side of finding the N largest flows over many hosts: exact, in four rounds, and with few flows transferred.
// The algorithm is TPUT (Cao and Wang, "Efficient top-k query calculation in distributed networks", PODC 2004), extended from
// sums to means, maxima and edges. A pure state machine; the caller transfers the messages:
//
//     var selection = TopFlowSelection(query, hostCount: 3)
//     while case .ask(let questions) = selection.next {
//         … ask each question's host, collect the answers in the same order …
//         try selection.receive(partials)
//     }
//
// A flow's *value* combines its rates at all hosts according to the mode; its *local value* combines its rates at one host.
// Flows are ranked by value, and equal ones by key.
//
// 1. Each host lists the first N flows of its own ranking.
// 2. All listed flows are candidates. Hosts that did not list a candidate report their rates of it, after which the
//    candidates' values are known. τ is the N-th largest: N flows have at least that value, so a flow of the answer does, too.
// 3. Each host lists further flows, down to a local value of θ, chosen so that a flow with a value of at least τ has a local
//    value of at least θ at some host (`Mode.Bound`). So all flows of the answer are candidates now.
// 4. Round 2 again for the new candidates. The first N are the answer.
//
// If the value is the largest local value (`max`, `core`), the answer is known after round 1. Proof: let a flow be in the
// answer, and h a host where its local value equals its value. If h did not list it, N flows precede it in h's ranking. Their
// values are at least their local values, so they precede it in the overall ranking, and it is not in the answer. So h has
// listed it, and its value is known; values of other flows are known or underestimated. What remains is the number of data
// sources with the answer's flows, which the hosts count at the end, only for these flows. In the other modes a single host's
// local values are the values, and round 1 is sufficient.
//
// Hosts that have listed all of their flows are not asked again. They have no flows that nobody has listed, so θ only depends
// on the other hosts. Long answers are split into pages, which limits the size of messages; their number depends on how many
// flows reach θ at some host.

package struct TopFlowSelection: Sendable {
    package struct Question: Hashable, Sendable {
        package let host: Int
        package let request: TopFlowRequest
    }

    package enum Step: Sendable {
        /// At least one question, at most one per host; pass the answers to `receive` in the same order.
        case ask([Question])
        case done([ActiveFlowAnswer])
    }

    private enum Phase: Sendable {
        /// Rounds 1 and 3: list flows down to a rank or a local value, whichever is reached first.
        case listing(rankMax: Int, valueMin: Double, isFirst: Bool)
        /// Rounds 2 and 4.
        case completing(isFirst: Bool)
        /// The flows are known, but not the number of their data sources.
        case counting([ActiveFlowAnswer])
        case finished([ActiveFlowAnswer])
    }

    /// The known state of a host.
    private struct Host: Sendable {
        var listedCount = 0
        /// The last flow listed.
        var last: (key: [UInt8], value: Double)?
        /// Number of flows after the last listed one; nil before the first answer.
        var remainingCount: Int?
        /// The local value down to which all flows have been listed.
        var floor = Double.infinity
        /// Keys of the candidates whose rates at this host are known.
        var known: Set<[UInt8]> = []
        /// Keys to ask about, the next one last.
        var wanted: [[UInt8]] = []

        /// Whether the host has listed all of its flows.
        var isExhausted: Bool { remainingCount == 0 }
    }

    private let query: ActiveFlowsQuery
    private let entriesMax: Int
    private var hosts: [Host]
    private var candidates: FlowPartial = [:]
    /// Number of data sources by key, for flows of the answer.
    private var counts: [[UInt8]: Int] = [:]
    private var phase: Phase
    private var questions: [Question] = []

    /// - Parameter entriesMax: number of flows per message, from 1 to `TopFlowLimits.entriesMax`.
    package init(_ query: ActiveFlowsQuery, hostCount: Int, entriesMax: Int = TopFlowLimits.entriesMax) {
        self.query = query
        self.entriesMax = entriesMax
        hosts = Array(repeating: Host(), count: hostCount)
        phase =
            query.maxFlows > 0
            ? .listing(rankMax: query.maxFlows, valueMin: query.localMinValue(hostCount: hostCount), isFirst: true)
            : .finished([])
        proceed()
    }

    package var next: Step {
        if case .finished(let flows) = phase { .done(flows) } else { .ask(questions) }
    }

    /// Processes the answers to the questions in `next`, in the same order. If it throws, the query must be abandoned.
    package mutating func receive(_ partials: [TopFlowPartial]) throws(TopFlowError) {
        guard partials.count == questions.count else { throw TopFlowError(.answerDoesNotFitRequest) }
        for (question, partial) in zip(questions, partials) {
            switch (question.request, partial) {
            case (.ranked(_, let count, let valueMin), .ranked(let flows, let remaining)):
                guard flows.count <= count else { throw TopFlowError(.answerDoesNotFitRequest, host: question.host) }
                try list(flows, at: question.host, valueMin: valueMin, isShort: flows.count < count)
                hosts[question.host].remainingCount = remaining
                // Repeating the same flows creates no candidates, so limit the listed flows as well.
                guard hosts[question.host].listedCount <= TopFlowLimits.candidatesMax else {
                    throw TopFlowError(.limitExceeded, host: question.host)
                }
            case (.tallies(let keys), .tallies(let tallies)):
                guard keys.count == tallies.count else { throw TopFlowError(.answerDoesNotFitRequest, host: question.host) }
                for (key, tally) in zip(keys, tallies) { try take(tally, of: key, from: question.host) }
            case (.counts(let keys), .counts(let found)):
                guard keys.count == found.count else { throw TopFlowError(.answerDoesNotFitRequest, host: question.host) }
                for (key, count) in zip(keys, found) { counts[key, default: 0] += count }
            default: throw TopFlowError(.answerDoesNotFitRequest, host: question.host)
            }
        }
        guard candidates.count <= TopFlowLimits.candidatesMax else { throw TopFlowError(.limitExceeded) }
        proceed()
    }

    private mutating func list(
        _ flows: [RankedFlow], at host: Int, valueMin: Double, isShort: Bool
    ) throws(TopFlowError) {
        for flow in flows {
            let value = flow.tally.value(query.mode)
            let last = hosts[host].last
            guard value >= valueMin, last.map({ ActiveFlowsQuery.ranks($0.key, $0.value, before: flow.key, value) }) ?? true
            else { throw TopFlowError(.notInOrder, host: host) }
            try take(flow.tally, of: flow.key, from: host)
            hosts[host].last = (flow.key, value)
        }
        hosts[host].listedCount += flows.count
        // There may be more flows with the same value as the last one.
        hosts[host].floor = isShort ? valueMin : hosts[host].last?.value.nextUp ?? .infinity
    }

    private mutating func take(_ tally: FlowTally?, of key: [UInt8], from host: Int) throws(TopFlowError) {
        // If the largest local value decides, hosts are not asked for further rates.
        guard query.mode.bound == .largest || hosts[host].known.insert(key).inserted, let tally else { return }
        guard tally.count > 0, tally.rates.count == (query.mode.keepsRates ? tally.count : 0) else {
            throw TopFlowError(.badTally, host: host)
        }
        candidates[key, default: FlowTally(query.mode)].merge(tally)
    }

    // MARK: Rounds

    /// Creates the questions of this phase, or of the next one that has any.
    private mutating func proceed() {
        while true {
            switch phase {
            case .finished: questions = []
            case .listing(let rankMax, let valueMin, let isFirst):
                questions = listing(rankMax: rankMax, valueMin: valueMin)
                if questions.isEmpty {
                    if query.mode.bound == .largest { beginCounting() } else { beginCompleting(isFirst: isFirst) }
                    continue
                }
            case .completing(let isFirst):
                questions = asking { .tallies($0) }
                if questions.isEmpty {
                    phase = afterCompleting(isFirst: isFirst)
                    continue
                }
            case .counting(let flows):
                questions = asking { .counts($0) }
                if questions.isEmpty {
                    phase = .finished(flows.map { $0.counted(counts[$0.key] ?? 0) })
                    continue
                }
            }
            return
        }
    }

    private func listing(rankMax: Int, valueMin: Double) -> [Question] {
        hosts.indices.compactMap { index in
            let host = hosts[index]
            guard !host.isExhausted, host.listedCount < rankMax, host.floor > valueMin else { return nil }
            let count = min(entriesMax, rankMax - host.listedCount)
            return Question(host: index, request: .ranked(from: host.listedCount, count: count, atLeast: valueMin))
        }
    }

    /// Asks each host about the next keys that are needed from it.
    private mutating func asking(_ request: ([[UInt8]]) -> TopFlowRequest) -> [Question] {
        hosts.indices.compactMap { index in
            let keys = Array(hosts[index].wanted.suffix(entriesMax))
            guard !keys.isEmpty else { return nil }
            hosts[index].wanted.removeLast(keys.count)
            return Question(host: index, request: request(keys))
        }
    }

    private mutating func beginCompleting(isFirst: Bool) {
        phase = .completing(isFirst: isFirst)
        for index in hosts.indices where !hosts[index].isExhausted {
            hosts[index].wanted = candidates.keys.filter { !hosts[index].known.contains($0) }
        }
    }

    private mutating func beginCounting() {
        let flows = query.answer(candidates)
        phase = .counting(flows)
        for index in hosts.indices where hosts[index].listedCount > 0 || !hosts[index].isExhausted {
            hosts[index].wanted = flows.map(\.key)
        }
    }

    private func afterCompleting(isFirst: Bool) -> Phase {
        let answer = query.answer(candidates)
        // If only one host has flows, it has listed N of them, or all.
        let isSingle = hosts.count { $0.listedCount > 0 || !$0.isExhausted } <= 1
        let openCount = hosts.count { !$0.isExhausted }
        guard isFirst, !isSingle, openCount > 0 else { return .finished(answer) }
        let least = answer.count < query.maxFlows ? query.minValue : answer.last?.value ?? query.minValue
        return .listing(
            rankMax: .max, valueMin: query.mode.localBound(least, hostCount: openCount), isFirst: false)
    }
}

extension ActiveFlowsQuery {
    /// The first request to each host, as far as it is known without the number of hosts: hosts answer it without being asked.
    /// nil if it is not known.
    package var firstRequest: TopFlowRequest? {
        guard maxFlows > 0, localMinValue(hostCount: 1) == localMinValue(hostCount: 2) else { return nil }
        return .ranked(from: 0, count: min(TopFlowLimits.entriesMax, maxFlows), atLeast: localMinValue(hostCount: 1))
    }

    /// A flow of the answer has a value of at least `minValue`, and so at least this local value at some host.
    fileprivate func localMinValue(hostCount: Int) -> Double { mode.localBound(minValue, hostCount: hostCount) }
}

extension ActiveFlowsQuery.Mode {
    /// The relation between a flow's value and its local values.
    enum Bound {
        /// The value is the largest local value.
        case largest
        /// The value is at most the largest local value: a weighted mean of means, or the smallest.
        case atMostLargest
        /// The value is at most the sum of the local values: the sum itself, or the larger of two sums, where each local value
        /// is at least the host's part of both.
        case atMostSum
    }

    var bound: Bound {
        switch self {
        case .max, .core: .largest
        case .min, .avg: .atMostLargest
        case .sum, .edge, .dedup: .atMostSum
        }
    }

    /// The local value that a flow with at least `value` must reach at one or more hosts.
    ///
    /// If at most `hostCount` parts have a positive sum, the largest part is at least the sum divided by `hostCount`; if the
    /// sum is negative, the largest part is at least the sum.
    ///
    /// - Parameter hostCount: number of hosts that may have the flow.
    func localBound(_ value: Double, hostCount: Int) -> Double {
        switch bound {
        case .largest: value
        case .atMostLargest: ActiveFlowsQuery.Mode.roundedDown(value)
        case .atMostSum: ActiveFlowsQuery.Mode.roundedDown(value > 0 ? value / Double(Swift.max(1, hostCount)) : value)
        }
    }

    /// Compensates rounding errors: values and local values are rounded sums, divided for means, and the limit itself is a
    /// rounded quotient. The total error is less than 2^-50 of the number, or less than the smallest normal number.
    private static func roundedDown(_ value: Double) -> Double {
        value - value.magnitude * 0x1p-40 - .leastNormalMagnitude
    }
}
