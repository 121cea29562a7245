// The largest flows of many hosts, found in rounds: they must be identical to those found by merging and sorting everything,
// with few flows transferred.

import Bytes
import DatagramBuilding
import SeededRandom
import SFlow
import Testing
import Wire

@testable import AgentRecords
@testable import Queries
@testable import QueryScope
@testable import ShardEngine

/// Flows distributed over hosts, and the result of the slow method.
private struct Split {
    var hosts: [FlowPartial]
    /// The flows of all hosts together.
    private(set) var all = FlowPartial()
    var random: SeededGenerator

    /// Some flows have many locations, many have few. Values are equal, nearly equal or very different, and some are negative.
    /// - Parameter keys: of the first flows.
    init(seed: UInt64, mode: ActiveFlowsQuery.Mode, keys: [[UInt8]] = []) {
        random = SeededGenerator(seed: seed)
        let hostCount = Int.random(in: 1...9, using: &random), flowCount = Int.random(in: 0...200, using: &random)
        let style = Int.random(in: 0..<7, using: &random)
        hosts = Array(repeating: [:], count: hostCount)
        for flow in 0..<flowCount {
            let key = flow < keys.count ? keys[flow] : [UInt8(0x12), UInt8(flow >> 8), UInt8(flow & 255)]
            for _ in 0..<Int.random(in: 1...12, using: &random) {
                let host = Int.random(in: 0..<hostCount, using: &random)
                // An agent belongs to a single host.
                let agent = UInt32(host + hostCount * Int.random(in: 0..<3, using: &random))
                let reading = FlowReading(
                    key: key, value: value(style),
                    ingressShare: random.chance(3) ? .random(in: 0...1, using: &random) : random.chance(2) ? 0 : 1,
                    arrival: .random(in: 0...9, using: &random), values: [Double(flow)])
                let place = Place(
                    agent: IPAddress(v4: agent),
                    source: .numbered(DataSource(classNumber: 0, index: .random(in: 1...1_000_000, using: &random))))
                hosts[host][key, default: FlowTally(mode)].add(reading, at: place, keepsRates: mode.keepsRates)
            }
        }
        for host in hosts { for (key, tally) in host { all[key, default: FlowTally(mode)].merge(tally) } }
    }

    private mutating func value(_ style: Int) -> Double {
        switch style {
        case 0: Double(Int.random(in: 0...4, using: &random))
        case 1: 1 + Double(Int.random(in: 0...3, using: &random)) * 0x1p-52
        case 2: Double.random(in: -100...1_000, using: &random)
        case 3:
            Double.random(in: 0...1, using: &random) * Double(sign: .plus, exponent: .random(in: -60...60, using: &random), significand: 1)
        case 4: Double(Int.random(in: 0...9, using: &random)) * .leastNonzeroMagnitude
        case 5: Double.random(in: 0...1e198, using: &random)
        default: 0.1 * Double(Int.random(in: 1...3, using: &random))
        }
    }

    func slowAnswer(_ query: ActiveFlowsQuery) -> [String] {
        let valued = all.map { (key: $0.key, value: $0.value.value(query.mode), tally: $0.value) }.filter { $0.value >= query.minValue }
        let sorted = valued.sorted { $0.value != $1.value ? $0.value > $1.value : $0.key.lexicographicallyPrecedes($1.key) }
        return sorted.prefix(query.maxFlows).map { text($0.key, $0.value, $0.tally) }
    }
}

private func text(_ key: [UInt8], _ value: Double, _ tally: FlowTally) -> String {
    "\(key) \(value) ×\(tally.count) \(String(describing: tally.best))"
}

/// The time of all queries, which selects the hash function.
private let instant = Instant(nanoseconds: 1_700_000_000_123_456_789)

/// Pairs of keys with the same hash.
private let collidingKeys: [[UInt8]] = {
    var random = SeededGenerator(seed: 1)
    var seen: [UInt32: [UInt8]] = [:]
    var keys: [[UInt8]] = []
    while keys.count < 12 {
        let word = random.next()
        let key = (0..<8).map { UInt8(truncatingIfNeeded: word >> (8 * $0)) }
        if let other = seen.updateValue(key, forKey: FlowKeyHasher(forQueryAt: instant).hash(key)) { keys += [key, other] }
    }
    return keys
}()

/// The fast method, with every message encoded and decoded.
struct TopFlowConversation {
    var answer: [String] = []
    var rounds = 0
    var messages = 0
    /// Number of flows in all answers.
    var entries = 0
    /// In both directions.
    var byteCount = 0

    init(_ query: ActiveFlowsQuery, _ hosts: [FlowPartial], entriesMax: Int = TopFlowLimits.entriesMax) throws {
        let snapshots = hosts.map { FlowSnapshot($0, mode: query.mode) }
        var selection = TopFlowSelection(query, hostCount: hosts.count, at: instant, entriesMax: entriesMax)
        while true {
            switch selection.next {
            case .ask(let questions):
                #expect(!questions.isEmpty && Set(questions.map(\.host)).count == questions.count)
                var partials: [TopFlowPartial] = []
                for question in questions {
                    let request = try TopFlowRequest(wireBytes: question.request.wireBytes)
                    #expect(request == question.request)
                    let partial = try snapshots[question.host].answer(request)
                    switch partial {
                    case .bounds(let bounds): #expect(bounds.count <= entriesMax * TopFlowLimits.boundsPerEntry)
                    case .ranked(let flows, _), .flows(let flows):
                        entries += flows.count
                        #expect(flows.count <= entriesMax)
                    case .tallies(let tallies):
                        entries += tallies.count
                        #expect(tallies.count <= entriesMax)
                    case .counts(let counts): #expect(counts.count <= entriesMax)
                    }
                    let bytes = partial.wireBytes
                    byteCount += request.wireBytes.count + bytes.count
                    partials.append(try TopFlowPartial(wireBytes: bytes))
                    #expect(partials.last?.wireBytes == bytes)
                }
                rounds += 1
                messages += questions.count
                try selection.receive(partials)
            case .done(let flows):
                answer = flows.map { text($0.key, $0.value, $0.tally) }
                return
            }
        }
    }
}

@Suite struct TopFlows {
    @Test(arguments: ActiveFlowsQuery.Mode.allCases) func asTheSlowWayFindsThem(mode: ActiveFlowsQuery.Mode) throws {
        let first = UInt64.random(in: 0...(.max >> 1))
        for seed in first..<first + 10 {
            var split = Split(seed: seed, mode: mode, keys: seed % 2 == 0 ? collidingKeys : [])
            let hostCount = split.hosts.count
            let values = split.all.values.map { $0.value(mode) }.sorted()
            for maxFlows in [0, 1, 3, Int.random(in: 1...50, using: &split.random), 1_000] {
                for minValue in [0, values.randomElement(using: &split.random) ?? 1, -1e9] {
                    let query = ActiveFlowsQuery(agents: .all, flow: "f", maxFlows: maxFlows, minValue: minValue, mode: mode)
                    let entriesMax = split.random.chance(3) ? Int.random(in: 1...20, using: &split.random) : TopFlowLimits.entriesMax
                    let fast = try TopFlowConversation(query, split.hosts, entriesMax: entriesMax)
                    let sentence = Comment(
                        rawValue: "seed \(seed), \(mode), \(hostCount) hosts, \(maxFlows) flows from \(minValue), \(entriesMax) a message")
                    try #require(fast.answer == split.slowAnswer(query), sentence)
                    guard entriesMax == TopFlowLimits.entriesMax else { continue }
                    // All flows of a round fit into one page.
                    let isSingleServer = hostCount == 1
                    // Each pass lists twice, fetches and completes, for four times the rank of the previous one.
                    let passes = 1 + sequence(first: max(1, maxFlows)) { $0 * 4 }.prefix { $0 <= split.all.count }.count { _ in true }
                    let rounds = mode.bound == .largest ? 2 : isSingleServer ? 1 : 1 + 4 * passes
                    #expect(fast.rounds <= rounds && fast.messages <= rounds * hostCount, sentence)
                    if maxFlows == 0 { #expect(fast.messages == 0) }
                    if isSingleServer || mode.bound == .largest {
                        #expect(fast.entries <= maxFlows * hostCount, sentence)
                    }
                }
            }
        }
    }

    /// Ten hosts with 20,000 flows each, the largest of which appear everywhere. The sizes are proportional to 1/rank, as in
    /// real traffic.
    @Test(arguments: ActiveFlowsQuery.Mode.allCases) func movesFew(mode: ActiveFlowsQuery.Mode) throws {
        var random = SeededGenerator(seed: 7)
        let hosts: [FlowPartial] = (0..<10).map { host in
            var flows = FlowPartial()
            for flow in 1...20_000 where flow < 1_000 || flow % 10 == host {
                let key = [UInt8(0x13), UInt8(flow >> 16), UInt8(flow >> 8 & 255), UInt8(flow & 255)]
                let reading = FlowReading(
                    key: key, value: 1e9 / Double(flow) * .random(in: 0.5...1.5, using: &random), ingressShare: 1, arrival: 1, values: [])
                let place = Place(agent: IPAddress(v4: UInt32(host)), source: .named("1"))
                flows[key, default: FlowTally(mode)].add(reading, at: place, keepsRates: mode.keepsRates)
            }
            return flows
        }
        let query = ActiveFlowsQuery(agents: .all, flow: "f", maxFlows: 100, mode: mode)
        let conversation = try TopFlowConversation(query, hosts)
        let total = hosts.reduce(0) { $0 + $1.count }
        #expect(conversation.answer.count == 100)
        // A sum needs one pass; the estimate for a mean or a minimum is too high, so they need more.
        #expect(conversation.messages <= (mode.bound == .atMostLargest ? 70 : 40))
        // The minimum of a flow says little about its other locations, so that more flows remain candidates.
        #expect(conversation.entries <= total / (mode == .min ? 10 : 15), "\(mode): \(conversation.entries) of \(total)")
    }

    @Test func theFirstRoundIsEnoughForOneHost() throws {
        let split = Split(seed: 3, mode: .sum)
        let hosts = [split.hosts.max { $0.count < $1.count } ?? [:]]
        let query = ActiveFlowsQuery(agents: .all, flow: "f", maxFlows: 5, mode: .sum)
        #expect(try TopFlowConversation(query, hosts, entriesMax: 100).rounds == 1)
        #expect(try TopFlowConversation(query, [], entriesMax: 100).answer.isEmpty)
    }

    /// Together, the two small flows seem to be the largest one.
    @Test func aCollisionDoesNotHideTheLargestFlow() throws {
        func host(_ key: [UInt8], _ value: Double, agent: UInt32) -> FlowPartial {
            var tally = FlowTally(.sum)
            let reading = FlowReading(key: key, value: value, ingressShare: 1, arrival: 1, values: [])
            tally.add(reading, at: Place(agent: IPAddress(v4: agent), source: .named("1")), keepsRates: true)
            return [key: tally]
        }
        let hosts = [host(collidingKeys[0], 60, agent: 1), host(collidingKeys[1], 60, agent: 2), host([7], 80, agent: 3)]
        let found = try TopFlowConversation(ActiveFlowsQuery(agents: .all, flow: "f", maxFlows: 1, mode: .sum), hosts)
        #expect(found.answer.count == 1 && found.answer[0].hasPrefix("[7] 80.0"))
    }

    /// During a rolling upgrade, nodes of different builds compare these hashes.
    @Test func theHashOfAKeyNeverChanges() {
        let hashes = [[], [1, 2, 3], Array(0..<20)].map(FlowKeyHasher(forQueryAt: instant).hash)
        #expect(hashes == [1_448_160_903, 866_484_586, 1_919_318_231])
    }
}

@Suite struct HostileTopFlows {
    private let query = ActiveFlowsQuery(agents: .all, flow: "f", maxFlows: 2, mode: .sum)

    private func tally(_ value: Double, keepsRates: Bool = true) -> FlowTally {
        var tally = FlowTally()
        let reading = FlowReading(key: [], value: value, ingressShare: 1, arrival: 1, values: [])
        tally.add(reading, at: Place(agent: IPAddress(v4: 1), source: .named("a")), keepsRates: keepsRates)
        return tally
    }

    private func expect(_ partials: [TopFlowPartial], _ reason: TopFlowError.Reason, host: Int? = 0, hostCount: Int = 1) {
        var selection = TopFlowSelection(query, hostCount: hostCount, at: instant)
        #expect(throws: TopFlowError(reason, host: host)) { try selection.receive(partials) }
    }

    @Test func answersThatFitNoRequest() {
        let empty = TopFlowPartial.ranked([], remaining: 0)
        let (one, two, three) = (
            RankedFlow(key: [1], tally: tally(1)), RankedFlow(key: [2], tally: tally(2)), RankedFlow(key: [3], tally: tally(3))
        )
        expect([empty, empty], .answerDoesNotFitRequest, host: nil)
        expect([.tallies([])], .answerDoesNotFitRequest)
        expect([.ranked([three, two, one], remaining: 0)], .answerDoesNotFitRequest)
        expect([.ranked([one, two], remaining: 0)], .notInOrder)
        expect([.ranked([one, one], remaining: 0)], .notInOrder)
        expect([.ranked([RankedFlow(key: [1], tally: tally(-1))], remaining: 0)], .notInOrder)
        expect([.ranked([RankedFlow(key: [1], tally: FlowTally())], remaining: 0)], .badTally)
        expect([.ranked([RankedFlow(key: [1], tally: tally(0, keepsRates: false))], remaining: 0)], .badTally)
    }

    @Test func boundsThatFitNoRequest() throws {
        func page(_ values: [Double], next: Double? = nil) -> TopFlowPartial {
            .bounds(FlowBounds(listed: values.map { FlowBound(hash: 1, rounded: RoundedUpValue($0)) }, next: next.map(RoundedUpValue.init)))
        }
        expect([page(Array(repeating: 1, count: 9)), page([])], .answerDoesNotFitRequest, hostCount: 2)
        expect([page([1, 2]), page([])], .notInOrder, hostCount: 2)
        // It would be asked for ever.
        expect([page([]), page([], next: 5)], .notInOrder, host: 1, hostCount: 2)
        #expect(throws: WireError.self) { try TopFlowPartial(wireBytes: page([1e300]).wireBytes) }
        #expect(throws: WireError.self) { try TopFlowPartial(wireBytes: page([], next: .infinity).wireBytes) }

        var selection = TopFlowSelection(query, hostCount: 2, at: instant)
        try selection.receive([page([1]), page([])])
        let otherFlow = RankedFlow(key: [1], tally: tally(1))
        #expect(throws: TopFlowError(.answerDoesNotFitRequest, host: 0)) { try selection.receive([.flows([otherFlow])]) }
    }

    @Test func requestsThatNoCoordinatorMakes() throws {
        let snapshot = FlowSnapshot([[1]: tally(1)], mode: .sum)
        for request in [
            TopFlowRequest.ranked(from: -1, count: 1, atLeast: 0), .ranked(from: 0, count: 0, atLeast: 0),
            .ranked(from: 0, count: .max, atLeast: 0), .tallies(Array(repeating: [1], count: 5_000)),
            .counts(Array(repeating: [1], count: 5_000)), .bounds(from: -1, count: 1, atLeast: 0, seed: 0),
            .bounds(from: 0, count: .max, atLeast: 0, seed: 0), .flows(ranks: [-1]), .flows(ranks: [1]),
            .flows(ranks: Array(repeating: 0, count: 5_000)),
        ] {
            #expect(throws: TopFlowError(.limitExceeded)) { try snapshot.answer(request) }
        }
        guard case .ranked(let flows, let remaining) = try snapshot.answer(.ranked(from: .max, count: 1, atLeast: 0)) else { return }
        #expect(flows.isEmpty && remaining == 0)
    }

    @Test func talliesOutOfBounds() {
        for value in [Double.infinity, .nan, 1e201] {
            #expect(throws: WireError.self) { try FlowTally(wireBytes: tally(value).wireBytes) }
        }
        #expect(throws: WireError.self) { try FlowTally(wireBytes: FlowTally().wireBytes) }
        #expect(throws: WireError.self) {
            try TopFlowRequest(wireBytes: TopFlowRequest.ranked(from: 0, count: 1, atLeast: .nan).wireBytes)
        }
    }

    @Test func brokenAnswersNeverTrap() throws {
        let seed = UInt64.random(in: 0...(.max))
        var random = SeededGenerator(seed: seed)
        for mode in ActiveFlowsQuery.Mode.allCases {
            let split = Split(seed: 11, mode: mode)
            let query = ActiveFlowsQuery(agents: .all, flow: "f", maxFlows: 5, mode: mode)
            for _ in 0..<20 {
                var selection = TopFlowSelection(query, hostCount: split.hosts.count, at: instant, entriesMax: 16)
                let snapshots = split.hosts.map { FlowSnapshot($0, mode: mode) }
                while case .ask(let questions) = selection.next {
                    let partials = questions.compactMap { question -> TopFlowPartial? in
                        guard let partial = try? snapshots[question.host].answer(question.request) else { return nil }
                        var bytes = partial.wireBytes
                        bytes[.random(in: bytes.indices, using: &random)] = .random(in: 0...255, using: &random)
                        return (try? TopFlowPartial(wireBytes: bytes)) ?? partial
                    }
                    do { try selection.receive(partials) } catch { break }
                }
            }
        }
    }
}
