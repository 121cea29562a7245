// The failure domains of a node.

package import Wire

package struct Location: Hashable, Sendable {
    /// Empty while it is unknown.
    package var machine: String
    package var zone: String?

    package init(machine: String = "", zone: String? = nil) {
        self.machine = machine
        self.zone = zone
    }

    /// The higher it is, the less likely it is that both fail together.
    func distance(to other: Location) -> Int {
        let isOtherZone: Bool = zone != nil && other.zone != nil && zone != other.zone
        return (machine == other.machine ? 0 : 2) + (isOtherZone ? 1 : 0)
    }
}

extension Location: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(machine)
        writer.write(zone)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(machine: try reader.value(), zone: try reader.value())
        guard max(machine.utf8.count, zone?.utf8.count ?? 0) <= ClusterLimits.nameBytesMax else {
            throw reader.fault(.badValue)
        }
    }
}
