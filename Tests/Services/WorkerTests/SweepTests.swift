// The memory of silent agents is freed soon after their last value has expired, and never while a query may still see
// them.

import Bytes
import DatagramBuilding
import SFlow
import ShardEngine
import Testing
import Worker

@Suite struct SweepTests {
    private let second: Int64 = 1_000_000_000
    private let start: Int64 = 1_700_000_000_000_000_000

    private func arrival(_ agent: UInt32, _ number: UInt32, at seconds: Int64) -> Arrival {
        let datagram = Datagram(
            agent: IPAddress(v4: agent), sequence: number, uptime: UInt32(truncatingIfNeeded: seconds * 1_000),
            [.counters(number, DataSource(classNumber: 0, index: 1), [.interface(1, inOctets: UInt64(number) * 1_000)])]
        )
        return Arrival(datagram: datagram, bytes: datagram.bytes, time: start + seconds * second)
    }

    private func agentCount(_ process: Process) async -> Int {
        await process.pool.executors[0].run { shards in shards.reduce(0) { $0 + $1.agents.count } }
    }

    /// Other agents continue sending, or only the clock advances.
    @Test(arguments: [true, false]) func silentAgentsGoSoon(othersTalk: Bool) async {
        let process = Process(executors: 1, shards: 2)
        defer { process.stop() }
        process.feed((1...20).map { arrival($0, 1, at: 0) })
        // A value without a known reporting interval lasts for ten minutes.
        for (number, seconds) in stride(from: Int64(30), through: 780, by: 30).enumerated() {
            if othersTalk { process.feed([arrival(99, UInt32(number + 1), at: seconds)]) }
            await process.pool.advance(to: start + (seconds - 2) * second)
            if seconds <= 600 { #expect(await agentCount(process) == (othersTalk ? 21 : 20), "\(seconds)") }
        }
        #expect(await agentCount(process) == (othersTalk ? 1 : 0))
    }

    /// Datagrams whose clock lags by five minutes find the values that have not expired by that clock.
    @Test func agentsOfALaggingClockStayAsLong() async {
        let process = Process(executors: 1, shards: 1)
        let alone = Process(executors: 1, shards: 1)
        defer { for process in [process, alone] { process.stop() } }
        let lag: Int64 = 300
        func answer(_ process: Process, at seconds: Int64) async -> String {
            await process.pool.executors[0].run { [start, second] shards in
                let instant = Instant(nanoseconds: start + seconds * second)
                return shards[0].agents[IPAddress(v4: 7)].map {
                    "\($0.firstArrival) \($0.statistics) \(AgentView($0, at: instant, of: shards[0]).isVisible)"
                } ?? "gone"
            }
        }
        for process in [process, alone] { process.feed([arrival(7, 1, at: 0)]) }
        for number: UInt32 in 1...29 {
            process.feed([arrival(1, number, at: Int64(number) * 30), arrival(8, number, at: Int64(number) * 30 - lag)])
        }
        // By its own clock, this is less than ten minutes later.
        for process in [process, alone] { process.feed([arrival(7, 2, at: 595)]) }
        for process in [process, alone] { await process.pool.drain() }
        #expect(await answer(process, at: 595) == answer(alone, at: 595))
    }
}
