// Scans of parts evaluate one address of each range. They must have the results of the general path, which evaluates
// every sample.

import Bytes
import DatagramBuilding
import FlowLanguage
import Labels
import NetworkTopology
import PacketBuilding
import QueryScope
import SeededRandom
import Synchronization
import Testing
import Workloads

@testable import History

extension IPAddress {
    fileprivate var bitCount: Int { isIPv6 ? 128 : 32 }
    fileprivate var number: UInt128 { UInt128(high) << 64 | UInt128(low) }

    fileprivate var octets: Octets {
        (0..<bitCount / 8).reversed().map { (index: Int) -> UInt8 in UInt8(truncatingIfNeeded: number >> (8 * index)) }
    }

    /// Another address of the same family. It wraps around.
    fileprivate func replaced(by number: UInt128) -> IPAddress {
        guard isIPv6 else { return IPAddress(v4: UInt32(truncatingIfNeeded: number)) }
        return IPAddress(v6High: UInt64(number >> 64), low: UInt64(truncatingIfNeeded: number))
    }
}

/// Has networks of three lengths, and counts the look-ups of the interpreter.
private final class CountingDatabase: RangedAddressDatabase {
    let lookupCount = Atomic<Int>(0)
    var loaded: DefinitionInputs { .databases }

    static let recordCount = 7

    func autonomousSystemRange(around address: IPAddress) -> UniformRange {
        let lengths: [Int] = address.isIPv6 ? [32, 113, 127] : [13, 22, 29]
        let length: Int = lengths[Int(address.octets[0]) % lengths.count]
        let network: UInt128 = address.number >> (address.bitCount - length)
        return UniformRange(length: length, record: Int(network % UInt128(Self.recordCount)))
    }

    func countryRange(around address: IPAddress) -> UniformRange { UniformRange(length: 18) }

    func autonomousSystem(of address: IPAddress) -> (number: UInt32, description: String)? {
        lookupCount.add(1, ordering: .relaxed)
        guard let record = autonomousSystemRange(around: address).record, record > 0 else { return nil }
        return (UInt32(record), "AS \(record)")
    }

    func country(of address: IPAddress) -> (code: String, name: String)? {
        let network: UInt128 = address.number >> (address.bitCount - 18)
        return network % 5 == 0 ? nil : ("C\(network % 5)", "Country")
    }
}

private struct RandomNetwork {
    let history: RecordedHistory
    let database = CountingDatabase()
    private var random: SeededGenerator
    /// All that any table or filter has.
    private var prefixes: [AddressPrefix] = []
    private var environment = FlowEnvironment(seed: 1)
    private var labels = LabelTable(), facts = PastFacts(), workloads = WorkloadTable()
    private var traits = TrafficTraits()
    private var datagramCount: UInt32 = 0

    private static let seconds: Int64 = 240
    private static let samplesPerDatagram = 20

    init(seed: UInt64, bytesMax: Int = 64 << 20) throws {
        history = RecordedHistory(bytesMax: bytesMax)
        random = SeededGenerator(seed: seed)
        environment.addresses = database
        for name in ["site", "zone"] { environment.groups[name] = try AddressGroups(members()) }
        environment.maps["role"] = ValueMap(members().map { ($0.label, $0.prefixes) }, seed: 1)
        addLabels()
        addDatedLabels()
        addWorkloads()
        for _ in 0..<8 { traits.switchEndpoints[host()] = random.chance(2) ? Dated(true) : changing(true, false) }
    }

    // MARK: Addresses

    private mutating func anyAddress() -> IPAddress {
        let bits = UInt128(random.next()) << 64 | UInt128(random.next())
        let family: IPAddress = random.chance(3) ? IPAddress(v6High: 0, low: 0) : IPAddress(v4: 0)
        return family.replaced(by: random.chance(20) ? random.pick([0, .max, 0xFFFF_0A00_0001]) : bits)
    }

    /// Mostly in a prefix, at one of its ends, or just outside.
    private mutating func address() -> IPAddress {
        guard !prefixes.isEmpty, !random.chance(6) else { return anyAddress() }
        let prefix: AddressPrefix = random.pick(prefixes)
        let first: UInt128 = prefix.address.number
        let hostMask: UInt128 = (1 << (prefix.address.bitCount - prefix.length)) &- 1
        let bits = UInt128(random.next()) << 64 | UInt128(random.next())
        let ends: [UInt128] = [first, first &- 1, first | hostMask, (first | hostMask) &+ 1]
        let others: [UInt128] = [first | (bits & hostMask), first ^ (bits & 0x1FF), first ^ (bits & 0x1_FFFF)]
        return prefix.address.replaced(by: random.pick(ends + others))
    }

    private mutating func prefix(hostBits: Int? = nil) -> AddressPrefix {
        let address: IPAddress = address()
        let choices: [Int] = [0, 1, 3, 4, 5, 8, 9, 12, 15, 16, 17, 24] + (address.isIPv6 ? [63, 64, 65, 96] : [])
        let bits: Int = hostBits ?? random.pick(choices)
        guard let prefix = AddressPrefix(address, length: address.bitCount - bits) else {
            fatalError("too many host bits")
        }
        prefixes.append(prefix)
        return prefix
    }

    private mutating func host() -> IPAddress { prefix(hostBits: 0).address }
    private mutating func list(_ count: Int) -> [String] { (0..<count).map { _ in prefix().description } }
    private mutating func name() -> String { random.pick(["a", "b", "c", "d"]) }
    private mutating func time() -> Int64 { start + Int64.random(in: 1..<Self.seconds, using: &random) * second }

    private mutating func changing<Value>(_ first: Value, _ last: Value) -> Dated<Value> {
        var timeline = Dated(first)
        timeline.set(last, from: time())
        return timeline
    }

    // MARK: Tables

    /// Some prefixes have two labels.
    private mutating func members() -> [(label: String, prefixes: [String])] {
        let shared: [String] = list(2)
        return [("a", list(5) + shared), ("b", list(5) + shared), ("c", list(5))]
    }

    private mutating func addLabels() {
        var byPrefix: [AddressPrefix: LabelSet] = [:]
        for _ in 0..<12 { byPrefix[prefix()] = random.chance(4) ? ["other": "x"] : ["pod": name(), "rack": name()] }
        labels.prefixes = PrefixLabels(byPrefix)
        for number in 1...4 {
            let port = LabelTable.AccessPort(agent: host(), ifIndex: 1)
            labels.devices[port.agent] = DeviceLabels(
                name: "leaf", labels: ["pod": "p\(number)", "rack": "r\(number)"])
            labels.hosts[host()] = port
            guard let vlan = NetworkSegment(.vlan, number) else { continue }
            labels.segments[vlan] = ["pod": "v\(number)", "rack": "v\(number)"]
            labels.hostVLANs[host()] = vlan
            let unlabeled = LabelTable.AccessPort(agent: IPAddress(v4: 1), ifIndex: 1)
            let sharing: [VLANHost] = [port, unlabeled].map { VLANHost(mac: MACAddress(1), vlan: vlan, port: $0) }
            labels.sharedAddresses[host()] = sharing
            facts.sharedAddresses[host()] = sharing
        }
    }

    /// Only `rack` has a past.
    private mutating func addDatedLabels() {
        var devices: [IPAddress: PortTimelines<String?>] = [:]
        var byPrefix: [AddressPrefix: Dated<String?>] = [:]
        for _ in 0..<4 {
            let port = LabelTable.AccessPort(agent: host(), ifIndex: 1)
            devices[port.agent] = PortTimelines(device: changing("e" as String?, "f"))
            facts.accessPorts[host()] = changing(port as LabelTable.AccessPort?, nil)
        }
        for _ in 0..<10 { byPrefix[prefix()] = changing(name() as String?, random.chance(3) ? nil : name()) }
        facts.labels["rack"] = DatedLabel(devices: devices, prefixes: random.chance(4) ? nil : byPrefix)
    }

    private mutating func addWorkloads() {
        for number in 0..<8 {
            let from: Int64 = random.chance(2) ? 0 : time()
            let end: Int64? = random.chance(2) ? nil : max(from, time()) + second
            let addresses: [AddressPrefix] = [prefix(), prefix(hostBits: 0)]
            let node: String = "node\(number)"
            workloads.insert(Workload(name: "job\(number)", start: from, end: end, addresses: addresses, hosts: [node]))
            workloads.insert(Workload(name: node, source: .adapter, start: 0, addresses: [prefix(hostBits: 0)]))
        }
    }

    // MARK: Samples

    private mutating func frame(from source: IPAddress, _ number: UInt8, _ body: Octets) -> Octets {
        var destination: IPAddress = address()
        while destination.isIPv6 != source.isIPv6 { destination = address() }
        var packet: Octets = source.isIPv6 ? ipv6(number, body) : ipv4(number, body)
        packet.replaceSubrange(source.isIPv6 ? 8..<40 : 12..<20, with: source.octets + destination.octets)
        return ethernet(source.isIPv6 ? 0x86DD : 0x0800, packet)
    }

    private mutating func anyFrame() -> Octets {
        guard !random.chance(20) else { return ethernet(0x0806, arp(1)) }
        let inner: Octets = frame(from: address(), 17, udp(1_000, 2))
        guard random.chance(3) else { return inner }
        let endpoints: [IPAddress] = traits.switchEndpoints.keys.sorted()
        let source: IPAddress = random.chance(2) ? random.pick(endpoints) : address()
        return frame(from: source, 17, udp(49_152, 4789, vxlan(7, inner)))
    }

    /// Makes a part of these frames.
    private mutating func record(_ frames: [Octets], interval: Int64) {
        for first in stride(from: 0, to: frames.count, by: Self.samplesPerDatagram) {
            datagramCount += 1
            var samples: [Framed] = []
            for frame in frames[first...].prefix(Self.samplesPerDatagram) {
                let sequence = datagramCount * UInt32(Self.samplesPerDatagram) + UInt32(samples.count)
                samples.append(.packetSample(sequence, frame, length: .random(in: 200..<1_500, using: &random)))
            }
            let datagram = Datagram(sequence: datagramCount, uptime: 1_000 * datagramCount, samples)
            history.ingest(datagram.bytes, at: start + Int64(datagramCount) * interval)
        }
        history.store.compact()
    }

    /// The first part is too small for ranges, and the last one repeats its headers.
    mutating func recordTraffic() {
        for count in [200, 2_400, 1_200] { record((0..<count).map { _ in anyFrame() }, interval: second) }
        let frequent: [Octets] = (0..<200).map { _ in anyFrame() }
        record((0..<1_000).map { _ in random.pick(frequent) }, interval: second)
    }

    /// More prefixes than have codes, each of them twice in its part.
    mutating func recordFlood() {
        for part in 0..<UInt32(4) {
            let sources: [IPAddress] = (0..<UInt32(20_000)).map { (index: UInt32) -> IPAddress in
                let network: UInt32 = (9_000 * part + index / 2) &* 40_503
                return IPAddress(v4: network << 16 | UInt32.random(in: 0...0xFFFF, using: &random))
            }
            let template: Octets = ipv4(17, udp(1_000, 2))
            record(
                sources.map { ethernet(0x0800, template[..<12] + $0.octets + template[16...]) }, interval: second / 100)
        }
    }

    // MARK: Queries

    /// Call it before the traffic is recorded, so that the traffic has the ends of these prefixes.
    mutating func filters() -> [String] {
        func some() -> String { list(6).joined(separator: ",") }
        return [
            "ipsource=\(some())", "ip6destination!=\(some())", "ipsource.1=\(some()),null", "ip6source=null",
            "or:ipsource.inner:ip6source.inner:macsource=\(some())", "ipsource=0.0.0.0/0", "ip6source=::/1",
            "sourceaddress=\(some())|sourceaddress=\(some())",
            "hostsourceaddress=\(some())&hostsourceaddress!=\(some())",
            "guestdestinationaddress=\(some())", "hostsourceaddress~.*1|hostsourceaddress=\(some())",
            "mask:hostsourceaddress:1=0.0.0.0/1", "group:sourceaddress:site=b", "map:sourceaddress:role=b",
            "asn:hostsourceaddress=3,4", "label:sourceaddress:rack=a,e", "ipsource~.*7",
        ]
    }

    mutating func keys() -> [String] {
        let functions: [String] = [
            "asn:@", "asn:@:both", "country:@", "group:@:site", "group:@:site:zone:missing", "map:@:role",
            "label:@:pod",
            "label:@:rack", "workload:@",
        ]
        let subjects: [String] = ["sourceaddress", "hostsourceaddress", "[or:ipdestination.1:ip6destination.1]"]
        let masks: [String] = [0, 9, 16, 17, 24, 31, 32, 33, 64, 112, 121, 128].map { "mask:sourceaddress:\($0)" }
        let combinations: [String] = [
            "sourceworkload", "hostsourceaddress", "or:[asn:ipsource]:ipsource",
            "concat:-:[asn:ipsource]:[country:ipsource]", "concat:-:[mask:ipsource:20]:[mask:ipsource:26]",
            "concat:-:[asn:ipsource]:[group:ipdestination:site]", "group:[hostaddress:ipsource]:site",
            "if:ipsource:64.0.0.0/2:[asn:ipsource]:[country:ipdestination]",
        ]
        return subjects.flatMap { subject in functions.map { $0.replacing("@", with: subject) } } + masks + combinations
    }

    /// The total of each key.
    func totals(_ query: HistoryFlowsQuery) throws -> [String: Double] {
        var query = query
        query.definition.traits = traits
        let context = ScanContext(
            store: history.store, environment: environment, topology: .empty, routes: nil, workloads: workloads,
            labels: labels
        ) { false }
        let selection = Selection(agents: .all, times: [Intervals(query.interval)], facts: facts)
        let table = try FlowScan.totals(of: [FlowQueryRun(query).scan], selection, context)[0].cells
        let cells = table.exported(table.nonemptyCells)
        return (0..<cells.index.count).reduce(into: [:]) { totals, cell in
            totals["\(cells.index.key(cell))"] = cells.tallies.value(cell)
        }
    }

    func expectSameResults(key: String, filter: String? = nil) throws {
        var query = HistoryFlowsQuery(keys: key)
        query.definition.filter = filter
        let expected: [String: Double] = try totals(query.readingOriginals)
        let isEqual: Bool = try totals(query) == expected
        #expect(isEqual && !expected.isEmpty, "\(key) \(filter ?? ""): \(expected.count) flows")
    }
}

@Suite struct AddressRangeScans {
    @Test(arguments: 0..<UInt64(4))
    func resultsAreThoseOfEachAddress(seed: UInt64) throws {
        var network = try RandomNetwork(seed: seed)
        let (keys, filters) = (network.keys(), network.filters())
        network.recordTraffic()
        for key in keys { try network.expectSameResults(key: key) }
        for filter in filters { try network.expectSameResults(key: "frames", filter: filter) }
    }

    /// With the smaller history, the scan renumbers its codes before they run out.
    @Test(arguments: [32 << 20, 1 << 30])
    func morePrefixesThanCodes(bytesMax: Int) throws {
        var network = try RandomNetwork(seed: 1, bytesMax: bytesMax)
        network.recordFlood()
        for key in ["asn:ipsource", "mask:ipsource:9", "asn:[hostaddress:ipsource]"] {
            try network.expectSameResults(key: key)
        }
        try network.expectSameResults(
            key: "mask:ipsource:20", filter: "country:ipsource=C1&asn:ipsource=2&ipsource=128.0.0.0/3")
    }

    @Test func theInterpreterRunsOncePerRecord() throws {
        var network = try RandomNetwork(seed: 1, bytesMax: 1 << 30)
        network.recordFlood()
        #expect(try network.totals(HistoryFlowsQuery(keys: "asn:ipsource")).count == CountingDatabase.recordCount - 1)
        let lookupCount: Int = network.database.lookupCount.load(ordering: .relaxed)
        #expect(lookupCount == CountingDatabase.recordCount)
    }
}
