import Bytes
import Packets
import SFlow
import SeededRandom
import Testing
import Wire

@testable import FloodSampling

struct SampleBatchTests {
    private func samples(_ count: Int, _ random: inout SeededGenerator) -> [FloodSample] {
        (0..<count).map { number in
            let packet = FloodPacket(
                source: IPAddress(v4: UInt32(number)), destination: IPAddress(v6High: 1, low: 7), kind: .rst, bytes: 64)
            var sample = FloodSample(
                packet, packets: random.chance(10) ? 4096 : 100, time: Int64(number),
                agent: IPAddress(v4: UInt32(number % 7)),
                datagram: UInt32(truncatingIfNeeded: random.next()))
            sample.viewpoint = [.primary, .egress, .undirectedPort(3), .bridge(65_535)][number % 4]
            (sample.isEdge, sample.isDiscarded, sample.inputPort) = (
                number % 2 == 0, number % 5 == 0, UInt32(number % 9)
            )
            return sample
        }
    }

    @Test("downsampling is unbiased, and independent of how samples are split and merged", arguments: seeds(4))
    func downsampling(_ seed: UInt64) throws {
        var random = SeededGenerator(seed: seed)
        let all = samples(40_000, &random)
        func merged(parts count: Int) throws -> [FloodSample] {
            var parts = Array(repeating: SampleBatch(), count: count)
            var merged = SampleBatch()
            for sample in all { parts[Int(sample.agent.low) % count].add(sample, countMax: SampleBatch.countMax) }
            for part in parts { merged.merge(try SampleBatch(wireBytes: part.wireBytes)) }
            return merged.samples
        }
        let one = try merged(parts: 1)
        let ratio = one.reduce(0) { $0 + $1.packets } / all.reduce(0) { $0 + $1.packets }
        #expect(one.count <= SampleBatch.countMax && abs(ratio - 1) < 0.03)
        #expect(try merged(parts: 7) == one)
    }

    @Test func skippingSamplesBeforeClassificationChangesNothing() {
        let meter = AgentMeter(agent: IPAddress(v4: 1))
        let packet = FloodPacket(source: IPAddress(v4: 2), destination: IPAddress(v4: 3), kind: .syn, bytes: 64)
        let sample = FlowSample(
            sequenceNumber: 1, dataSource: DataSource(classNumber: 0, index: 1), samplingRate: 100, samplePool: 0,
            drops: 0,
            input: Interface(plain: 1), output: Interface(plain: 2), isACLTriggered: false)
        var all = SampleBatch()
        var selected = SampleBatch()
        var skippedCount = 0
        for number: UInt32 in 1...1000 {
            meter.beginDatagram(
                subAgent: nil, run: 0, uptimeMilliseconds: number, arrival: Int64(number), weight: 1, isLate: false)
            for _ in 0..<6 {
                let packets = meter.packets(of: sample, source: 0)
                let isRetained = meter.isRetained(packets, threshold: selected.threshold) { number }
                let record = meter.record(packet, sample, source: 0, packets: packets, isEdge: false) { number }
                all.add(record, countMax: 200)
                if isRetained { selected.add(record, countMax: 200) } else { skippedCount += 1 }
            }
        }
        #expect(selected.samples == all.samples && skippedCount > 4000)
    }
}
