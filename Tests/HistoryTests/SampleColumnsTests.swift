// The scans for hosts, counting evidence and RDMA find the same in the columns of parts as in the original datagrams.

import Bytes
import DatagramBuilding
import HostLocation
import PacketBuilding
import QueryScope
import SeededRandom
import Synchronization
import Testing

@testable import CountingAnalysis
@testable import CountingScans
@testable import History
@testable import HostScans
@testable import RDMAScans

private struct Traffic {
    var random: SeededGenerator

    private mutating func any(_ values: Int...) -> Int { values[.random(in: values.indices, using: &random)] }

    mutating func sample(_ number: UInt32) -> Framed {
        let words = [any(0, 7, 5000), 0, 9, 0]
        let switching = Framed(1001) { record in for word in words { record.u32(UInt32(word)) } }
        let routing = Framed(1002) { record in for word in [1, 1, 24, 24] as [UInt32] { record.u32(word) } }
        let records = [[], [switching], [routing, switching]][any(0, 1, 2)]
        return .packetSample(
            number, frame(mayTunnel: true), length: 1000, port: UInt32(any(1, 2, 3)), input: UInt32(any(1, 3)),
            records: records, isDiscard: random.chance(16))
    }

    private mutating func frame(mayTunnel: Bool) -> Octets {
        var (type, body) = random.chance(16) ? (0x0806, arp(1)) : packet(mayTunnel: mayTunnel)
        for _ in 0..<any(0, 0, 0, 1, 1, 2) { (type, body) = (any(0x8100, 0x88A8), vlan(any(0, 3, 259), type, body)) }
        return ethernet(type, body, to: [2, 0] + be32(any(1, 2, 70_000)), from: [2, 0] + be32(any(1, 3, 70_001)))
    }

    private mutating func packet(mayTunnel: Bool) -> (type: Int, body: Octets) {
        let transport: (number: UInt8, body: Octets) =
            switch any(0, 1, 2, 3, 4, 4, 4, 4) {
            case 0 where mayTunnel: (17, udp(5000, 4789, vxlan(5, frame(mayTunnel: false))))
            case 1: (17, udp(5000, 4791, bth(4)))
            case 2: (1, icmp(8, 0, zeros(4)))
            case 3: (17, udp(any(1000, 1001), 2000))
            default: (6, tcp(any(1000, 1001), 443))
            }
        let isIPv6 = random.chance(3)
        var body = isIPv6 ? ipv6(transport.number, transport.body) : ipv4(transport.number, transport.body)
        body[isIPv6 ? 7 : 8] = UInt8(any(1, 62, 64))
        body[isIPv6 ? any(23, 24, 39) : any(15, 16, 19)] ^= 0x10
        return (isIPv6 ? 0x86DD : 0x0800, body)
    }
}

@Suite struct SampleColumnScans {
    private let selection = Selection(agents: .all, times: [Intervals(start + 5 * second..<start + 195 * second)])

    /// The history with the original datagrams, and the one with only parts.
    private func histories(seed: UInt64) -> [ScanContext] {
        let pair = [RecordedHistory(), RecordedHistory()]
        var traffic = Traffic(random: SeededGenerator(seed: seed))
        for number in 1...UInt32(200) {
            let samples = (0..<2).map { traffic.sample(2 * number + $0) }
            let datagram = Datagram(agent: IPAddress(v4: 1 + number % 4), sequence: number, uptime: number, samples)
            for history in pair { history.ingest(datagram.bytes, at: start + Int64(number) * second) }
        }
        pair[1].store.compact()
        pair[1].store.state.withLock { state in
            for layer in DatagramForm.original.layers { state.layers[layer].horizon = start + 1000 * second }
        }
        return pair.map(\.context)
    }

    private func expectSame(seed: UInt64, _ read: (ScanContext) throws -> [String]) rethrows {
        let results = try histories(seed: seed).map { try read($0).sorted() }
        #expect(results[0].count > 20)
        #expect(results[1] == results[0])
    }

    @Test func theTrafficTakesBothPaths() {
        var (columnar, general) = (0, 0)
        _ = DatagramScan(selection, histories(seed: 1)[1], for: .datagrams).run { columns in
            columns.forEachDatagram { _, _ in columnar += 1 }
        } general: { _, _ in
            general += 1
        }
        #expect(columnar > 40 && general > 40)
    }

    @Test(arguments: 1...UInt64(4)) func hosts(seed: UInt64) {
        let servers: [UInt64] = seed.isMultiple(of: 2) ? [0x0200_0000_0001] : []
        let request = HostObservationsRequest(
            selection: selection, counted: start..<start + 100 * second, serverMACs: servers)
        expectSame(seed: seed) { request.respond($0).result.map { "\($0)" } }
    }

    @Test(arguments: 1...UInt64(4)) func countingEvidence(seed: UInt64) throws {
        let request = CountingEvidenceRequest(selection: selection, source: nil, slotLength: Int(60 * second))
        try expectSame(seed: seed) { context in
            let evidence = try request.respond(context).result.evidence()
            return evidence.observations.map { one, amount in
                "\(evidence.points[Int(one.point)]) \(one.packet) \(one.input) \(one.output) \(one.slot) \(amount)"
            }
        }
    }

    @Test(arguments: 1...UInt64(2)) func rdma(seed: UInt64) {
        expectSame(seed: seed) { RDMARequest(selection: selection).respond($0).result.map { "\($0)" } }
    }
}
