// Announced datagrams: whatever is announced, and whenever, the state is the same as without announcements.

import Bytes
import DatagramBuilding
import SeededRandom
import SFlow
import ShardEngine
import Testing
import Wire

@Suite struct Lookahead {
    @Test(arguments: seeds(8)) func announcementsChangeNothing(seed: UInt64) throws {
        let note = Comment(rawValue: "seed \(seed)")
        var random = SeededGenerator(seed: seed), stream = MixedStream(seed: seed)
        let (plain, announced) = (try Shard.underTest(processSeed: 1), try Shard.underTest(processSeed: 1))
        var now: Int64 = 0
        for round in 1...40 {
            let before = now
            let arrivals = stream.arrivals(.random(in: 1...12, using: &random))
            now = max(now, arrivals.last?.time ?? 0)
            plain.ingest(arrivals)
            for arrival in arrivals where !random.chance(6) {
                // Announces the next datagrams, wrong ones, and too many.
                let one = random.chance(6) ? arrivals[.random(in: 0..<arrivals.count, using: &random)] : arrival
                announced.expect(one.bytes.span.bytes, udpSource: IPAddress(v4: 0xC000_0201))
                if random.chance(8) { announced.prefetchExpected() }
            }
            // Agents may expire between the announcement and the datagram.
            if random.chance(3) { announced.settle(advanced: before, swept: before) }
            announced.prefetchExpected()
            announced.ingest(arrivals)
            guard round % 10 == 0 else { continue }
            try #require(difference(announced.contents(at: now), plain.contents(at: now)) == nil, note)
        }
        for shard in [plain, announced] { shard.settle(advanced: now, swept: now) }
        #expect(announced.stateHash == plain.stateHash, note)
    }

    /// The objects found for an announced datagram that never arrives must not be used for the next one, even from the same
    /// agent and port.
    @Test func subAgentsOfOnePortStayApart() {
        let source = DataSource(classNumber: 0, index: 4), sender = IPAddress(v4: 1)
        let (plain, announced) = (Shard(), Shard())
        func datagram(_ subAgent: UInt32, _ sequence: UInt32) -> [UInt8] {
            let sample = Framed.packet(sequence, source, from: 1, to: 2)
            return Datagram(subAgent: subAgent, sequence: sequence, uptime: 1_000 * sequence, [sample]).bytes
        }
        for shard in [plain, announced] {
            for subAgent: UInt32 in [1, 2] { shard.ingest(datagram(subAgent, 1).span.bytes, udpSource: sender, arrival: 1) }
        }
        for subAgent: UInt32 in [1, 2] { announced.expect(datagram(subAgent, 2).span.bytes, udpSource: sender) }
        for shard in [plain, announced] { shard.ingest(datagram(2, 2).span.bytes, udpSource: sender, arrival: 2) }
        #expect(announced.stateHash == plain.stateHash)
    }
}
