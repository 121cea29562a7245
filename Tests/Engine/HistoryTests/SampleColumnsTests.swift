// The scans for hosts, counting evidence, RDMA and summaries find the same in the columns of parts as in datagrams.

import AgentRecords
import Bytes
import DatagramBuilding
import FlowLanguage
import HostLocation
import Labels
import NetworkTopology
import PacketBuilding
import PacketCounting
import QueryScope
import SeededRandom
import SFlow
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
        let time = UInt64(start + Int64(number / 2) * second - 1_000)
        let timestamp = Framed(FlowLayoutID.extendedTimestamp.layout.tag.format) { $0.u64(time) }
        let records = [[], [switching], [routing, timestamp, switching]][any(0, 1, 2)]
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
        _ = DatagramScan(selection, histories(seed: 1)[1], for: .datagrams).run(
            columns: { $0.forEachDatagram { _, _ in columnar += 1 } }, general: { _, _ in general += 1 })
        #expect(columnar > 40 && general > 40)
    }

    /// The size of a batch is no multiple of the samples in a datagram.
    @Test(arguments: [1, 2]) func batchesHaveEachChosenSampleOnceAndEntireDatagrams(oneIn: Int) {
        let history = RecordedHistory()
        let (datagramCount, samplesEach) = (1_500, 30)
        let packet = ethernet(0x0800, ipv4(6, tcp(1000, 443)))
        for number in 0..<datagramCount {
            let samples = (1...samplesEach).map { offset -> Framed in
                let id = UInt32(number * samplesEach + offset)
                return .packetSample(id, packet, length: 1000, input: id)
            }
            let datagram = Datagram(
                agent: IPAddress(v4: 1), sequence: UInt32(number + 1), uptime: UInt32(number + 1), samples)
            history.ingest(datagram.bytes, at: start + 10 * second + Int64(number) * 1_000_000)
        }
        history.store.compact()
        var (largestPart, largestBatch) = (0, 0)
        var inputs: [Int] = []
        var datagramSizes: [Int] = []
        _ = DatagramScan(selection, history.context, for: .framesOnce).run { all in
            let chosen = all.subset(stride(from: 0, to: all.count, by: oneIn).map { UInt32($0) })
            largestPart = max(largestPart, chosen.count)
            return chosen
        } columns: { batch in
            largestBatch = max(largestBatch, batch.count)
            inputs += try batch.samples().map { Int($0.input.value) }
            batch.forEachDatagram { datagramSizes.append($1.count) }
        } general: { _, _ in
            Issue.record("a common datagram was decoded")
        }
        #expect(largestPart > largestBatch)
        #expect((4_096..<4_096 + samplesEach).contains(largestBatch))
        #expect(inputs.sorted() == Array(stride(from: 1, through: datagramCount * samplesEach, by: oneIn)))
        #expect(datagramSizes == Array(repeating: samplesEach / oneIn, count: datagramCount))
    }

    @Test(arguments: 1...UInt64(2)) func deliveries(seed: UInt64) throws {
        var labels = LabelTable()
        for (agent, kind) in zip(1...UInt32(3), ["host", "unknown", "fabric"]) {
            labels.devices[IPAddress(v4: agent)] = DeviceLabels(name: kind, labels: [:], ports: [2: ["kind": kind]])
        }
        func read(_ store: HistoryStore) throws -> [Delivery] {
            let context = ScanContext(
                store: store, environment: FlowEnvironment(seed: 1), topology: .empty, routes: nil, labels: labels
            ) { false }
            return try DeliveriesRequest(selection: selection).respond(context).result
        }
        let stores = histories(seed: seed).map(\.store)
        let found = try stores.map(read)
        #expect(Set(found[0].map(\.port)) == [SwitchPort(IPAddress(v4: 1), 2), SwitchPort(IPAddress(v4: 2), 2)])
        #expect(found[1].map { "\($0)" }.sorted() == found[0].map { "\($0)" }.sorted())
        let located = try #require(found[0].first).address
        labels.hosts[located] = LabelTable.AccessPort(agent: IPAddress(v4: 1), ifIndex: 2)
        #expect(Set(try read(stores[1]).map(\.address)) == Set(found[0].map(\.address)).subtracting([located]))
    }

    @Test func aPortWithManyDestinationsHasNoDeliveries() {
        var destinations = PortDestinations { _ in true }
        destinations.begin(IPAddress(v4: 1))
        for time in [2, 3, 1] as [Int64] {
            for port in [8, 9] as [UInt32] {
                for host in 1...port { destinations.add(IPAddress(v4: host), output: port, at: time) }
            }
        }
        #expect(destinations.deliveries.count == 8)
        #expect(destinations.deliveries.allSatisfy { $0.port.ifIndex == 8 && $0.time == 3 })
    }

    @Test func otherPortsReuseTheEntriesOfAClosedOne() {
        var destinations = PortDestinations { _ in true }
        destinations.begin(IPAddress(v4: 1))
        let hostsOfPort: [ClosedRange<UInt32>] = [1...2, 11...19, 21...26, 31...35]
        for (port, hosts) in zip(UInt32(0)..., hostsOfPort) {
            for host in hosts { destinations.add(IPAddress(v4: host), output: port, at: 1) }
        }
        let found = destinations.deliveries.map { [$0.port.ifIndex, UInt32(truncatingIfNeeded: $0.address.low)] }
        let expected = [0, 2, 3].flatMap { port in hostsOfPort[port].map { [UInt32(port), $0] } }
        #expect(found.count == expected.count && Set(found) == Set(expected))
    }

    @Test(arguments: 1...UInt64(4)) func summaries(seed: UInt64) {
        let store = histories(seed: seed)[1].store
        func rows(restoringAll: Bool) -> [String] {
            let reducer = SampleReducer(SummaryTable(rowsMax: 1_000, seed: 1), recorded: ListeningTimes(store))
            var consumer = reducer.consumer
            if restoringAll { consumer.columns = nil }
            let snapshot = HistorySnapshot(store, inStoredTime: true)
            let parts = snapshot.parts(of: snapshot.levels(in: start..<start + 300 * second, for: .frames), level: 0)
            _ = snapshot.read(parts, agents: nil, isCancelled: { false }, samples: consumer) { _, _, _ in }
            return reducer.table.rows.enumerated().map { "\(Array(reducer.table.index.key($0))) \($1)" }
        }
        let restored = rows(restoringAll: true)
        #expect(restored.count > 100)
        #expect(rows(restoringAll: false) == restored)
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

    @Test(arguments: [64, 128]) func partsShowThatAHeaderEndsInATunnel(headerBytes: Int) throws {
        let inner = ethernet(0x0800, ipv4(6, tcp(1000, 443)))
        let header = Array(ethernet(0x0800, ipv4(17, udp(5000, 4789, vxlan(5, inner)))).prefix(headerBytes))
        let history = RecordedHistory()
        for number in 1...UInt32(100) {
            let sample = Framed.packetSample(number, header, length: 1000, input: 1)
            let datagram = Datagram(agent: IPAddress(v4: 1), sequence: number, uptime: number, [sample])
            history.ingest(datagram.bytes, at: start + Int64(number) * second)
        }
        history.store.compact()
        history.store.state.withLock { state in
            for layer in DatagramForm.original.layers { state.layers[layer].horizon = start + 1000 * second }
        }
        let request = CountingEvidenceRequest(selection: selection, source: nil, slotLength: Int(60 * second))
        let evidence = try request.respond(history.context).result.evidence()
        let found = Set(evidence.observations.map { $0.observation.packet.isTruncated })
        #expect(found == [headerBytes == 64])
    }

    @Test(arguments: 1...UInt64(2)) func rdma(seed: UInt64) {
        expectSame(seed: seed) { context in
            var samples: [String] = []
            _ = context.readRDMASamples(of: selection) { samples += $0.map { "\($0)" } }
            return samples
        }
    }
}
