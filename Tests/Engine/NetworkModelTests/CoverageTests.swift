// The coverage log, fed with reports of known loss.

import AgentRecords
import Bytes
import SeededRandom
import Testing
import Wire

@testable import AgentCoverage

private struct ReportedLog {
    var log = CoverageLog()
    var bytesMax = 1 << 20
    var listening: [Range<Int64>] = [0..<1_000_000]

    private func times(_ seconds: Range<Int64>) -> Range<Int64> {
        seconds.lowerBound * Nanoseconds.second..<seconds.upperBound * Nanoseconds.second
    }

    /// 100 datagrams per second, each for 1,000 packets.
    mutating func send(_ seconds: Range<Int64>, lost: Int = 0, agent: UInt32 = 1, countedSeconds: Int64 = 0) {
        let listening = listening.map(times)
        for time in seconds {
            var report = SubAgentReport()
            report.firstArrival = time * Nanoseconds.second
            report.lastArrival = (time + 1) * Nanoseconds.second
            report.datagrams = 100 - lost
            report.lostDatagrams = lost
            report.lateDatagrams = max(0, -lost)
            report.sampled.x = 1_000 * Double(report.datagrams)
            report.counted.x = 100_000 * Double(countedSeconds)
            report.countedSince = (time - countedSeconds) * Nanoseconds.second
            report.samplingRate = 1_000
            report.pollingInterval = 20 * Nanoseconds.second
            log.add(report, of: SubAgentID(agent: IPAddress(v4: agent), subAgent: 0), bytesMax: bytesMax) { listening }
        }
    }

    func summary(_ seconds: Range<Int64>, agents: [UInt32] = [1]) -> CoverageSummary {
        let interval = times(seconds)
        var reader = CoverageReader(interval: interval, step: 100 * Nanoseconds.second, now: interval.upperBound)
        for agent in agents {
            reader.add(IPAddress(v4: agent), of: log, in: [(interval, 0)], isListed: false) { listening.map(times) }
        }
        return reader.summary
    }
}

struct CoverageTests {
    @Test(arguments: seeds(10))
    func mergingSpansPreservesTheLoss(seed: UInt64) throws {
        var random = SeededGenerator(seed: seed)
        var reported = ReportedLog(bytesMax: 3_000)
        var lostSum = 0
        for start in stride(from: Int64(100), to: 2_100, by: 20) {
            for agent: UInt32 in 1...2 {
                let lost = random.chance(2) ? Int.random(in: 1...90, using: &random) : 0
                reported.send(start..<start + 20, lost: lost, agent: agent)
                lostSum += lost
            }
        }
        let both = reported.summary(100..<2_100, agents: [1, 2])
        #expect(abs(both.lostShare - Double(lostSum) / 20_000) < 0.001)
        #expect(reported.log.byteCount <= reported.bytesMax)

        reported.log = try CoverageLog(wireBytes: reported.log.wireBytes)
        var merged = reported.summary(100..<2_100, agents: [2])
        merged.merge(try CoverageSummary(wireBytes: reported.summary(100..<2_100).wireBytes))
        #expect(merged == both)
    }

    @Test(arguments: [(5, 0.0), (40, 0), (90, 0.001)] as [(Int64, Double)])
    func lateDatagramsAreNotLost(delay: Int64, lostShare: Double) {
        var reported = ReportedLog()
        reported.send(100..<200)
        reported.send(200..<201, lost: 30)
        reported.send(201..<200 + delay)
        reported.send(200 + delay..<201 + delay, lost: -30)
        reported.send(201 + delay..<400)
        #expect(abs(reported.summary(100..<400).lostShare - lostShare) < 1e-5)
    }

    @Test func aSteadyAgentDoesNotGrow() {
        var reported = ReportedLog()
        reported.send(100..<200)
        let byteCount = reported.log.byteCount
        reported.send(200..<2_000)
        #expect(reported.log.byteCount == byteCount)
    }

    @Test(arguments: [true, false])
    func silenceCountsOnlyWhileListening(isListening: Bool) {
        var reported = ReportedLog()
        if !isListening { reported.listening = [0..<210, 390..<500] }
        reported.send(100..<200)
        reported.send(400..<500)
        #expect(reported.summary(100..<500).lostShare == (isListening ? 0.5 : 0))
        #expect(reported.summary(100..<500).unknownSteps == (isListening ? [1, 2] : []))
    }

    @Test func aReturningShardRevisesNothing() throws {
        var reported = ReportedLog(listening: [0..<300, 340..<1_000])
        reported.send(100..<300)
        reported.log = try CoverageLog(wireBytes: reported.log.wireBytes)
        // The first poll also counts packets whose samples another worker has.
        reported.send(340..<341, countedSeconds: 20)
        #expect(reported.summary(100..<341).lostShare == 0)
    }

    @Test func aCrashIsNoSilence() {
        var reported = ReportedLog()
        reported.send(100..<200)
        reported.log.skip(200 * Nanoseconds.second..<400 * Nanoseconds.second)
        #expect(reported.summary(100..<400).gaps.isEmpty)
    }

    @Test func forgedAgentsDisplaceEachOther() {
        var reported = ReportedLog(bytesMax: 50_000)
        reported.send(100..<200, lost: 30)
        for agent: UInt32 in 2...1_000 { reported.send(200..<201, agent: agent) }
        #expect(reported.log.byteCount <= reported.bytesMax)
        #expect(reported.summary(100..<200).lostShare == 0.3)
    }
}
