// Flow samples of the usual kind reach a shard whole. It must learn from them what it learns from samples that come in
// parts: here from those whose first record is not the packet.

import Bytes
import DatagramBuilding
import Definitions
import FlowLanguage
import NetworkTopology
import PacketBuilding
import SeededRandom
import SFlow
import ShardEngine
import Testing

@Suite struct WholeSampleTests {
    /// Without definitions samples are only counted, and without a topology no hosts are learned.
    enum Setting: CaseIterable { case everything, noTopology, topologyOnly, nothing }

    @Test(arguments: Setting.allCases, seeds(3))
    func sameStateAsFromParts(_ setting: Setting, seed: UInt64) throws {
        let note = Comment(rawValue: "\(setting), seed \(seed)")
        var random = SeededGenerator(seed: seed)
        var now = 1_700_000_000 * second
        let (whole, inParts) = (try shard(setting), try shard(setting))
        for number: UInt32 in 1...500 {
            now += .random(in: 1...second, using: &random)
            let weight: UInt8 = random.chance(9) ? 3 : 1
            let samples = (0..<UInt32.random(in: 1...12, using: &random)).map { sample(number &* 12 &+ $0, &random) }
            for (shard, place) in [(whole, 0), (inParts, 1)] {
                let samples = samples.map { $0[place] }
                let datagram = Datagram(
                    agent: IPAddress(v4: 0xAC10_0002), sequence: number, uptime: 1_000 * number, samples)
                shard.ingest(datagram.bytes.span.bytes, udpSource: IPAddress(v4: 1), arrival: now, weight: weight)
            }
            guard number % 50 == 0 else { continue }
            try #require(difference(whole.contents(at: now), inParts.contents(at: now)) == nil, note)
        }
        #expect(difference(whole.takeOutbox().lines.sorted(), inParts.takeOutbox().lines.sorted()) == nil, note)
        for shard in [whole, inParts] { shard.settle(advanced: now, swept: now) }
        #expect(whole.stateHash == inParts.stateHash, note)
    }

    private func shard(_ setting: Setting) throws -> Shard {
        let shard = try Shard.underTest(processSeed: 1)
        if setting == .noTopology || setting == .nothing { shard.setTopology(.empty) }
        guard setting == .everything || setting == .noTopology else {
            shard.setThresholds([])
            shard.setFlows([])
            return shard
        }
        let further = [
            (
                "families",
                ["if:[first:stack:.:ip:ip6]:ip:ipsource:ip6source", "or:tcpdestinationport:udpdestinationport"]
            ),
            ("six", ["ip6source", "ip6destination"]), ("ports", ["macsource", "udpsourceport"]),
            ("vlans", ["vlan", "ipsource"]),
        ]
        shard.setFlows(
            try shard.flows
                + further.map { name, keys in
                    let definition = FlowDefinition(keys: keys, value: "bytes")
                    return ActiveFlow(
                        name: name, compiled: try CompiledFlow(definition, environment: FlowEnvironment(seed: 1)))
                })
        return shard
    }

    /// - Returns: a sample with its packet first, and with its packet last. Samples without a packet are the same
    ///   twice.
    private func sample(_ number: UInt32, _ random: inout SeededGenerator) -> [Framed] {
        let port = DataSource.port(.random(in: 1...4, using: &random))
        switch Int.random(in: 0..<16, using: &random) {
        case 0: return Array(repeating: .discard(number, port, drops: 0, reason: 259), count: 2)
        case 1: return Array(repeating: namedFlow(number), count: 2)
        default: break
        }
        let bytes = packet(&random)
        let frameBytes = UInt32.random(in: 0...1_500, using: &random)
        let header = Framed(1) { record in
            for field in [1, frameBytes, 4, UInt32(bytes.count)] { record.u32(field) }
            record.fixed(bytes)
        }
        let tag = UInt32.random(in: 1...3, using: &random)
        let further =
            random.chance(3)
            ? Framed(3) { for field in [90, 6, 7, 8, 9, 10, 0, tag] { $0.u32(field) } }
            : Framed(1001) { for field in [tag, 0, tag, 0] { $0.u32(field) } }
        return [[header, further], [further, header]].map {
            .flow(number, port, rate: 100 * tag, pool: number &* 100, $0)
        }
    }

    private func namedFlow(_ number: UInt32) -> Framed {
        Framed(enterprise: 4300, 1003) { sample in
            sample.string("app")
            for field in [10, 10 &* number, 1] { sample.u32(field) }
            sample.string("user")
            sample.u32(0)
            sample.string("u\(number % 5)")
        }
    }

    /// A frame from one of a few hosts; some are cut, and some are no TCP or UDP.
    private func packet(_ random: inout SeededGenerator) -> Octets {
        let ports = (Int.random(in: 1_000...1_020, using: &random), random.chance(5) ? 53 : 443)
        let (number, payload): (UInt8, Octets) =
            switch Int.random(in: 0..<8, using: &random) {
            case 0: (1, icmp(8, 0, zeros(4)))
            case 1..<4: (17, udp(ports.0, ports.1, zeros(20)))
            default: (6, tcp(ports.0, ports.1, zeros(20)))
            }
        let isIPv6 = random.chance(3)
        let type = isIPv6 ? 0x86DD : 0x0800
        var packet = isIPv6 ? ipv6(number, payload) : ipv4(number, payload)
        // The last byte of the sender's address.
        packet[isIPv6 ? 23 : 15] = .random(in: 1...30, using: &random)
        let sender: Octets = macB.dropLast() + [packet[isIPv6 ? 23 : 15]]
        let frame =
            random.chance(3)
            ? ethernet(0x8100, vlan(7, type, packet), from: sender) : ethernet(type, packet, from: sender)
        return random.chance(8) ? Octets(frame.prefix(.random(in: 0...frame.count, using: &random))) : frame
    }
}
