// A network that is built sample by sample, and the report of a shard and a tracker that have seen its datagrams in
// simulated time.

import AgentRecords
import Bytes
import DatagramBuilding
import Definitions
import JSON
import NetworkTopology
import PacketBuilding
import Queries
import SFlow
import ShardEngine

@testable import FabricHealth

let epoch: Int64 = 1_700_000_000 * second

/// Switches are named by strings, and have the ports swp1 to swp6 of 100 Gb/s. Times are seconds since `epoch`.
struct Network {
    enum Status: UInt64 {
        case disabled = 0
        case down = 1
        case up = 3
    }

    /// Totals. A frame has 1,000 bytes.
    struct Counters {
        var received: UInt64 = 0, sent: UInt64 = 0, errors: UInt64 = 0, discards: UInt64 = 0
        var inputDiscards: UInt64 = 0
        var status = Status.up
    }

    private struct Sample {
        let time: Double
        let device: String
        /// The samples of a series are numbered together.
        let series: String
        let build: (_ sequence: UInt32) -> Framed
    }

    private(set) var agents: [String: IPAddress] = [:]
    private var samples: [Sample] = []
    /// Unit: seconds.
    var uptime: (_ device: String, _ time: Double) -> Double = { _, time in 1000 + time }
    /// Whether the tracker reads only the agents that have changed between rare surveys, as in a large fabric.
    var readsOnlyChanges = false
    /// Whether it also compares the counters of one agent after the other.
    var takesTurns = false
    /// Called after each evaluation.
    var observe: (Monitor, _ now: Int64) -> Void = { _, _ in }

    private mutating func add(_ time: Double, _ device: String, series: String, _ build: @escaping (UInt32) -> Framed) {
        if agents[device] == nil { agents[device] = IPAddress(v4: 0x0A09_0001 + UInt32(agents.count)) }
        samples.append(Sample(time: time, device: device, series: "\(device) \(series)", build: build))
    }

    mutating func poll(
        _ time: Double, _ device: String, _ port: UInt32, _ counters: Counters = Counters(), records: [Framed] = [],
        name: String? = nil
    ) {
        let interface = Framed.record(
            "if_counters",
            [
                "ifIndex": UInt64(port), "ifType": 6, "ifSpeed": 100_000_000_000, "ifDirection": 1,
                "ifStatus": counters.status.rawValue,
                "ifInOctets": 1000 * counters.received, "ifInUcastPkts": counters.received,
                "ifInErrors": counters.errors, "ifInDiscards": counters.inputDiscards,
                "ifOutOctets": 1000 * counters.sent, "ifOutUcastPkts": counters.sent,
                "ifOutDiscards": counters.discards,
            ])
        add(time, device, series: "\(port)") {
            .counters(
                $0, DataSource(classNumber: 0, index: port), [interface, .portName(name ?? "swp\(port)")] + records)
        }
    }

    /// - Parameter adapters: the MAC addresses of the ports from swp1 on.
    mutating func describe(
        _ time: Double, _ device: String, adapters: [Int] = [], name: String? = nil, records: [Framed] = []
    ) {
        let records = [Framed.hostDescription(name ?? device), .hostAdapters(adapters.map { [macBits($0)] })] + records
        add(time, device, series: "host") { .counters($0, DataSource(classNumber: 2, index: 1), records) }
    }

    /// - Parameter names: each letter is a switch.
    mutating func switches(_ names: String, at time: Double = 0) {
        for name in names.map(String.init) {
            describe(time, name)
            for port: UInt32 in 1...6 { poll(time, name, port) }
        }
    }

    static let usualTimes = Array(stride(from: 1.0, to: 20, by: 2))

    mutating func receive(
        _ device: String, _ port: UInt32, _ frame: Octets, output: UInt32 = 0, vlan: UInt32? = nil,
        times: [Double] = usualTimes
    ) {
        sample(device, at: port, frame, input: port, output: output, vlan: vlan, times: times)
    }

    mutating func sample(
        _ device: String, at port: UInt32, _ frame: Octets, input: UInt32, output: UInt32, vlan: UInt32? = nil,
        times: [Double] = usualTimes
    ) {
        var records = [
            Framed(1) { header in
                for word in [1, 1018, 4, UInt32(frame.count)] { header.u32(word) }
                header.fixed(frame)
            }
        ]
        if let vlan { records.append(Framed(1001) { record in for word in [vlan, 0, vlan, 0] { record.u32(word) } }) }
        for time in times {
            add(time, device, series: "\(port) flows") { sequence in
                Framed(1) { sample in
                    for word in [sequence, port, 1000, 0, 0, input, output, UInt32(records.count)] { sample.u32(word) }
                    for record in records { sample.framed(record.tag, record.body) }
                }
            }
        }
    }

    /// A routed link with traffic in both directions.
    mutating func cable(
        _ a: (String, UInt32), _ b: (String, UInt32), macs: (Int, Int), vlan: UInt32? = nil,
        times: [Double] = usualTimes
    ) {
        receive(a.0, a.1, routedFrame(macs.1, macs.0), vlan: vlan, times: times)
        receive(b.0, b.1, routedFrame(macs.0, macs.1), vlan: vlan, times: times)
    }

    /// The report at the last sample.
    /// - Parameter interval: seconds between evaluations.
    /// - Parameter restart: when the shard and the tracker are replaced, and only the stored inventory remains.
    func report(topology: Topology = .empty, evaluatingEvery interval: Int64 = 10, restartingAt restart: Int64? = nil)
        -> FabricReport
    {
        var monitor = Monitor(topology)
        var sequences: [String: UInt32] = [:]
        var evaluated = epoch
        var now = epoch
        func next(_ series: String) -> UInt32 {
            sequences[series, default: 0] += 1
            return sequences[series, default: 0]
        }
        for sample in samples.sorted(by: { $0.time < $1.time }) {
            guard let agent = agents[sample.device] else { continue }
            now = epoch + Int64(sample.time * 1e9)
            while evaluated + interval * second < now {
                evaluated += interval * second
                if restart == (evaluated - epoch) / second { monitor = monitor.restarted(at: evaluated) }
                monitor.evaluate(at: evaluated, onlyChanges: readsOnlyChanges, takesTurns: takesTurns)
                observe(monitor, evaluated)
            }
            let milliseconds = UInt32(1000 * uptime(sample.device, sample.time))
            let datagram = Datagram(
                agent: agent, sequence: next(sample.device), uptime: milliseconds, [sample.build(next(sample.series))])
            let bytes = datagram.bytes
            monitor.shard.ingest(bytes.span.bytes, udpSource: agent, arrival: now)
        }
        monitor.evaluate(at: now, onlyChanges: readsOnlyChanges, takesTurns: takesTurns)
        return monitor.tracker.report
    }

    /// The types of evidence for each discovered link.
    var discovered: [String: [String]] {
        Dictionary(uniqueKeysWithValues: report().survey.discovered.map { ($0.name, $0.evidence.map(\.kind.rawValue)) })
    }
}

final class Monitor {
    let shard: Shard
    var tracker = FabricTracker()
    /// Whether new agents wait for their turn, as in a large fabric.
    var readsFramesFirst = false
    /// The agents whose ports the last evaluation has read because they had changed.
    private(set) var changed: [IPAddress] = []
    private(set) var readPortCount = 0
    private let topology: Topology
    private var lastSurvey: Int64 = 0
    private var turn = 0

    init(_ topology: Topology, shard: Shard = Shard()) {
        self.topology = topology
        self.shard = shard
        shard.setTopology(topology)
    }

    /// - Parameter shard: this one's for a failover, which workers outlast.
    func restarted(at now: Int64, with shard: Shard = Shard()) -> Monitor {
        let next = Monitor(topology, shard: shard)
        let inventory = tracker.report.liveness.inventory
        let stored = inventory.switches.keys.reduce(into: [IPAddress: StoredInventory.Switch]()) { stored, agent in
            stored[agent] = inventory.recordToStore(of: agent).flatMap { StoredInventory.Switch(record: $0.record) }
        }
        next.tracker.restore(stored, collector: tracker.collectorRecord, at: now)
        return next
    }

    func devices(allPorts: Bool, at now: Int64) -> [DeviceState] {
        let query = FabricQuery(allPorts: allPorts)
        return query.sorted(query.answer(of: [shard], at: Instant(nanoseconds: now))).devices
    }

    private func addNextTurn(to reading: inout FabricReading, at instant: Instant) {
        turn += 1
        let agent = reading.agents[turn % reading.agents.count].agent
        let far = PortSeriesQuery(ports: tracker.builder.farPorts(of: [agent], in: tracker.report.survey.graph))
        reading.farEnds = far.answer(of: [shard], at: instant).devices
        reading.devices.removeAll { $0.agent == agent }
        reading.devices +=
            DeviceQuery(agents: [agent: []], includesSeries: true).answer(of: [shard], at: instant).devices
    }

    func evaluate(at now: Int64, onlyChanges: Bool, takesTurns: Bool = false) {
        shard.removeExpired(asOf: now)
        let surveys = !takesTurns && (!onlyChanges || now - lastSurvey >= 360 * second)
        let devices = devices(allPorts: surveys, at: now)
        if surveys {
            lastSurvey = now
            tracker.survey(devices, isComplete: true, topology: topology, at: now)
        } else {
            changed = tracker.changedAgents(among: devices)
            let waiting = Set(changed.filter { readsFramesFirst && tracker.canReadFramesFirst(of: $0) })
            let digests = tracker.portDigests(of: devices.filter { changed.contains($0.agent) }, framesFirst: waiting)
            let partial = PortChangesQuery(since: digests).answer(of: [shard], at: Instant(nanoseconds: now))
            let reshaped = changed.filter { digests[$0] == nil }
            let query = DeviceQuery(agents: reshaped.reduce(into: [:]) { $0[$1] = [] }, includesSeries: false)
            var reading = FabricReading(agents: devices)
            reading.portChanges = partial.changes
            reading.devices = partial.devices + query.answer(of: [shard], at: Instant(nanoseconds: now)).devices
            readPortCount = partial.changes.reduce(0) { $0 + $1.count } + reading.devices.flatMap(\.ports).count
            if takesTurns, !devices.isEmpty { addNextTurn(to: &reading, at: Instant(nanoseconds: now)) }
            tracker.apply(reading, topology: topology, at: now)
        }
        tracker.update(devices, at: now)
    }
}

extension Topology {
    /// - Parameter links: by name, such as `a:swp1 b:swp2`.
    init(links: [String: String]) throws {
        let members = links.sorted { $0.key < $1.key }.map { name, ends in
            let parts = ends.split { $0 == " " || $0 == ":" }
            return "\(name):{node1:'\(parts[0])',port1:'\(parts[1])',node2:'\(parts[2])',port2:'\(parts[3])'}"
        }
        try self.init(
            document: RelaxedJSON.parse(Array("{links:{\(members.joined(separator: ","))}}".utf8), sizeMax: 1 << 20))
    }

    init(document: JSONValue) throws {
        var warnings: [DefinitionWarning] = []
        try self.init(json: document, &warnings)
    }
}

// MARK: Frames

private func macBits(_ number: Int) -> UInt64 { 0x0200_0000_0000 + UInt64(number) }

private func mac(_ number: Int) -> Octets { [2, 0] + be32(number) }

/// The default TTL shows that a router has forwarded the packet.
func routedFrame(_ source: Int, _ destination: Int, ttl: UInt8 = 62) -> Octets {
    let ip: Octets = [0x45, 0, 3, 232, 0, 0, 0, 0, ttl, 17, 0, 0, 10, 1, 0, 1, 10, 2, 0, 1]
    return ethernet(0x0800, ip + udp(4000, 5000, length: 980), to: mac(destination), from: mac(source))
}

/// - Parameter group: the last byte of the destination address.
func lldpFrame(_ system: String, _ port: String, group: UInt8 = 0x0E) -> Octets {
    let fields: [(type: Int, value: Octets)] = [
        (1, [4] + mac(999)), (2, [5] + port.utf8), (3, [0, 120]), (5, Array(system.utf8)), (0, []),
    ]
    return ethernet(
        0x88CC, fields.flatMap { be16($0.type << 9 | $0.value.count) + $0.value }, to: [1, 0x80, 0xC2, 0, 0, group],
        from: mac(998))
}

func lacpFrame(actor: (system: Int, port: Int), partner: (system: Int, port: Int)) -> Octets {
    func information(_ type: UInt8, _ end: (system: Int, port: Int)) -> Octets {
        let parts: [Octets] = [[type, 20, 0, 1], mac(end.system), [0, 1, 0, 1], be16(end.port), [0x3D, 0, 0, 0]]
        return parts.flatMap(\.self)
    }
    return ethernet(
        0x8809, [1, 1] + information(1, actor) + information(2, partner), to: [1, 0x80, 0xC2, 0, 0, 2], from: mac(998))
}

func lagRecord(actor: Int, partner: Int, aggregate: UInt32, state: UInt8 = 0x3D) -> Framed {
    Framed(7) { record in
        record.mac(macBits(actor))
        record.mac(macBits(partner))
        record.u32(aggregate)
        record.fixed([state, state, state, state] + zeros(32))
    }
}
