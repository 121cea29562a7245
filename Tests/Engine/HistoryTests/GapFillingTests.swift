// A shard leaves its worker for a single poll, as during a restart with one replica.

import AgentRecords
import Bytes
import Testing
import Wire

@testable import Billing
@testable import History

@Suite struct GapFillingTests {
    private let agent = IPAddress(v4: 1)
    private let origin: Int64 = PolledCluster.origin
    private let period: Int64 = 30 * second
    private let restarted = RecordedHistory(), interim = RecordedHistory()

    private func pass(to time: Int64) {
        for node in [restarted, interim] { node.pass(to: time) }
    }

    /// The port receives a megabyte per second.
    private func poll(_ number: Int64, at node: RecordedHistory, isFirst: Bool, delay: Int64 = 0) {
        let arrival: Int64 = origin + number * period + delay
        pass(to: arrival)
        var values = PortPoint.Values.zero
        values[0] = 1e6
        let reading = PortReading(
            ifIndex: 1, interval: period, values: values, octets: SIMD2(UInt64(number) * 30_000_000, 0),
            followsGap: isFirst)
        node.record([PortPoint(poll: reading, at: arrival)], of: agent, at: arrival)
        guard let checkpoint = Checkpoint(reading, at: arrival, uptime: 86_400_000) else { return }
        var payload = Buffer()
        payload.append(checkpoint)
        let entry = Entry(arrival: arrival, agent: agent, payloadBytes: payload.count)
        node.recorder.append(entry, to: Layer.checkpoints) { output in payload.withBytes { output.put($0) } }
    }

    @Test(arguments: [false, true]) func aPollThatArrivedLateIsNoGap(isLost: Bool) async throws {
        for node in [restarted, interim] { node.store.setShardCount(1) }
        pass(to: origin)
        restarted.store.beginOwnership([0], .original)
        for number in Int64(1)...3 { poll(number, at: restarted, isFirst: number == 1) }
        pass(to: origin + 100 * second)
        restarted.store.endOwnership([0])
        interim.store.beginOwnership([0], .at(origin + 100 * second))
        if !isLost { poll(4, at: interim, isFirst: true, delay: PortPoint.millisecond) }
        pass(to: origin + 130 * second)
        interim.store.endOwnership([0])
        restarted.store.beginOwnership([0], .at(origin + 130 * second))
        for number in Int64(5)...7 { poll(number, at: restarted, isFirst: number == 5) }

        try await RecordedHistory.coordinator([restarted, interim], now: origin + 7 * period).fillCounterGaps()
        var gaps: [Range<Int64>] = []
        HistorySnapshot(restarted.store).readCounterGaps(from: 0, agents: nil, in: .all, isCancelled: { false }) {
            gaps += (try? AgentGaps(wireBytes: $1))?.gaps.map(\.interval) ?? []
        }
        #expect(gaps == (isLost ? [origin + 3 * period..<origin + 4 * period] : []))
    }
}
