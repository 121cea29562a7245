// Which flows were sampled where, and with which TTL. Merging gives the same evidence in any order.

package import Bytes
package import PacketCounting
package import SFlow
package import Wire

/// A port and a direction in which it samples.
package struct ObservationPoint: Hashable, Comparable, Sendable {
    package let agent: IPAddress
    package let source: DataSource
    package let isIngress: Bool

    package init(agent: IPAddress, source: DataSource, isIngress: Bool) {
        self.agent = agent
        self.source = source
        self.isIngress = isIngress
    }

    package static func < (a: ObservationPoint, b: ObservationPoint) -> Bool {
        (a.agent, a.source, a.isIngress ? 0 : 1) < (b.agent, b.source, b.isIngress ? 0 : 1)
    }
}

extension ObservationPoint: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(agent)
        writer.write(source)
        writer.write(isIngress)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(agent: try reader.value(), source: try reader.value(), isIngress: try reader.value())
    }
}

/// A flow at an observation point.
package struct FlowObservation: Hashable, Sendable, BitwiseCopyable {
    /// Index into the evidence's `points`.
    package var point: UInt32 = 0
    package var packet = PacketIdentity()
    /// The input interface of an egress sample, and the output interface of any; 0 if unknown.
    package var input: UInt32 = 0
    package var output: UInt32 = 0
    /// The time slot. The same flow at two ports in different slots may have moved, without passing both.
    package var slot: UInt32 = 0

    package init() {}

    // Fewer calls than the synthesized one. Fields must not cancel each other, or a sender could make all observations
    // collide.
    package func hash(into hasher: inout Hasher) {
        hasher.combine(UInt64(packet.flow) << 32 | UInt64(point))
        hasher.combine(packet.macPair)
        hasher.combine(UInt64(output) << 32 | UInt64(input))
        hasher.combine(UInt64(slot) << 32 | UInt64(packet.position.rawValue))
    }
}

package struct CountingEvidence: Sendable {
    package struct Point: Sendable {
        package let id: ObservationPoint
        /// The agent's node in the configured topology, and the node at the other end of the port's link.
        package var node: String?
        package var peer: String?
        /// The largest number of packets that a sample stood for.
        package fileprivate(set) var scale = 1

        package init(_ id: ObservationPoint) { self.id = id }
    }

    struct Amount: Sendable {
        var samples: UInt32 = 0
        var packets: UInt64 = 0
    }

    package private(set) var points: [Point] = []
    /// In no particular order.
    private(set) var observations: [(observation: FlowObservation, amount: Amount)] = []
    /// Only while samples are added. Hashing all evidence again to merge it would take longer than the scan.
    private var indexOfPoint: [ObservationPoint: Int] = [:]
    private var indexOfObservation: [FlowObservation: Int] = [:]

    /// Whether a part is from summaries that left rows out. Not part of the encoding.
    package var hasDrawnRows = false
    /// Whether an agent that has sent samples may have none here. Not part of the encoding.
    package var isDownsampled = false
    /// Set for the slots in which a switch may have stopped or resumed sampling.
    var isNearInterruption = false

    /// Just below a size at which the dictionary doubles.
    package static let observationsMax = 390_000

    package init() {}

    package var count: Int { observations.count }
    /// Such evidence is incomplete, and must not be used.
    package var isOverLimit: Bool { count > Self.observationsMax }

    /// - Parameter new: evaluated for the first sample of the point.
    package mutating func index(of id: ObservationPoint, scale: Int, _ new: @autoclosure () -> Point) -> UInt32 {
        let index = indexOfPoint[id] ?? points.count
        if index == points.count {
            indexOfPoint[id] = index
            points.append(new())
        }
        points[index].scale = max(points[index].scale, scale)
        return UInt32(index)
    }

    /// - Parameter samples: the number of those that were selected independently of earlier ones.
    package mutating func add(_ observation: FlowObservation, samples: UInt32, packets: UInt64) {
        let index = indexOfObservation[observation] ?? count
        if index == count {
            indexOfObservation[observation] = index
            observations.append((observation, Amount()))
        }
        observations[index].amount.samples &+= samples
        observations[index].amount.packets &+= packets
    }

    func agent(of observation: FlowObservation) -> IPAddress { points[Int(observation.point)].id.agent }

    func ingressPort(of observation: FlowObservation) -> IngressPort {
        let point = points[Int(observation.point)].id
        return IngressPort(source: point.source, isIngress: point.isIngress, input: observation.input)
    }

    /// Frees the memory that only adding samples needs. None may be added afterwards, or after merging or decoding.
    package mutating func seal() {
        indexOfPoint = [:]
        indexOfObservation = [:]
    }

    func restricted(toSlots slots: Set<UInt32>) -> CountingEvidence {
        var part = CountingEvidence()
        part.hasDrawnRows = hasDrawnRows
        part.isDownsampled = isDownsampled
        for (var observation, amount) in observations where slots.contains(observation.slot) {
            let point = points[Int(observation.point)]
            observation.point = part.index(of: point.id, scale: point.scale, point)
            part.observations.append((observation, amount))
        }
        return part
    }

    package mutating func merge(_ other: CountingEvidence) {
        defer { seal() }
        guard !points.isEmpty else {
            self = other
            return
        }
        guard !isOverLimit else { return }
        // Only the agents of shards that have moved can be in both.
        let shared = agents.intersection(other.agents)
        restoreIndexes(of: shared)
        let ownPointCount = points.count
        points.reserveCapacity(points.count + other.points.count)
        observations.reserveCapacity(min(count + other.count, Self.observationsMax + 1))
        let indices = other.points.map { merge($0) }
        for (var observation, amount) in other.observations where !isOverLimit {
            observation.point = indices[Int(observation.point)]
            if observation.point < ownPointCount {
                add(observation, samples: amount.samples, packets: amount.packets)
            } else {
                observations.append((observation, amount))
            }
        }
    }

    private mutating func merge(_ point: Point) -> UInt32 {
        guard let index = indexOfPoint[point.id] else {
            points.append(point)
            return UInt32(points.count - 1)
        }
        points[index].scale = max(points[index].scale, point.scale)
        // A shard's former owner may no longer know the agent's host name.
        if points[index].node == nil {
            points[index].node = point.node
            points[index].peer = point.peer
        }
        return UInt32(index)
    }

    /// The points of an agent mostly follow each other.
    private var agents: Set<IPAddress> {
        let starts = points.indices.filter { $0 == 0 || points[$0].id.agent != points[$0 - 1].id.agent }
        return Set(starts.map { points[$0].id.agent })
    }

    private mutating func restoreIndexes(of agents: Set<IPAddress>) {
        let isIndexed = points.map { agents.contains($0.id.agent) }
        for index in points.indices where isIndexed[index] { indexOfPoint[points[index].id] = index }
        for index in observations.indices where isIndexed[Int(observations[index].observation.point)] {
            indexOfObservation[observations[index].observation] = index
        }
    }
}

extension CountingEvidence: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(unsigned: UInt64(points.count))
        for point in points {
            writer.write(point.id)
            writer.write(name: point.node)
            writer.write(name: point.peer)
            writer.write(point.scale)
        }
        writer.write(unsigned: UInt64(observations.count))
        for (one, amount) in observations { Self.write(one, amount, into: &writer) }
    }

    private static func write(_ one: FlowObservation, _ amount: Amount, into writer: inout WireWriter) {
        let packet: PacketIdentity = one.packet
        writer.write(word: UInt64(packet.source) << 32 | UInt64(packet.destination))
        writer.write(word: UInt64(packet.sourceNetwork) << 32 | UInt64(packet.destinationNetwork))
        writer.write(word: UInt64(packet.flow) << 32 | UInt64(packet.sourceMAC))
        writer.write(packet.destinationMAC)
        writer.write(packet.sourceSubnet)
        // The sender is usually the source, and then takes one byte.
        writer.write(packet.sender ^ packet.source)
        writer.write(packet.position.rawValue)
        writer.write(packet.isTruncated)
        for number in [one.point, one.input, one.output, one.slot, amount.samples] {
            writer.write(unsigned: UInt64(number))
        }
        writer.write(unsigned: amount.packets)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        let pointCount = try reader.count(minimumBytes: 6)
        points.reserveCapacity(min(pointCount, Self.observationsMax))
        for _ in 0..<pointCount {
            var point = Point(try reader.value())
            point.node = try reader.name()
            point.peer = try reader.name()
            point.scale = max(1, try reader.value())
            points.append(point)
        }
        let count = try reader.count(minimumBytes: 35)
        observations.reserveCapacity(min(count, Self.observationsMax))
        for _ in 0..<count { try readObservation(from: &reader) }
    }

    private mutating func readObservation(from reader: inout WireReader) throws(WireError) {
        func halves(_ word: UInt64) -> (UInt32, UInt32) { (UInt32(word >> 32), UInt32(truncatingIfNeeded: word)) }
        var one = FlowObservation()
        (one.packet.source, one.packet.destination) = halves(try reader.word())
        (one.packet.sourceNetwork, one.packet.destinationNetwork) = halves(try reader.word())
        (one.packet.flow, one.packet.sourceMAC) = halves(try reader.word())
        one.packet.destinationMAC = try reader.word32()
        one.packet.sourceSubnet = try reader.word32()
        one.packet.sender = try reader.word32() ^ one.packet.source
        one.packet.position = PathPosition(rawValue: try reader.word32())
        one.packet.isTruncated = try Bool(from: &reader)
        one.point = try reader.word32()
        one.input = try reader.word32()
        one.output = try reader.word32()
        one.slot = try reader.word32()
        guard one.point < points.count, one.packet.position.rawValue < PathPosition.rawValueLimit else {
            throw reader.fault(.badValue)
        }
        observations.append((one, Amount(samples: try reader.word32(), packets: try reader.unsigned())))
    }
}

extension WireWriter {
    /// As any optional, without looking up the metadata of a generic type for each.
    fileprivate mutating func write(name: String?) {
        write(name != nil)
        if let name { write(text: name) }
    }
}

extension WireReader {
    fileprivate mutating func name() throws(WireError) -> String? { try Bool(from: &self) ? try text() : nil }

    /// The generic `integer` is several times slower from another module.
    fileprivate mutating func word32() throws(WireError) -> UInt32 {
        guard let value = UInt32(exactly: try unsigned()) else { throw fault(.badValue) }
        return value
    }
}
