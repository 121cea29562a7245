// Passes over RDMA samples, compared with counts of the packets that were recorded.

import Bytes
import DatagramBuilding
import SeededRandom
import SFlow
import Testing

@testable import History
@testable import RDMAScans

private func nic(_ number: UInt32) -> IPAddress { IPAddress(v4: 0x0A40_0000 + number) }

extension RecordedHistory {
    fileprivate func send(from source: UInt32, to destination: UInt32, agent: UInt32 = 1, at time: Int64) {
        let header = Framed(1) { record in
            var ip = XDR()
            let addresses = [nic(source), nic(destination)].map { UInt32($0.low) }
            let transport: [UInt32] = [0xC000_12B7, 962 << 16, 0x0700_FFFF, 7, 1]
            for word in [0x4502_03D6, 0, 0x4011_0000] + addresses + transport { ip.u32(word) }
            let frame = [2, 0, 0, 0, 0, 1, 2, 0, 0, 0, 0, 2, 8, 0] + ip.bytes
            for word in [1, 1_000, 4, UInt32(frame.count)] { record.u32(word) }
            record.fixed(frame)
        }
        let number = UInt32((time - start) / 1_000_000) + 1
        let sample = Framed.flow(number, DataSource(classNumber: 0, index: 1 + source), rate: 10, pool: 0, [header])
        ingest(Datagram(agent: IPAddress(v4: agent), sequence: number, uptime: number, [sample]).bytes, at: time)
    }
}

private func scan(_ histories: [RecordedHistory], _ interval: Range<Int64>) async throws -> RDMAScan {
    let coordinator = RecordedHistory.coordinator(histories, now: interval.upperBound - 1)
    return try await coordinator.scanRDMA(in: interval, from: .live, isExact: true) { $0 }
}

@Suite struct RDMAScanTests {
    @Test(arguments: seeds(3)) func aSlidingWindowHasEachSampleOnce(seed: UInt64) async throws {
        var random = SeededGenerator(seed: seed)
        let history = RecordedHistory()
        var sent: [(time: Int64, source: IPAddress)] = []
        var now = start
        for round in 0..<UInt32(40) {
            for _ in 0..<Int.random(in: 1...60, using: &random) {
                now += .random(in: 1_000_000...second / 3, using: &random)
                // Addresses and switches come and go, so the window renumbers them.
                let source = 3 * round + .random(in: 0..<6, using: &random)
                history.send(from: source, to: source ^ 1, agent: 1 + source / 4, at: now)
                sent.append((now, nic(source)))
            }
            if random.chance(15) { _ = history.store.releaseScanResults() }
            let found = try await scan([history], now - 30 * second..<now + 1)
            let expected = sent.filter { found.bins.interval.contains($0.time) }.map { ($0.source, 1) }
            let counts = found.addresses.mapValues(\.sentSamples).filter { $0.value > 0 }
            #expect(counts == Dictionary(expected, uniquingKeysWith: +), "round \(round)")
        }
    }

    @Test func aConnectionOutlastsTheMoveOfItsSwitch() async throws {
        let histories = [RecordedHistory(), RecordedHistory(ownershipStart: .at(start + 95 * second))]
        for step in 0..<Int64(20) {
            histories[step < 10 ? 0 : 1].send(from: 0, to: 1, at: start + 10 * step * second)
        }
        let found = try await scan(histories, start..<start + 200 * second)
        let activity = try await found.activity(servers: [nic(0): 0, nic(1): 1], owners: [:])
        for server in 0...1 {
            #expect((0..<200).filter { activity.servers[server]?.connected.contains($0) == true } == Array(0...190))
        }
    }

    @Test func downsamplingSparesTheLastMinuteAndPreservesTotals() async throws {
        let history = RecordedHistory(rdmaBytesMax: 3_000 * SampleWindow.bytesPerSample)
        var found = RDMAScan(start..<start + 1)
        for bin in 0..<12_000 {
            let now = start + Int64(bin) * TimeBins.length
            history.send(from: 0, to: 1, at: now)
            if bin % 500 == 499 { found = try await scan([history], start..<now + 1) }
        }
        let series = try await found.series(of: [nic(0): Assignment(0), nic(1): Assignment(0)])
        let bins = try #require(series[0]).bins(found.bins)
        #expect(found.largestWindow <= 3_000)
        #expect(found.oneIn(since: start) > 1 && found.oneIn(since: start + 540 * second) == 1)
        #expect(bins.suffix(1_200).allSatisfy { $0.samples == 1 })
        let total: Double = bins.map(\.bytes).reduce(0, +)
        let error: Double = total / 120e6 - 1
        #expect(abs(error) < 0.1)
    }
}
