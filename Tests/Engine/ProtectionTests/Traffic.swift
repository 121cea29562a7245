import Bytes
import FloodSampling
import Packets
import Testing

@testable import Protection

func prefix(_ text: String) throws -> AddressPrefix { try #require(AddressPrefix(text)) }

func key(_ target: String, _ kind: String) throws -> AttackKey {
    AttackKey(try prefix(target), try #require(FloodKind(name: kind)))
}

/// Protects 192.0.2.0/24 and 2001:db8::/48 in the mode automatic.
func automatic(_ change: (inout Policy) throws -> Void = { _ in }) throws -> Policy {
    var policy = Policy()
    policy.groups = [.init(name: "site", prefixes: [try prefix("192.0.2.0/24"), try prefix("2001:db8::/48")])]
    policy.mode = .automatic
    policy.hold = 10
    try change(&policy)
    return policy
}

/// Steady traffic without sampling noise, polled five times per second as in the product.
struct Simulation {
    private struct Flow {
        let packets: Double, bytes: UInt32
        let change: (inout FloodSample, Int) -> Void
    }

    let detector: Detector
    var now = 1000.0
    var events: [String] = []
    private var flows: [AttackKey: Flow] = [:]
    private var count = 0

    private static let samplesPerPoll = 16

    init(_ policy: Policy) { detector = Detector(policy) }

    /// - Parameters:
    ///   - key: traffic to a prefix is spread over its addresses.
    ///   - change: called with each sample and its number.
    mutating func set(
        _ key: AttackKey, packets: Double, bytes: UInt32 = 1000,
        change: @escaping (inout FloodSample, Int) -> Void = { _, _ in }
    ) {
        flows[key] = packets > 0 ? Flow(packets: packets, bytes: bytes, change: change) : nil
    }

    mutating func run(seconds: Double, isComplete: Bool = true, hasDatagrams: Bool = true) {
        for _ in 0..<Int((seconds * 5).rounded()) {
            var samples: [FloodSample] = []
            let flows = flows.sorted { $0.key.name < $1.key.name }
            for index in 0..<Simulation.samplesPerPoll {
                count += 1
                for (key, flow) in flows {
                    samples.append(
                        sample(key, flow, at: now + 0.2 * (Double(index) + 0.5) / Double(Simulation.samplesPerPoll)))
                }
            }
            now += 0.2
            for event in detector.observe(samples, at: now, isComplete: isComplete, hasDatagrams: hasDatagrams) {
                switch event {
                case .began(let attack): events.append("began \(attack.key.name)")
                case .grew(let attack): events.append("grew \(attack.key.name)")
                case .actionChanged(let attack):
                    events.append("\(attack.action?.rawValue ?? "nothing") \(attack.key.name)")
                case .ended(let attack): events.append("ended \(attack.key.name)")
                }
            }
        }
    }

    private func sample(_ key: AttackKey, _ flow: Flow, at time: Double) -> FloodSample {
        let first = key.target.address
        let hostBits = min(16, (first.isIPv6 ? 128 : 32) - key.target.length)
        let low = first.low | UInt64(count * 1031 % (1 << hostBits))
        let other = UInt64(0x6440_0000 + count)
        var packet = FloodPacket(
            source: first.isIPv6 ? IPAddress(v6High: 0x3FFF << 48, low: other) : IPAddress(v4: UInt32(other)),
            destination: first.isIPv6 ? IPAddress(v6High: first.high, low: low) : IPAddress(v4: UInt32(low)),
            kind: key.kind,
            bytes: flow.bytes)
        packet.destinationPort = UInt16(truncatingIfNeeded: count)
        var sample = FloodSample(
            packet, packets: flow.packets / 5 / Double(Simulation.samplesPerPoll), time: Int64(time * 1e9),
            agent: IPAddress(v4: 1),
            datagram: UInt32(count))
        flow.change(&sample, count)
        return sample
    }

    var mitigations: [String] { detector.mitigations.map(\.name) }

    func attack(_ key: AttackKey) -> Attack? { detector.attacks.first { $0.key == key } }

    /// What another process finds among the definitions.
    var defined: [String: [RuleMember]] {
        Dictionary(uniqueKeysWithValues: detector.mitigations.map { ($0.name, $0.match ?? []) })
    }
}
