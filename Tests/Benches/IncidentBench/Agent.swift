// The sFlow agent of a switch, and the path on which its datagrams are lost or delayed. The layouts are those of sFlow
// version 5.

import SeededRandom

/// A datagram that did not arrive, with the counters of these ports.
struct LostPoll {
    let time: Double
    let ports: [Int]
}

final class Agent {
    private struct Timer {
        enum Content {
            case counters([Int])
            case host
            case frames([Int])
        }

        let content: Content
        let interval: Double
        var next = 0.0
        var sequence: UInt32 = 0
        var lostInARow = 0
    }

    private let node: Int, fabric: Fabric, network: Network
    private let settings: Fabric.Switch
    private var random: SeededGenerator
    private var timers: [Timer] = []
    /// The events during which it does not send, in order.
    private var silences: [FabricEvent]
    /// No datagram is lost around these short interruptions: nothing could tell the sum from a silent switch. Nor are
    /// the first two polls, from which Weir learns the interval.
    private let losslessPeriods: [ClosedRange<Double>]
    private let removals: [FabricEvent]
    private var delayed: [(arrival: Double, bytes: [UInt8])] = []
    private var sequence: UInt32 = 0, started = -1e6, booted = -1e6
    private var writer = XDRWriter()
    private(set) var lostPolls: [LostPoll] = []

    init(_ node: Int, of scenario: Scenario, _ network: Network) {
        self.node = node
        self.network = network
        fabric = scenario.fabric
        settings = fabric.switches[node]
        random = SeededGenerator(seed: scenario.seed ^ (node + 1) << 48)
        silences = scenario.events.filter { $0.kind.isOfSwitch && $0.target == node }.sorted { $0.start < $1.start }
        removals = scenario.events.filter(\.removal.isFinite)
        let margin = 2 * settings.pollingInterval
        let unnoticeable = scenario.collectorEvents.filter {
            $0.kind == .pathOutage || $0.kind == .ingestDown && $0.end - $0.start <= 5
        }
        losslessPeriods =
            silences.filter { $0.kind == .agentRestart }.map { $0.start - margin...$0.end + margin }
            + unnoticeable.map { $0.start - margin...$0.end + margin } + [0...margin]
        func groups(_ ports: [Int], of size: Int) -> [[Int]] {
            stride(from: 0, to: ports.count, by: size).map { Array(ports[$0...].prefix(size)) }
        }
        timers = groups(settings.ports, of: settings.portsPerDatagram).map {
            Timer(content: .counters($0), interval: settings.pollingInterval)
        }
        timers.append(Timer(content: .host, interval: settings.pollingInterval))
        let host =
            fabric.quirks.contains(.routingHosts)
            ? settings.ports.filter { fabric.ports[$0].name.hasPrefix("host") }.prefix(1) : []
        let sampled = settings.ports.filter { fabric.ports[$0].speed == Fabric.uplinkSpeed } + host
        let interval = fabric.samplesTraffic ? 3.0 : 30
        timers += groups(sampled, of: 8).map {
            Timer(content: .frames($0), interval: fabric.ports.count > 1_000 ? 600 : interval)
        }
        start(at: 0)
    }

    private var capturesPackets: Bool { fabric.quirks.contains(.linuxRouters) && node % 2 == 0 }

    private func start(at time: Double) {
        sequence = 0
        for index in timers.indices {
            timers[index].next = time + random.number(0...0.8) * min(timers[index].interval, settings.pollingInterval)
            timers[index].sequence = 0
        }
    }

    /// Passes the datagrams that arrive before a time to `deliver`, in the order of their arrival.
    func run(until end: Double, _ deliver: (_ bytes: [UInt8], _ arrival: Double) -> Void) {
        while true {
            var index = 0
            for other in timers.indices where timers[other].next < timers[index].next { index = other }
            let time = timers[index].next
            while let first = delayed.first, first.arrival < min(time, end) {
                deliver(delayed.removeFirst().bytes, first.arrival)
            }
            if let silence = silences.first, time >= silence.start, end > silence.start {
                guard end > silence.end else { return }
                silences.removeFirst()
                started = silence.end
                if silence.kind == .switchDown { booted = silence.end }
                start(at: silence.end)
                continue
            }
            guard time < end else { return }
            timers[index].next += timers[index].interval
            guard write(&timers[index], at: time) else { continue }
            // Losses come in bursts, of up to two polls of a port.
            let chance = [settings.loss, 4 * settings.loss, 0][timers[index].lostInARow]
            let isLost = random.number(0...1) < chance && !losslessPeriods.contains { $0 ~= time }
            timers[index].lostInARow = isLost ? timers[index].lostInARow + 1 : 0
            if isLost {
                if case .counters(let ports) = timers[index].content {
                    lostPolls.append(LostPoll(time: time, ports: ports))
                }
            } else if settings.delayMax > 0, random.chance(5) {
                let arrival = time + random.number(0...settings.delayMax)
                delayed.insert(
                    (arrival, writer.bytes), at: delayed.firstIndex { $0.arrival > arrival } ?? delayed.count)
            } else {
                deliver(writer.bytes, time)
            }
        }
    }

    /// - Returns: false if there is nothing to send.
    private func write(_ timer: inout Timer, at time: Double) -> Bool {
        var ports = [0]
        if case .counters(let polled) = timer.content {
            ports = polled.filter { port in !removals.contains { $0.port == port && $0.removal <= time } }
        }
        if case .frames(let sampled) = timer.content {
            ports = sampled.filter { network.read($0, at: time).status == .up }
        }
        guard !ports.isEmpty else { return false }
        timer.sequence += 1
        sequence += 1
        writer.reset()
        writer.add(5, 1, 0x0A00_0001 + UInt32(node), 0)
        var sampleCount = ports.count
        if case .frames = timer.content, capturesPackets { sampleCount *= 2 }
        writer.add(sequence, UInt32(truncatingIfNeeded: Int((time - started) * 1_000)), UInt32(sampleCount))
        let cache = settings.cacheInterval
        let readTime = cache > 0 ? max(booted, (time / cache).rounded(.down) * cache) : time
        for port in ports {
            switch timer.content {
            case .counters: writeCounters(of: port, network.read(port, at: readTime), sequence: timer.sequence)
            case .frames:
                let peer = network.read(port, at: time).peer
                writeFrame(
                    at: port, peer: peer, isSent: false,
                    sequence: capturesPackets ? 2 * timer.sequence - 1 : timer.sequence)
                if capturesPackets { writeFrame(at: port, peer: peer, isSent: true, sequence: 2 * timer.sequence) }
            case .host: writeHost(sequence: timer.sequence)
            }
        }
        return true
    }

    // MARK: Samples

    private func writeCounters(of index: Int, _ reading: PortReading, sequence: UInt32) {
        let port = fabric.ports[index]
        let hasOptics = fabric.reportsOpticsAndPFC && port.speed == Fabric.uplinkSpeed
        func total(_ counter: Int) -> UInt64 { UInt64(reading.totals[counter]) }
        func wrapped(_ counter: Int) -> UInt32 { UInt32(truncatingIfNeeded: total(counter)) }
        let sample = writer.begin(2)
        let hasDarkLanes = fabric.quirks.contains(.darkLanes) && !hasOptics
        writer.add(sequence, port.ifIndex, 2 + (hasOptics ? 2 : hasDarkLanes ? 1 : 0) + (port.isLAGMember ? 1 : 0))
        writer.record(1) { record in
            record.add(port.ifIndex, 6)
            record.add(wide: UInt64(port.speed))
            record.add(1, reading.status.rawValue)
            record.add(wide: total(PortReading.received) * Network.frameBytes + total(PortReading.broadcasts) * 64)
            record.add(wrapped(PortReading.received), 0, wrapped(PortReading.broadcasts))
            record.add(0, wrapped(PortReading.errors), 0)
            record.add(wide: total(PortReading.sent) * Network.frameBytes)
            // RFC 2863: ifOutUcastPkts includes the packets that were discarded.
            record.add(wrapped(PortReading.sent) &+ wrapped(PortReading.discards), 0, 0)
            record.add(wrapped(PortReading.discards), 0, 2)
        }
        writer.record(1_005) { $0.add(opaque: port.name.utf8) }
        if let partner = port.lagPartner {
            writer.record(7) { record in
                for system in [node, partner] { record.add(0x0200_0001, UInt32(system) << 16) }
                record.add(Fabric.lagIndex + UInt32(node < fabric.spineCount ? partner : 0))
                record.add(reading.status == .up && !port.isStandby ? 0x053D_053D : 0x0505_0505)
                for _ in 0..<8 { record.add(0) }
            }
        }
        if hasOptics {
            writeOptics(of: port, lanesLit: [reading.status == .up, reading.status == .up && !reading.hasDarkLane])
            writer.record(11) { record in
                record.add(
                    wrapped(PortReading.pausesSent), wrapped(PortReading.pausesReceived),
                    wrapped(PortReading.pausesReceived) &* 100)
                record.add(0, 0)
            }
        }
        // Host sFlow reports the whole module for each leg.
        if hasDarkLanes {
            writeOptics(of: port, lanesLit: [reading.status == .up, reading.status == .up, false, false])
        }
        writer.end(sample)
    }

    private func writeOptics(of port: Fabric.Port, lanesLit: [Bool]) {
        writer.record(10) { record in
            record.add(port.ifIndex, UInt32(lanesLit.count), 3_300, 41_000)
            record.add(UInt32(lanesLit.count))
            for (lane, isLit) in zip(UInt32(1)..., lanesLit) {
                record.add(lane, 40_000, 1_100, 200)
                record.add(2_800, 1_310, isLit ? 700 + 40 * lane : 1)
                record.add(100, 2_800, 1_310)
            }
        }
    }

    private func writeHost(sequence: UInt32) {
        let sample = writer.begin(2)
        writer.add(sequence, 2 << 24 | 1, 1)
        writer.record(2_000) { record in
            record.add(opaque: settings.name.utf8)
            record.add(0, 0, 0, UInt32(node))
            record.add(3, 2)
            record.add(opaque: "6.1".utf8)
        }
        writer.end(sample)
    }

    /// From the outer EtherType to the inner MAC addresses.
    private func tunnelHeaders(from sender: Int) -> [UInt8] {
        let isLeaf = fabric.switches[fabric.ports[sender].node].ports.contains {
            fabric.ports[$0].speed != Fabric.uplinkSpeed
        }
        let ip: [UInt8] = [8, 0, 0x45, 0, 5, 2, 0, 0, 0, 0, isLeaf ? 64 : 63, 17, 0, 0, 10, 255, 0, 1, 10, 255, 0, 2]
        let udpAndVXLAN: [UInt8] = [192, 0, 18, 181, 4, 238, 0, 0, 8, 0, 0, 0, 0, 39, 16, 0]
        return ip + udpAndVXLAN + [6, 0, 0, 0, 0, 2, 6, 0, 0, 0, 0, 1]
    }

    /// A routed packet, or an LLDP frame.
    /// - Parameter peer: nil for a host.
    private func writeFrame(at port: Int, peer: Int?, isSent: Bool, sequence: UInt32) {
        func mac(_ index: Int?) -> [UInt8] {
            guard let own = index.map({ fabric.ports[$0] }) else { return [2, 0, 1, UInt8(node), 0, 0] }
            return [2, 0, 0, UInt8(own.node), 0, own.isLAGMember ? 0 : UInt8(own.ifIndex)]
        }
        let sender = isSent ? port : peer
        let ifIndex = fabric.ports[port].ifIndex
        var frame: [UInt8]
        if let sender, !fabric.samplesTraffic || fabric.ports[port].isStandby {
            let name = Array(fabric.ports[sender].name.utf8)
            let system = Array(fabric.switches[fabric.ports[sender].node].name.utf8)
            let fields: [(type: UInt8, value: [UInt8])] = [
                (1, [4] + mac(sender)), (2, [5] + name), (3, [0, 120]), (5, system), (0, []),
            ]
            frame = [1, 0x80, 0xC2, 0, 0, 0x0E] + mac(sender) + [0x88, 0xCC]
            for field in fields { frame += [field.type << 1, UInt8(field.value.count)] + field.value }
        } else {
            // An address of its own lies beyond each port. The ports exchange packets with their neighbors in the
            // switch.
            let beyond: [UInt8] = [10, 1, 0, UInt8(truncatingIfNeeded: ifIndex)]
            let other: [UInt8] = [10, 1, 0, ((beyond[3] &- 1) ^ 1) &+ 1]
            frame = mac(isSent ? peer : port) + mac(sender)
            if fabric.hasOverlay, let sender, peer != nil, !capturesPackets { frame += tunnelHeaders(from: sender) }
            frame += [8, 0, 0x45, 0, 4, 208, 0, 0, 0, 0, sender == nil ? 63 : 62, 17, 0, 0]
            frame += isSent ? other + beyond : beyond + other
            frame += [15, 160, 19, 136, 4, 188, 0, 0]
        }
        let sample = writer.begin(1)
        let device: UInt32 = 0x3FFF_FFFF
        writer.add(sequence, ifIndex, 1_000, sequence &* 1_000)
        writer.add(0, isSent ? device : ifIndex, isSent ? ifIndex : capturesPackets ? device : 0, 1)
        writer.record(1) { record in
            record.add(1, UInt32(Network.frameBytes), 4)
            record.add(opaque: frame)
        }
        writer.end(sample)
    }
}

/// Unlike the datagram builder of the other tests, it reuses its buffer: a week has a hundred million samples.
private struct XDRWriter {
    private var words: [UInt32] = []

    var bytes: [UInt8] { words.withUnsafeBytes { Array($0) } }

    mutating func reset() { words.removeAll(keepingCapacity: true) }

    @inline(__always)
    mutating func add(_ a: UInt32, _ b: UInt32? = nil, _ c: UInt32? = nil, _ d: UInt32? = nil) {
        words.append(a.bigEndian)
        if let b { words.append(b.bigEndian) }
        if let c { words.append(c.bigEndian) }
        if let d { words.append(d.bigEndian) }
    }

    mutating func add(wide value: UInt64) { add(UInt32(value >> 32), UInt32(truncatingIfNeeded: value)) }

    mutating func add(opaque bytes: some Collection<UInt8>) {
        add(UInt32(bytes.count))
        for (index, byte) in bytes.enumerated() {
            if index % 4 == 0 { add(0) }
            words[words.count - 1] |= (UInt32(byte) << (24 - 8 * (index % 4))).bigEndian
        }
    }

    /// - Returns: the argument for `end`.
    mutating func begin(_ tag: UInt32) -> Int {
        add(tag, 0)
        return words.count
    }

    mutating func end(_ start: Int) { words[start - 1] = UInt32(4 * (words.count - start)).bigEndian }

    mutating func record(_ tag: UInt32, _ body: (inout XDRWriter) -> Void) {
        let start = begin(tag)
        body(&self)
        end(start)
    }
}
