// The end of corrections that no shard reports.

import AgentRecords
import Bytes
import Testing

@testable import Monitors

@Suite struct RateCorrectionLogTests {
    private let second: Int64 = 1_000_000_000
    private let start: Int64 = 1_700_000_000_000_000_000

    private func finding() throws -> RateFinding {
        let agent: IPAddress = try #require(IPAddress("10.0.0.1" as String))
        let decision = RateCorrection(
            port: SwitchPort(agent, 1), isEgress: false, reportedRate: 4000, trueRate: 1000, interval: start..<Int64.max
        )
        return RateFinding(state: .corrected, current: decision, decision: decision)
    }

    @Test func itEndsAtItsLastReportAfterAnHourOfUptime() throws {
        var log = RateCorrectionLog()
        log.note([try finding()], at: start, uptime: .zero)
        log.note([try finding()], at: start + 60 * second, uptime: .seconds(60))
        log.note([], at: start + 61 * second, uptime: .seconds(61))
        log.note([], at: start + 100_000 * second, uptime: .seconds(3660))
        #expect(log.active.count == 1)
        log.note([], at: start + 100_001 * second, uptime: .seconds(3661))
        #expect(log.active.isEmpty)
        #expect(log.decided.map { $0.interval.upperBound / second } == [start / second + 60])
    }

    @Test func aReportRestartsTheHour() throws {
        var log = RateCorrectionLog()
        for seconds: Int64 in [0, 1, 3000, 3001, 6000] {
            let findings: [RateFinding] = seconds == 0 || seconds == 3000 ? [try finding()] : []
            log.note(findings, at: start + seconds * second, uptime: .seconds(seconds))
        }
        #expect(log.active.count == 1)
    }
}
