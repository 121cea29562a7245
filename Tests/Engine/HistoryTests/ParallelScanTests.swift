// The number of threads changes no result.

import Bytes
import DatagramBuilding
import Datagrams
import FlowLanguage
import PacketBuilding
import QueryScope
import SeededRandom
import Testing

@testable import History
@testable import HistoryStorage
@testable import PacketCounting

extension RecordedHistory {
    /// The same store, whose scans are divided however small they are.
    var withThreeThreads: RecordedHistory {
        var history = self
        history.parallelism = ScanParallelism { ThreadPool(named: "test", threadCount: min(3, $0)) }
        history.parallelism.costPerThread = 1
        history.parallelism.agentsPerPartition = 1
        return history
    }
}

@Suite struct ParallelScanTests {
    private func history(seed: UInt64) -> RecordedHistory {
        var random = SeededGenerator(seed: seed)
        func upTo(_ limit: UInt32) -> UInt32 { .random(in: 1...limit, using: &random) }
        let history = RecordedHistory()
        for number in 1...UInt32(900) {
            let samples = (0..<UInt32(3)).map { (index: UInt32) -> Framed in
                var packet = ipv4(6, tcp(Int(upTo(6)), 2))
                packet[13] = UInt8(upTo(5))
                return .packetSample(3 * number + index, ethernet(0x0800, packet), length: 99 + upTo(3), port: upTo(2))
            }
            let datagram = Datagram(agent: IPAddress(v4: upTo(12)), sequence: number, uptime: 1000 * number, samples)
            history.ingest(datagram.bytes, at: start + Int64(number) * second, weight: UInt8(upTo(2)))
            if number % 200 == 0 { history.store.compact() }
        }
        return history
    }

    @Test(arguments: seeds(2)) func everyModeAndFunction(seed: UInt64) async throws {
        let history = history(seed: seed)
        let all = Selection(agents: .all, times: [Intervals(start..<start + 1000 * second)])
        #expect(history.withThreeThreads.context.threads(for: all).threadCount == 3)
        let serial = RecordedHistory.coordinator([history])
        let parallel = RecordedHistory.coordinator([history.withThreeThreads])
        var rules = CountingRules.unknown
        rules.byClass = rules.byClass.map { _ in CountingVerdict(isCounted: true, uncertainty: 0.3) }
        for mode in [HistoryFlowsQuery.Mode.sum, .max, .min, .avg, .agent, .ports, .dedup] {
            for value in ["bytes", "avg:bytes", "last:bytes", "count:bytes", "p90:bytes"] {
                for step in [nil, 70 * second] {
                    var query = HistoryFlowsQuery(value: value, mode: mode)
                    query.definition.keys = ["ipsource", "concat:x:tcpsourceport:stack"]
                    query.count = 7
                    query.schedule.periods = [CountingPeriod(query.interval, rules)]
                    query.step = step
                    let expected = try await serial.flows(query)
                    let isEqual = try await parallel.flows(query).isIdentical(to: expected)
                    #expect(isEqual && expected.flows.count == 7, "\(mode) \(value)")
                }
            }
        }
    }

    @Test func aJobDoesNotWaitForTheScansOfRequests() async throws {
        let threads = ScanThreads(processMemoryMax: 1, cores: 1)
        let (hasStarted, start) = AsyncStream.makeStream(of: Void.self)
        let mayEnd = Datagrams.Semaphore()
        async let request = threads.run(as: .request, needsMemory: true) { _ in
            start.finish()
            return mayEnd.wait(atMost: .seconds(60))
        }
        for await _ in hasStarted {}
        try await threads.run(as: .job, needsMemory: true) { _ in mayEnd.signal() }
        let wasRunning = try await request
        #expect(wasRunning)
    }

    /// This much memory allows six scans.
    @Test func onlyIdleCoresAndHalfOfTheMemoryAreLent() async throws {
        for (cores, expected) in [(1, 1), (2, 2), (16, 3)] {
            let threads = ScanThreads(processMemoryMax: 6 * (256 << 20), cores: cores)
            let borrow = threads.parallelism { $0() }.borrow
            for _ in 0..<4 {
                let counts = try await threads.run(as: .request, needsMemory: true) { _ in
                    [borrow(8), borrow(8)].map(\.threadCount)
                }
                #expect(counts == [expected, 1])
            }
        }
    }
}
