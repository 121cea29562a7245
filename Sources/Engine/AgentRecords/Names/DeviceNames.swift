// Names that were polled by SNMP. They are not state of a shard: every executor has those of all agents, like the
// topology, and views fall back to them where an agent sends no name. So they need no snapshot, and are already there
// when a shard moves.

package import Bytes
package import NetworkTopology
package import Wire

package typealias DeviceDirectory = [IPAddress: DeviceNames]

/// A class, so that an unchanged entry is recognised by its identity.
package final class DeviceNames: Sendable, WireCodable {
    package let systemName: String?
    /// ifName and ifAlias by ifIndex.
    package let names: [UInt32: String], aliases: [UInt32: String]
    /// The ifDescr and the LLDP port ID, where they differ from the name. No text has a control character.
    package let otherNames: [UInt32: [String]]

    package init(
        systemName: String?, names: [UInt32: String], aliases: [UInt32: String], otherNames: [UInt32: [String]] = [:]
    ) {
        self.systemName = systemName
        self.names = names
        self.aliases = aliases
        self.otherNames = otherNames
    }

    package func encode(into writer: inout WireWriter) {
        writer.write(systemName)
        writer.write(names)
        writer.write(aliases)
        writer.write(otherNames)
    }

    package convenience init(from reader: inout WireReader) throws(WireError) {
        self.init(
            systemName: try reader.value(), names: try reader.value(), aliases: try reader.value(),
            otherNames: try reader.value())
    }
}

extension NamedInterface {
    /// Adds the names that were polled by SNMP.
    package init(_ ifIndex: UInt32, name: String?, polled: DeviceNames?) {
        let ifName = polled?.names[ifIndex]
        let others = polled?.otherNames[ifIndex] ?? []
        self.init(
            ifIndex: ifIndex, name: name ?? ifName,
            otherNames: ifName.map { name == nil || $0 == name ? others : others + [$0] } ?? others)
    }
}

/// A change of a worker's directory.
package struct DeviceDirectoryUpdate: Sendable, WireCodable {
    private let changed: DeviceDirectory
    /// If set, all other agents are removed.
    private let retained: [IPAddress]?

    package init(changed: DeviceDirectory, retained: [IPAddress]? = nil) {
        (self.changed, self.retained) = (changed, retained)
    }

    package func apply(to directory: inout DeviceDirectory) {
        directory.merge(changed) { $1 }
        if let retained = retained.map(Set.init) { directory = directory.filter { retained.contains($0.key) } }
    }

    package func encode(into writer: inout WireWriter) {
        writer.write(changed)
        writer.write(retained)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(changed: try reader.value(), retained: try reader.value())
    }
}
