// Summaries that were made before a sampling rate was corrected give the corrected totals.

import AgentRecords
import Bytes
import DatagramBuilding
import FlowLanguage
import SFlow
import Testing

@testable import History

@Suite struct SummaryCorrections {
    /// Port 1 reports 1 in 6,000 for 1 in 1,000 from `start`, until its shard corrects that 10 minutes later. Port 2
    /// is right with 1 in 6,000.
    @Test(arguments: [0, 1_800] as [Int64], [hour, day])
    func theMinutesBeforeADecisionAreCorrected(start: Int64, period: Int64) async throws {
        let target = try SummarizedHistory()
        let agent = IPAddress(v4: 1)
        for (index, elapsed) in stride(from: Int64(0), to: 3_600, by: 10).enumerated() {
            target.advance(to: midnight + elapsed * second)
            let rates: [UInt32] = [(start..<start + 600).contains(elapsed) ? 6_000 : 1_000, 6_000]
            let samples: [Framed] = zip([1, 2] as [UInt32], rates).map { port, rate in
                .packet(UInt32(index + 1), DataSource(classNumber: 0, index: port), rate: rate, from: port, to: 9)
            }
            try target.record(Datagram(agent: agent, sequence: UInt32(index + 1), uptime: 1, samples).bytes)
        }
        target.summarize(at: midnight + day + hour)
        target.dropSamples()

        let coordinator: HistoryCoordinator = target.coordinator
        var query = HistoryFlowsQuery(["ipsource"], value: "frames", in: midnight..<midnight + period)
        query.preferredSource = .summaries
        let correction = RateCorrection(
            port: SwitchPort(agent, 1), isEgress: false, reportedRate: 6_000, trueRate: 1_000,
            interval: midnight + start * second..<Int64.max)
        #expect(try await coordinator.flows(query).flows.map(\.total) == [2_160_000, 660_000])
        coordinator.rateCorrections.publish(decided: [correction], suspected: [])
        #expect(try await coordinator.flows(query).flows.map { $0.total.rounded() } == [2_160_000, 360_000])
    }
}
