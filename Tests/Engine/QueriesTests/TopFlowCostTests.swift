// The bytes and messages of a search for the largest flows, as the number of workers grows.

import Bytes
import Foundation
import SeededRandom
import Testing

@testable import AgentRecords
@testable import Queries
@testable import QueryScope
@testable import ShardEngine

@Suite struct TopFlowCosts {
    enum Traffic: CaseIterable {
        /// Sparse sampling: most flows have one sample at one hop, whose rate decays, and the largest have a few.
        case flat
        /// Rates are proportional to 1/rank, at each hop.
        case skewed
    }

    private static let flowCount = 10_000

    /// Each flow passes five of 960 switches.
    private func workers(_ count: Int, _ traffic: Traffic, mode: ActiveFlowsQuery.Mode = .sum) -> [FlowPartial] {
        var random = SeededGenerator(seed: 5)
        var workers = [FlowPartial](repeating: [:], count: count)
        for flow in 1...Self.flowCount {
            let key = [0x14, 10, 0, UInt8(flow >> 8), UInt8(flow & 255), 0x14, 10, 1, UInt8(flow & 255), 1]
            for hop in 0..<5 where traffic == .skewed || hop == 0 || random.chance(10) {
                let agent = Int.random(in: 0..<960, using: &random)
                let value =
                    switch traffic {
                    case .flat: 3e7 * exp(-Double.random(in: 0...5, using: &random))
                    case .skewed: 1e9 / Double(flow) * .random(in: 0.8...1.2, using: &random)
                    }
                // For `edge`, a flow also leaves; for `dedup`, most of its ports have an unknown role.
                let reading = FlowReading(
                    key: key, value: value, ingressShare: hop == 0 ? 1 : 0, arrival: 1, values: [])
                let place = Place(agent: IPAddress(v4: UInt32(agent)), source: .named("\(hop)"))
                workers[agent % count][key, default: FlowTally(mode)].add(
                    reading, at: place, keepsRates: mode.keepsRates)
            }
        }
        return workers
    }

    @Test(arguments: Traffic.allCases, [3, 16, 48])
    func aWorkerAddsFourMessagesAndTheKeysOfTheCandidates(traffic: Traffic, workerCount: Int) throws {
        let query = ActiveFlowsQuery(agents: .all, flow: "f", maxFlows: 100, mode: .sum)
        let workers = workers(workerCount, traffic)
        let found = try TopFlowConversation(query, workers)
        let server = try TopFlowConversation(query, [query.merge(workers)])
        print("\(traffic), \(workerCount) workers: \(found.messages) messages, \(found.byteCount) bytes")
        #expect(found.answer == server.answer)
        #expect(found.messages <= 4 * workerCount)
        // Each worker is asked about fewer than two candidates per flow of the result.
        #expect(found.entries <= 2 * query.maxFlows * workerCount)
        #expect(found.byteCount <= 150_000 + 6_000 * workerCount)
    }

    /// The totals overestimate these values, so they take further passes.
    @Test(arguments: Traffic.allCases, [ActiveFlowsQuery.Mode.edge, .dedup, .avg, .min])
    func otherModesFetchFewFlows(traffic: Traffic, mode: ActiveFlowsQuery.Mode) throws {
        let query = ActiveFlowsQuery(agents: .all, flow: "f", maxFlows: 100, mode: mode)
        let workers = workers(16, traffic, mode: mode)
        let found = try TopFlowConversation(query, workers)
        let server = try TopFlowConversation(query, [query.merge(workers)])
        print("\(traffic), \(mode): \(found.messages) messages, \(found.byteCount) bytes, \(found.entries) flows")
        #expect(found.answer == server.answer)
        #expect(found.messages <= 8 * 16 && found.byteCount <= 600_000)
    }

    /// As after a reroute. The minimum of the first candidate is then no useful bound.
    @Test func aDecayedRateOfTheLargestFlowFetchesNotAllFlows() throws {
        var workers = workers(16, .skewed, mode: .min)
        let largest: [UInt8] = [0x14, 10, 0, 0, 1, 0x14, 10, 1, 1, 1]
        let decayed = FlowReading(key: largest, value: 1, ingressShare: 1, arrival: 1, values: [])
        let place = Place(agent: IPAddress(v4: 0), source: .named("old"))
        workers[0][largest, default: FlowTally(.min)].add(decayed, at: place, keepsRates: false)
        let query = ActiveFlowsQuery(agents: .all, flow: "f", maxFlows: 1, mode: .min)
        #expect(try TopFlowConversation(query, workers).entries <= 10 * 16)
    }

    @Test func aResultOfSeveralPagesListsNotAllFlows() throws {
        let query = ActiveFlowsQuery(agents: .all, flow: "f", maxFlows: 100, mode: .sum)
        let found = try TopFlowConversation(query, workers(3, .skewed), entriesMax: 10)
        #expect(found.answer.count == 100 && found.entries <= 2_000)
    }

    @Test func aThresholdThatNothingReachesTakesOneMessage() throws {
        let query = ActiveFlowsQuery(agents: .all, flow: "f", maxFlows: 10_000, minValue: 1e12, mode: .edge)
        let found = try TopFlowConversation(query, workers(48, .flat))
        #expect(found.answer.isEmpty && found.messages == 48 && found.byteCount <= 48 * 40)
    }
}
