// Seeded random scenarios: a network, a policy, legitimate traffic and attacks.

import Bytes
import Foundation
import Packets
import Protection
import SeededRandom

struct Stream {
    enum Role { case attack, legitimate, untouchable }

    let role: Role
    var kind: FloodKind
    let targets: AddressPrefix
    var packetsPerSecond: Double
    /// Empty for random ones.
    var sources: [IPAddress] = []
    /// All packets have this destination port until the time.
    var port: (number: UInt16, until: Double)?
    /// When it flows; nil for always.
    var times: [Range<Double>]?
    var encapsulation: Encapsulation?

    /// Whether a router behind the border removes the outer header and forwards the inner packet.
    var isDecapsulated: Bool { encapsulation?.source != nil }

    func isActive(at time: Double) -> Bool { times?.contains { $0.contains(time) } ?? true }

    static func bytes(of kind: FloodKind) -> UInt32 {
        switch kind {
        case .amplification(let port): port == 123 ? 486 : 1400
        case .udp: 800
        case .pshAck: 300
        case .fragment, .other, .tcp, .quic, .total: 1400
        case .syn, .synAck, .ack, .rst, .icmp: 64
        }
    }

    func packet(at time: Double, _ random: inout SeededGenerator) -> Packet {
        let isIPv6 = targets.address.isIPv6
        let bits = random.next()
        let hostBits = min(24, (isIPv6 ? 128 : 32) - targets.length)
        let low = targets.address.low | bits & (1 << UInt64(hostBits) - 1)
        let spoofed = random.next() >> 42
        var packet = Packet(
            source: sources.randomElement(using: &random)
                ?? (isIPv6
                    ? IPAddress(v6High: 0x3FFF << 48, low: spoofed) : IPAddress(v4: 0x6440_0000 | UInt32(spoofed))),
            destination: isIPv6 ? IPAddress(v6High: targets.address.high, low: low) : IPAddress(v4: UInt32(low)),
            protocolNumber: 6,
            sourcePort: 48_000 + UInt16(bits >> 24 & 0x3FFF), destinationPort: UInt16(bits >> 48),
            bytes: Stream.bytes(of: kind))
        if let port, time < port.until { packet.destinationPort = port.number }
        switch kind {
        case .amplification(let port): (packet.protocolNumber, packet.sourcePort) = (17, port)
        case .quic: (packet.protocolNumber, packet.sourcePort) = (17, 443)
        case .udp: packet.protocolNumber = 17
        case .fragment: (packet.protocolNumber, packet.isFragment) = (17, true)
        case .icmp: packet.protocolNumber = isIPv6 ? 58 : 1
        case .other(let number): packet.protocolNumber = number
        case .syn: packet.flags = 0x02
        case .synAck: packet.flags = 0x12
        case .rst: packet.flags = 0x04
        case .pshAck: packet.flags = 0x18
        case .ack, .tcp, .total: packet.flags = 0x10
        }
        return encapsulation?.wrap(packet) ?? packet
    }
}

struct Scenario {
    enum Direction: CaseIterable { case ingress, egress, both }
    /// Where ingress samples are taken. Egress samples are always taken after the filter.
    enum Tap: CaseIterable { case beforeFilter, markedAsDiscarded, afterFilter }
    enum Shape: CaseIterable { case none, host, multiVector, carpet, wideCarpet, pulses, widening, fewSources }
    enum Topology: CaseIterable { case complete, otherAgentsOnly, none }

    let samplingRate: UInt32
    let routers: Int, ports: Int
    let direction: Direction, tap: Tap, topology: Topology, shape: Shape
    /// Whether a further router behind the border samples the same packets.
    let hasCore: Bool
    /// How long agents hold samples back, and the largest delay in the network. Unit: seconds.
    let holdTime: Double, delay: Double
    /// The share of their samples that agents export.
    let exportShare: Double
    /// Of the same kind as the attack, as a share of the threshold.
    let background: Double
    let scrubber: Scrubber?
    private(set) var policy = Policy()
    private(set) var streams: [Stream] = []
    /// Whether routers install FlowSpec rules.
    private(set) var appliesRules = true
    private(set) var pause: Range<Double>?, restart: Double?
    /// From the first to the last packet of the attack.
    private(set) var attackTime = 0.0..<0.0
    /// The time that the sampling rate needs to show the start, and the end. Unit: seconds.
    private(set) var timeToSee = 0.0, timeToSeeEnd = 0.0

    /// Whether a working filter hides the attack from all samples.
    var hidesAttack: Bool { scrubber?.tunnelCase != .scrubbed && (direction == .egress || tap == .afterFilter) }
    var duration: Double { shape == .none ? 120 : attackTime.upperBound + 2 * policy.hold + 50 + timeToSeeEnd }

    /// An attack that changes its port must be seen anew, which a paused collector cannot.
    func timeToSee(changeAt time: Double) -> Range<Double> {
        let end = time + timeToSee
        guard let pause, pause.overlaps(time..<end) else { return time..<end }
        return time..<max(end, pause.upperBound + timeToSee)
    }

    private static let kinds: [FloodKind] = [
        .amplification(port: 53), .amplification(port: 123), .amplification(port: 11211), .udp, .syn, .synAck, .ack,
        .rst, .pshAck, .icmp,
        .fragment, .other(47),
    ]

    init(_ tunnelCase: TunnelCase?, _ random: inout SeededGenerator) {
        func pick<Value>(_ values: [Value]) -> Value { values[Int.random(in: values.indices, using: &random)] }
        samplingRate = pick([100, 512, 1000, 1000, 2048, 4096, 8192, 16_384, 32_768, 65_536])
        (routers, ports) = (pick([1, 1, 2, 3, 4, 8]), pick([1, 2, 4, 8]))
        (direction, tap, topology) = (pick(Direction.allCases), pick(Tap.allCases), pick(Topology.allCases))
        let shapes: [Shape] =
            switch tunnelCase {
            case nil: Shape.allCases + [.none]
            case .scrubbed?: [.none, .host, .multiVector, .carpet, .fewSources]
            case .forged?: [.host, .fewSources]
            }
        (shape, hasCore) = (pick(shapes), pick([false, true]))
        (holdTime, delay, exportShare) = (pick([0, 0.25, 1]), pick([0, 0, 0.3, 3]), pick([1, 1, 1, 1, 0.25]))
        background = pick(tunnelCase == nil ? [0, 0.05, 0.3, 0.5, 0.7, 0.7] : [0, 0.05, 0.3])
        let isIPv6 = pick([false, false, true])
        scrubber = tunnelCase.map { Scrubber($0, isInnerIPv6: isIPv6, &random) }
        func prefix(_ ipv4: String, _ ipv6: String) -> AddressPrefix {
            AddressPrefix(isIPv6 ? ipv6 : ipv4) ?? AddressPrefix(host: IPAddress(v4: 0))
        }
        let isWide = shape == .wideCarpet && !isIPv6
        let victim = prefix("198.18.0.7", "2001:db8::7")
        let site =
            isWide
            ? prefix("198.18.0.0/20", "")
            : pick([prefix("198.18.0.0/24", "2001:db8::/48"), prefix("198.18.0.0/25", "2001:db8::/64")])
        (policy.groups, policy.mode, policy.hold) = (
            [.init(name: "site", prefixes: [site])], .automatic, pick([20, 60])
        )
        let possible = tunnelCase == .forged ? [.other(47)] : Scenario.kinds
        let kinds = Array(possible.shuffled(using: &random).prefix(shape == .multiVector ? 3 : 1))
        let isCarpet = shape == .carpet || shape == .wideCarpet || shape == .none && pick([false, true])
        // Attacks are spread over the lower part of the site, and bystanders live above it.
        let targets = isWide ? site : isCarpet ? prefix("198.18.0.0/26", "2001:db8::/112") : victim
        let factor = isWide ? policy.prefixFactor * policy.widePrefixFactor : isCarpet ? policy.prefixFactor : 1
        let size = 2.1 * pow(50, Double.random(in: 0...1, using: &random))
        for kind in kinds { add(kind, to: targets, factor: factor, size: size) }
        schedule(&random)
        if let scrubber {
            add(scrubber, victim: victim, site: site)
            return
        }

        // No operator approves here, so the site states that it has no tunnels that such an attack could be.
        if shape == .fewSources, kinds.contains(.other(47)) { policy.learnsTunnels = false }
        let threshold = packetThreshold(of: kinds[0])
        func addBystander(_ target: AddressPrefix, sources: [IPAddress] = []) {
            streams.append(
                Stream(
                    role: .untouchable, kind: kinds[0], targets: target, packetsPerSecond: 1.5 * threshold,
                    sources: sources))
        }
        let bystander = isWide ? 0 : pick([0, 0, 1, 2, 3, 4])
        let nested = prefix("198.18.0.96/27", "2001:db8::1:0/112")
        let neighbor = prefix("198.18.0.100", "2001:db8::1:100")
        switch bystander {
        case 1:
            policy.partners = (0..<20).map { prefix("203.0.113.\(200 + $0)", "2001:db8:ffff::\($0)") }
            addBystander(victim, sources: [policy.partners[3].address])
        case 2: policy.exceptions = [neighbor]
        case 3, 4:
            var group = Policy.Group(name: "nested", prefixes: [nested])
            if bystander == 3 {
                group.mode = .watch
            } else {
                group.thresholds[kinds[0].name] = Thresholds(packets: 10 * threshold)
            }
            policy.groups.append(group)
        default:
            // Escalation is useful only where samples show what the filter does.
            guard hidesAttack || tap == .markedAsDiscarded, pick([false, true]) else { break }
            policy.actions = [.discard, .blackhole]
            (policy.blackhole.nextHop, policy.blackhole.nextHop6) = (IPAddress("198.51.100.66"), IPAddress("100::1"))
            appliesRules = shape != .host || hidesAttack || pick([false, true])
        }
        if bystander > 1 { addBystander(neighbor) }
    }

    /// The tunnel's ordinary traffic is above the threshold of its protocol.
    private mutating func add(_ scrubber: Scrubber, victim: AddressPrefix, site: AddressPrefix) {
        let ntp = FloodKind.amplification(port: 123)
        let outer = FloodKind.other(scrubber.encapsulation.protocolNumber)
        scrubber.configure(&policy)
        limitThreshold(of: outer, factor: 1)
        for index in streams.indices {
            streams[index].encapsulation = scrubber.encapsulation
            guard scrubber.tunnelCase == .forged else { continue }
            streams[index].kind = ntp
            streams[index].encapsulation?.source = nil
        }
        var ordinary = Stream(
            role: .untouchable, kind: .tcp, targets: site, packetsPerSecond: 1.5 * packetThreshold(of: outer))
        ordinary.encapsulation = scrubber.encapsulation
        streams.append(ordinary)
        guard scrubber.tunnelCase == .forged else { return }
        streams.append(Stream(role: .untouchable, kind: ntp, targets: victim, packetsPerSecond: 100))
    }

    /// Default thresholds, lowered where they would take too many samples to simulate.
    private mutating func limitThreshold(of kind: FloodKind, factor: Double) {
        let perSample = Double(samplingRate) / exportShare
        if packetThreshold(of: kind) * factor > 60 * perSample {
            policy.thresholds[kind.name] = Thresholds(packets: 60 * perSample / factor)
        }
    }

    private mutating func add(_ kind: FloodKind, to targets: AddressPrefix, factor: Double, size: Double) {
        let perSample = Double(samplingRate) / exportShare
        limitThreshold(of: kind, factor: factor)
        let threshold = packetThreshold(of: kind) * factor
        let size = max(2.1, min(size, 600 * perSample / threshold))
        streams.append(
            Stream(role: .legitimate, kind: kind, targets: targets, packetsPerSecond: background * threshold))
        guard shape != .none else { return }
        // Without a topology, the rates of different routers cannot be added: the threshold applies to each.
        let visible = topology == .complete ? 1 : Double(routers)
        streams.append(
            Stream(role: .attack, kind: kind, targets: targets, packetsPerSecond: size * threshold * visible))
        // Three times the samples that a likelihood ratio of e^11 takes on average, plus one datagram and the time that
        // samples are under way. The samples of a rate-limited agent have unequal weights, which makes them worth fewer
        // equal ones.
        let seconds = perSample / threshold
        let needed = (2 - exportShare) * 11 / (log(size) - 1 + 1 / size)
        timeToSee = max(timeToSee, (3 * needed + 8) * seconds / size + 2 / (size - 1) + holdTime + delay + 0.4)
        // The same for telling the background from half the attack, or from twice the threshold if that is less.
        let level = min(2, (size + background) / 2)
        let divergence = level - background + (background > 0 ? background * log(background / level) : 0)
        timeToSeeEnd = max(timeToSeeEnd, 3 * 11 / divergence * seconds)
    }

    private func packetThreshold(of kind: FloodKind) -> Double {
        let thresholds = policy.thresholds[kind.name] ?? Policy.defaultThresholds(of: kind)
        return min(thresholds.packets ?? .infinity, (thresholds.bits ?? .infinity) / 8 / Double(Stream.bytes(of: kind)))
    }

    private mutating func schedule(_ random: inout SeededGenerator) {
        let start = Double.random(in: 10...30, using: &random) + (scrubber?.leadTime ?? 0)
        let length = 2 * timeToSee + Double.random(in: 25...45, using: &random)
        var times = [start..<start + length]
        if shape == .pulses {
            let pulse = timeToSee + 6
            let period = pulse + Double.random(in: 3...12, using: &random)
            times = (0..<4).map { start + Double($0) * period..<start + Double($0) * period + pulse }
        }
        if shape != .none { attackTime = start..<times[times.count - 1].upperBound }
        for index in streams.indices where streams[index].role == .attack {
            streams[index].times = times
            if shape == .widening { streams[index].port = (27_000, start + length / 2) }
            guard shape == .fewSources else { continue }
            let isIPv6 = streams[index].targets.address.isIPv6
            streams[index].sources = (1...3).compactMap { IPAddress(isIPv6 ? "3fff:1::\($0)" : "203.0.113.\($0)") }
        }
        let horizon = shape == .none ? 100 : attackTime.upperBound + 10
        if random.chance(3) {
            let begin = Double.random(in: 5...horizon, using: &random)
            pause = begin..<begin + 4
        }
        if random.chance(4) { restart = Double.random(in: 5...horizon, using: &random) }
    }
}
