// Properties of the recorded history: exact totals, unbiased downsampling, and independence from the split over
// workers.

import AgentCoverage
import Bytes
import DatagramBuilding
import PacketBuilding
import SeededRandom
import SFlow
import ShardEngine
import Testing

@testable import History

/// Random datagrams of three agents, with the totals by source address.
private struct Traffic {
    var datagrams: [(bytes: [UInt8], arrival: Int64, weight: UInt8)] = []
    var totals: [String: Double] = [:]

    init(count: Int, samplesMax: Int, seed: UInt64) {
        var random = SeededGenerator(seed: seed)
        var sampleNumber: UInt32 = 0
        let first = UInt32.random(in: 1...1 << 30, using: &random)
        for number in 0..<UInt32(count) {
            let weight: UInt8 = random.chance(50) ? 4 : 1
            let samples = (0..<Int.random(in: 1...samplesMax, using: &random)).map { _ in
                let source = UInt32.random(in: 1...4, using: &random)
                let bytes = UInt32.random(in: 64...1500, using: &random)
                sampleNumber += 1
                totals[IPAddress(v4: source).description, default: 0] += Double(bytes) * 1000 * Double(weight)
                return Framed.packet(
                    sampleNumber, DataSource(classNumber: 0, index: 1 + sampleNumber % 3), from: source, to: 9,
                    frameBytes: bytes)
            }
            let datagram = Datagram(
                agent: IPAddress(v4: 1 + number % 3), sequence: first + number / 3, uptime: number, samples)
            datagrams.append((datagram.bytes, start + Int64(number) * 1_000_000, weight))
        }
    }

    func record(in history: RecordedHistory, _ range: Range<Int>? = nil) {
        for datagram in datagrams[range ?? datagrams.indices] {
            history.ingest(datagram.bytes, at: datagram.arrival, weight: datagram.weight)
        }
    }
}

@Suite struct RecordedFlows {
    /// With more samples in a datagram than the evaluator has rows.
    @Test(arguments: seeds(4)) func totalsEqualTheReference(seed: UInt64) async throws {
        let traffic = Traffic(count: 40, samplesMax: 150, seed: seed)
        let history = RecordedHistory()
        traffic.record(in: history)
        #expect(try await history.flows(HistoryFlowsQuery()).totals == traffic.totals)
    }

    @Test func onlyDiscardedPacketsHaveAReason() async throws {
        let history = RecordedHistory()
        let queueFull: UInt32 = 0x4000_0000 | 259
        for (number, output) in zip(UInt32(1)..., [2, queueFull, 2, queueFull]) {
            let sample = Framed.packetSample(number, ethernet(0x0800, ipv4(17, udp(1, 2))), length: 100, output: output)
            let datagram = Datagram(agent: IPAddress(v4: 1), sequence: number, uptime: number, [sample])
            history.ingest(datagram.bytes, at: start + Int64(number))
        }
        history.store.compact()
        #expect(try await history.flows(HistoryFlowsQuery(keys: "reason")).flows.map(\.samples) == [2])
        #expect(try await history.flows(HistoryFlowsQuery(keys: "null:reason:-")).flows.map(\.samples) == [2, 2])
    }

    @Test func downsampledTotalsAreUnbiasedAndWithinTheirErrors() async throws {
        var traffic = Traffic(count: 3000, samplesMax: 4, seed: 1)
        var deviations: [Double] = []
        var covered = 0
        for seed in 0..<UInt8(60) {
            // Another sub-agent gets other hashes.
            for index in traffic.datagrams.indices { traffic.datagrams[index].bytes[15] = seed }
            let history = RecordedHistory(bytesMax: 96 << 10)
            traffic.record(in: history)
            let result = try await history.flows(HistoryFlowsQuery())
            #expect(result.oneIn >= 16 && history.store.bytes <= 96 << 10)
            for flow in result.flows {
                let truth = try #require(traffic.totals[flow.key])
                let error = try #require(flow.error)
                deviations.append(flow.total / truth - 1)
                if abs(flow.total - truth) <= error * flow.total { covered += 1 }
            }
        }
        #expect(abs(deviations.reduce(0, +) / Double(deviations.count)) < 0.02)
        #expect((0.91...0.99).contains(Double(covered) / Double(deviations.count)), "\(covered) of \(deviations.count)")
    }

    @Test(arguments: HistoryFlowsQuery.Mode.allCases) func overlappingWorkersEqualOneProcess(
        mode: HistoryFlowsQuery.Mode
    ) async throws {
        let traffic = Traffic(count: 200, samplesMax: 4, seed: 2)
        let single = RecordedHistory()
        let old = RecordedHistory()
        let new = RecordedHistory(ownershipStart: .at(traffic.datagrams[79].arrival + 1))
        traffic.record(in: single)
        traffic.record(in: old, 0..<120)
        old.store.endOwnership([0])
        traffic.record(in: new, 80..<200)
        var query = HistoryFlowsQuery(mode: mode)
        query.step = 100 * second
        let expected = try await single.flows(query)
        var found = try await RecordedHistory.coordinator([new, old]).flows(query)
        // Each worker estimates the rates behind the coverage on its own. Responses show only what follows from them.
        #expect(found.lostShare == expected.lostShare && found.coverage.gaps == expected.coverage.gaps)
        found.coverage = expected.coverage
        #expect(found.isIdentical(to: expected))
        let alone = try await new.flows(query)
        #expect(alone.gaps.map(\.interval) == [start..<traffic.datagrams[79].arrival + 1])
    }

    @Test func samplesDoNotCrowdOutNotifications() async throws {
        let history = RecordedHistory(bytesMax: 96 << 10)
        let port = DataSource(classNumber: 0, index: 1)
        let samples = (1...4).map { Framed.packet($0, port, from: 1, to: 2) }
        for number in 1...UInt32(8000) {
            let drops = number % 800 == 0 ? [Framed.discard(number / 800, port, drops: 0, reason: 1)] : []
            history.ingest(
                Datagram(sequence: number, uptime: number, samples + drops).bytes, at: start + Int64(number) * 1_000_000
            )
        }
        #expect(try await history.flows(HistoryFlowsQuery()).oneIn > 1)
        #expect(
            try await history.flows(HistoryFlowsQuery(keys: "agent", value: "frames", dropped: true)).flows.map(
                \.samples) == [10])
    }

    @Test func nothingIsCountedTwiceAfterTheClockWasSetBack() async throws {
        let traffic = Traffic(count: 100, samplesMax: 2, seed: 3)
        let history = RecordedHistory()
        traffic.record(in: history)
        history.recorder.clock.note(announced: start + 3600 * second)
        history.recorder.clock.note(announced: start)
        history.shard.forgetAgents()
        traffic.record(in: history)
        #expect(try await history.flows(HistoryFlowsQuery()).totals == traffic.totals)
    }
}

@Suite struct IntervalSets {
    @Test(arguments: seeds(20)) func equalSetsOfTimes(seed: UInt64) {
        var random = SeededGenerator(seed: seed)
        func pair() -> (Intervals, Set<Int64>) {
            var intervals = Intervals()
            var times = Set<Int64>()
            for _ in 0..<6 {
                let from = Int64.random(in: 0..<50, using: &random)
                let range = from..<from + .random(in: 0..<8, using: &random)
                intervals.insert(range)
                times.formUnion(range)
            }
            return (intervals, times)
        }
        let (a, ofA) = pair()
        let (b, ofB) = pair()
        for (intervals, times) in [
            (a, ofA), (a.subtracting(b), ofA.subtracting(ofB)), (a.intersection(b), ofA.intersection(ofB)),
        ] {
            #expect(Array(intervals.ranges.joined()) == times.sorted())
            #expect(zip(intervals.ranges, intervals.ranges.dropFirst()).allSatisfy { $0.upperBound < $1.lowerBound })
        }
    }
}
