// Ports of many agents, in little space.

internal import Vectors
package import Bytes
package import Wire

package struct PortsByAgent: Equatable, Sendable {
    /// In ascending order, and never empty.
    package var ifIndexes: [IPAddress: [UInt32]] = [:]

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
            writer.write(agents)
        }
    }

    package init(from reader: inout WireReader) throws(WireError) {
        for _ in 0..<(try reader.count(minimumBytes: 2)) {
            let ports: [UInt32] = try reader.value()
            guard !ports.isEmpty, zip(ports, ports.dropFirst()).allSatisfy(<) else { throw reader.fault(.badValue) }
            for agent in try reader.value([IPAddress].self) { ifIndexes[agent] = ports }
        }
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
