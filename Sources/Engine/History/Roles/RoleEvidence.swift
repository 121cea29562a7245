// The evidence for port roles: which flows were sampled where, and with which TTL. Merging gives the same evidence in
// any order.

package import Bytes
internal import Packets
package import SFlow
internal import ShardEngine
internal import Wire

/// A port and a direction in which it samples.
package struct ObservationPoint: Hashable, Comparable, Sendable {
    package let agent: IPAddress
    package let source: DataSource
    package let isIngress: Bool

    package static func < (a: ObservationPoint, b: ObservationPoint) -> Bool {
        (a.agent, a.source, a.isIngress ? 0 : 1) < (b.agent, b.source, b.isIngress ? 0 : 1)
    }
}

/// A flow at an observation point. Addresses are those of the innermost IP header, which tunnels do not change, or else
/// MAC addresses.
struct FlowObservation: Hashable, Sendable, BitwiseCopyable {
    /// Index into the evidence's `points`.
    var point: UInt32 = 0
    /// Hashes; 0 without a packet header. `flow` covers the 5-tuple, and `mac` the outermost source address.
    var source: UInt32 = 0, destination: UInt32 = 0, flow: UInt32 = 0, mac: UInt32 = 0
    /// Decreases along a packet's path: its TTL, followed by the TTL of its tunnel or by `untunneled`.
    var position: UInt32 = 0
    /// The input interface of an egress sample; 0 if it is not known.
    var input: UInt32 = 0
    /// The time slot. The same flow at two ports in different slots may have moved, without passing both.
    var slot: UInt32 = 0

    /// The difference in `position` that one router makes.
    static let hop: UInt32 = 512
    private static let untunneled: UInt32 = 256

    var isTunneled: Bool { position % FlowObservation.hop != FlowObservation.untunneled }

    /// Whether the packet has passed no router, if its source uses one of the usual initial TTLs.
    var hasInitialTTL: Bool { !isTunneled && [0, 64, 128, 255].contains(position / FlowObservation.hop) }

    // Fewer calls than the synthesized one. Fields must not cancel each other, or a sender could make all observations
    // collide.
    func hash(into hasher: inout Hasher) {
        hasher.combine(UInt64(flow) << 32 | UInt64(point))
        hasher.combine(UInt64(mac) << 32 | UInt64(input))
        hasher.combine(UInt64(slot) << 32 | UInt64(position))
    }
}

extension FlowObservation {
    mutating func identify(_ header: RawSpan, _ stack: LayerStack) throws(OutOfBounds) {
        var inner: Packets.Layer?
        var ports: UInt32 = 0
        var tunnelTTL: UInt8?
        func ttl(_ layer: Packets.Layer) throws(OutOfBounds) -> UInt8 {
            try header.uint8(at: Int(layer.offset) + (layer.kind == .ipv4 ? 8 : layer.kind == .ipv6 ? 7 : 3))
        }
        for index in 0..<stack.count {
            let layer = stack[index]
            if layer.kind == .ipv4 && layer.length >= 20 || layer.kind == .ipv6 && layer.length >= 40 {
                if let inner, tunnelTTL == nil { tunnelTTL = try ttl(inner) }
                inner = layer
                ports = 0
            } else if layer.kind == .mpls, inner == nil, tunnelTTL == nil {
                tunnelTTL = try ttl(layer)
            } else if LayerKindSet.withPorts.contains(layer.kind), layer.length >= 4 {
                ports = try header.uint32(at: Int(layer.offset))
            }
        }
        let isEthernet = stack.count > 0 && stack[0].kind == .ethernet
        if isEthernet { mac = FlowObservation.digest(try header.mac(at: 6).bits) }
        if let inner {
            let offset = Int(inner.offset)
            let hopLimit = UInt32(try ttl(inner))
            let from = try inner.kind == .ipv4 ? header.ipv4(at: offset + 12) : header.ipv6(at: offset + 8)
            let to = try inner.kind == .ipv4 ? header.ipv4(at: offset + 16) : header.ipv6(at: offset + 24)
            // A host may use several initial TTLs, such as 64 for TCP and 255 for ICMP. Only those of one kind are
            // comparable.
            source = FlowObservation.digest(from.stableHash &+ UInt64((max(hopLimit, 1) - 1) / 64))
            destination = FlowObservation.digest(to.stableHash)
            position = hopLimit * FlowObservation.hop + (tunnelTTL.map(UInt32.init) ?? FlowObservation.untunneled)
        } else if isEthernet {
            source = mac
            destination = FlowObservation.digest(try header.mac(at: 0).bits)
            position = tunnelTTL.map(UInt32.init) ?? FlowObservation.untunneled
        } else {
            return
        }
        flow = FlowObservation.digest(UInt64(source) << 32 | UInt64(destination), UInt64(ports))
    }

    /// The same in every process, and never 0.
    private static func digest(_ a: UInt64, _ b: UInt64 = 0) -> UInt32 {
        max(1, UInt32(truncatingIfNeeded: IPAddress(v6High: a, low: b).stableHash))
    }
}

struct RoleEvidence: Sendable {
    struct Point: Sendable {
        let id: ObservationPoint
        /// The agent's node in the configured topology, and the node at the other end of the port's link.
        var node: String?, peer: String?
        /// The largest number of packets that a sample stood for.
        var scale = 1
    }

    private(set) var points: [Point] = []
    private(set) var indexOfPoint: [ObservationPoint: Int] = [:]
    /// The number of samples of each.
    private(set) var observations: [FlowObservation: UInt32] = [:]

    /// These take about 40 MB.
    static let observationsMax = 1 << 19, pointsMax = 1 << 16

    /// Evidence that is over the limits is incomplete, and must not be used.
    var isOverLimit: Bool { observations.count > RoleEvidence.observationsMax || points.count > RoleEvidence.pointsMax }

    /// - Parameter new: evaluated for the first sample of the point.
    mutating func index(of id: ObservationPoint, scale: Int, _ new: @autoclosure () -> Point) -> UInt32 {
        let index = indexOfPoint[id] ?? points.count
        if index == points.count {
            indexOfPoint[id] = index
            points.append(new())
        }
        points[index].scale = max(points[index].scale, scale)
        return UInt32(index)
    }

    mutating func add(_ observation: FlowObservation, count: UInt32 = 1) {
        observations[observation, default: 0] &+= count
    }

    mutating func merge(_ other: RoleEvidence) {
        guard !isOverLimit else { return }
        guard !points.isEmpty else {
            self = other
            return
        }
        let indices = other.points.map { index(of: $0.id, scale: $0.scale, $0) }
        // A shard's former owner may no longer know the agent's host name.
        for (point, index) in zip(other.points, indices) where points[Int(index)].node == nil {
            points[Int(index)].node = point.node
            points[Int(index)].peer = point.peer
        }
        for (var observation, count) in other.observations {
            observation.point = indices[Int(observation.point)]
            add(observation, count: count)
        }
    }
}

extension RoleEvidence: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(unsigned: UInt64(points.count))
        for point in points {
            writer.write(point.id.agent)
            writer.write(point.id.source)
            writer.write(point.id.isIngress)
            writer.write(point.node)
            writer.write(point.peer)
            writer.write(point.scale)
        }
        writer.write(unsigned: UInt64(observations.count))
        for (one, count) in observations {
            writer.write(word: UInt64(one.source) << 32 | UInt64(one.destination))
            writer.write(word: UInt64(one.flow) << 32 | UInt64(one.mac))
            for number in [one.point, one.position, one.input, one.slot, count] { writer.write(number) }
        }
    }

    init(from reader: inout WireReader) throws(WireError) {
        for number in 0..<(try reader.count(minimumBytes: 6)) {
            let id = ObservationPoint(
                agent: try reader.value(), source: try reader.value(), isIngress: try reader.value())
            let point = Point(id: id, node: try reader.value(), peer: try reader.value())
            guard index(of: id, scale: try reader.integer(in: 1...Int.max), point) == number else {
                throw reader.fault(.badValue)
            }
        }
        for _ in 0..<(try reader.count(minimumBytes: 20)) {
            let addresses = try reader.word()
            let others = try reader.word()
            let observation = FlowObservation(
                point: try reader.value(), source: UInt32(addresses >> 32),
                destination: UInt32(truncatingIfNeeded: addresses),
                flow: UInt32(others >> 32), mac: UInt32(truncatingIfNeeded: others), position: try reader.value(),
                input: try reader.value(), slot: try reader.value())
            guard observation.point < points.count, observation.position < 256 * FlowObservation.hop else {
                throw reader.fault(.badValue)
            }
            add(observation, count: try reader.value())
        }
    }
}
