// The samples from which a path is built. An agent that captures packets at each interface reports only the input port
// of a received packet and only the output port of a sent one; these halves are joined here.

internal import AgentRecords
package import Bytes
internal import Packets

/// The samples with the same agent, ports, direction and TTL.
package struct PathSamples: Sendable {
    package let agent: IPAddress
    /// 0 if unknown.
    private(set) var input: UInt32, output: UInt32
    private(set) var isIngress: Bool
    private(set) var ttl: Int?
    package private(set) var bitsPerSecond: Double
    let samples: Int
    /// The TTL of the outer header, if `ttl` is that of an encapsulated packet.
    package var tunnelTTL: Int?
    /// Whether the switch has sent the packets to several ports.
    package var isFlooded = false

    package init(
        agent: IPAddress, input: UInt32, output: UInt32, isIngress: Bool, ttl: Int?, bitsPerSecond: Double, samples: Int
    ) {
        self.agent = agent
        self.input = input
        self.output = output
        self.isIngress = isIngress
        self.ttl = ttl
        self.bitsPerSecond = bitsPerSecond
        self.samples = samples
    }

    /// Number of routers that the packets have passed, assuming one of the usual initial TTLs.
    var routers: Int? { Self.routers(before: ttl) }

    private static func routers(before ttl: Int?) -> Int? {
        ttl.flatMap { UInt8(exactly: $0) }.map(InitialTTL.routersPassed)
    }

    /// Gives all samples the TTL that they would have if the routers of tunnels decremented the inner one.
    static func flatteningTunnels(_ all: [PathSamples]) -> [PathSamples] {
        let native = all.filter { $0.tunnelTTL == nil }
        let tunneled = all.filter { $0.tunnelTTL != nil }
        guard !tunneled.isEmpty else { return all }
        // The traffic of a hypervisor has both kinds of packets all along its path.
        let nativeInputs = Set(native.filter(\.isIngress).map { SwitchPort($0.agent, $0.input) })
        let areFromHosts =
            native.isEmpty
            || tunneled.contains { $0.isIngress && nativeInputs.contains(SwitchPort($0.agent, $0.input)) }
        // A leaf that bridges into a tunnel is a hop, although it decrements no TTL.
        let bridged = Set(native.map(\.routers))
        func hops(inTunnel one: PathSamples) -> Int {
            routers(before: one.tunnelTTL).map { $0 + (bridged.contains(one.routers) ? 1 : 0) } ?? 0
        }
        let lengths = Dictionary(tunneled.map { ($0.routers ?? 0, hops(inTunnel: $0)) }, uniquingKeysWith: max)
        return all.map { one in
            let earlier = lengths.reduce(0) { $0 + ($1.key < one.routers ?? 0 ? $1.value : 0) }
            var flat = one
            flat.ttl = areFromHosts ? one.tunnelTTL ?? one.ttl : one.ttl.map { $0 - earlier - hops(inTunnel: one) }
            return flat
        }
    }

    /// Gives sent packets the TTL with which they arrived, and joins the halves if there is only one input or one
    /// output port.
    static func joiningHalves(_ all: [PathSamples]) -> [PathSamples] {
        struct Arrival: Hashable { let agent: IPAddress, ttl: Int? }
        let received = Dictionary(grouping: all.filter(\.isReceivedHalf)) { Arrival(agent: $0.agent, ttl: $0.ttl) }
        var joined: [PathSamples] = []
        var sent: [Arrival: [PathSamples]] = [:]
        for var one in all where !one.isReceivedHalf {
            // After a router, or after a bridge.
            let arrivals = [one.ttl.map { $0 + 1 }, one.ttl].map { Arrival(agent: one.agent, ttl: $0) }
            guard !one.isIngress, one.input == 0, let arrival = arrivals.first(where: { received[$0] != nil }) else {
                joined.append(one)
                continue
            }
            one.ttl = arrival.ttl
            sent[arrival, default: []].append(one)
        }
        for (arrival, inputs) in received.ordered(by: {
            ($0.key.agent, $0.key.ttl ?? 0) < ($1.key.agent, $1.key.ttl ?? 0)
        }) {
            joined += join(inputs, sent[arrival] ?? [])
        }
        return joined
    }

    private var isReceivedHalf: Bool { isIngress && output == 0 }

    /// The total rate is that of the inputs.
    private static func join(_ inputs: [PathSamples], _ outputs: [PathSamples]) -> [PathSamples] {
        if outputs.count == 1 {
            return inputs.map { received in
                var joined = received
                joined.output = outputs[0].output
                return joined
            }
        }
        let total = outputs.reduce(0) { $0 + $1.bitsPerSecond }
        guard inputs.count == 1, total > 0 else { return inputs + outputs }
        return outputs.map { sent in
            var joined = sent
            joined.input = inputs[0].input
            joined.isIngress = true
            joined.bitsPerSecond *= inputs[0].bitsPerSecond / total
            return joined
        }
    }
}
