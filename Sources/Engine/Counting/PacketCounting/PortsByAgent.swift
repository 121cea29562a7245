// Ports of many agents, in little space.

internal import Vectors
package import Bytes
package import Wire

package struct PortsByAgent: Equatable, Sendable {
    /// In ascending order, and never empty.
    package var ifIndexes: [IPAddress: [UInt32]] = [:]

    /// The limit of decoded ports. Agents share a list on the wire, so a short message could otherwise stand for
    /// billions of ports, each of which takes time when it is encoded or compared.
    static let portsMax = 1 << 24

    package init() {}

    package subscript(agent: IPAddress) -> [UInt32] { ifIndexes[agent] ?? [] }
}

// Most switches of a tier are cabled alike, so each list of ports is written once.
extension PortsByAgent: WireCodable {
    package func encode(into writer: inout WireWriter) {
        let groups = Dictionary(grouping: ifIndexes.keys.ordered()) { self[$0] }
        writer.write(unsigned: UInt64(groups.count))
        for (ports, agents) in groups.ordered(by: { $0.value[0] < $1.value[0] }) {
            writer.write(ports)
            Self.write(agents, into: &writer)
        }
    }

    package init(from reader: inout WireReader) throws(WireError) {
        var portCount = 0
        for _ in 0..<(try reader.count(minimumBytes: 2)) {
            let ports: [UInt32] = try reader.value()
            guard !ports.isEmpty, zip(ports, ports.dropFirst()).allSatisfy(<) else { throw reader.fault(.badValue) }
            let agents = try Self.agents(from: &reader)
            guard agents.count <= (Self.portsMax - portCount) / ports.count else { throw reader.fault(.badValue) }
            portCount += agents.count * ports.count
            for agent in agents { ifIndexes[agent] = ports }
        }
    }

    /// Writes the addresses, or an empty list and the differences between IPv4 addresses. Agents are numbered from a
    /// few subnets, so most differences take one byte.
    /// - Parameter agents: in ascending order, and not empty.
    private static func write(_ agents: [IPAddress], into writer: inout WireWriter) {
        guard !agents.contains(where: \.isIPv6) else { return writer.write(agents) }
        let numbers = agents.map { UInt32(truncatingIfNeeded: $0.low) }
        writer.write([IPAddress]())
        writer.write(zip(numbers, [0] + numbers).map { $0 - $1 })
    }

    private static func agents(from reader: inout WireReader) throws(WireError) -> [IPAddress] {
        var agents: [IPAddress] = try reader.value()
        guard agents.isEmpty else { return agents }
        var number: UInt32 = 0
        for difference in try reader.value([UInt32].self) {
            guard difference <= .max - number else { throw reader.fault(.badValue) }
            number += difference
            agents.append(IPAddress(v4: number))
        }
        return agents
    }
}

extension [UInt32] {
    private static var linearSearchMax: Int { 16 }

    /// For an array in ascending order.
    package func includes(_ value: UInt32) -> Bool {
        guard count > Self.linearSearchMax else { return contains(value) }
        let index = partitionPoint { $0 < value }
        return index < count && self[index] == value
    }
}
