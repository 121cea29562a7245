// What a device advertises with LLDP, and what its neighbors advertise to it (LLDP-MIB, IEEE 802.1AB).

package import Bytes

/// A row of lldpRemTable.
package struct RemoteSystem: Hashable, Sendable {
    /// The local interface.
    package let ifIndex: UInt32
    package let systemName: String?, chassisMAC: MACAddress?
    /// The port ID, as a name or as a MAC address.
    package let portName: String?, portMAC: MACAddress?
    package let portDescription: String?
}

package struct LLDPTables: Sendable {
    /// A row of lldpLocPortTable.
    package struct LocalPort: Sendable {
        package let ifIndex: UInt32
        /// The port ID, as a name or as a MAC address.
        package let name: String?, mac: MACAddress?
        package let description: String?
    }

    package private(set) var systemName: String?, chassisMAC: MACAddress?
    package private(set) var ports: [LocalPort] = [], neighbors: [RemoteSystem] = []
    /// Whether these were read completely.
    package private(set) var hasAllPorts = true, hasAllNeighbors = true

    private enum Column {
        private static func lldp(_ name: String, _ suffix: [UInt32]) -> MIBColumn {
            MIBColumn(name, [1, 0, 8802, 1, 1, 2, 1] + suffix)
        }

        static let chassisId = lldp("lldpLocChassisId", [3, 2]), sysName = lldp("lldpLocSysName", [3, 3])
        static let portId = lldp("lldpLocPortId", [3, 7, 1, 3]), portDesc = lldp("lldpLocPortDesc", [3, 7, 1, 4])
        static let remTable = lldp("lldpRemTable", [4, 1])
        static let remChassisIdSubtype = lldp("lldpRemChassisIdSubtype", [4, 1, 1, 4])
        static let remChassisId = lldp("lldpRemChassisId", [4, 1, 1, 5])
        static let remPortIdSubtype = lldp("lldpRemPortIdSubtype", [4, 1, 1, 6]),
            remPortId = lldp("lldpRemPortId", [4, 1, 1, 7])
        static let remPortDesc = lldp("lldpRemPortDesc", [4, 1, 1, 8]),
            remSysName = lldp("lldpRemSysName", [4, 1, 1, 9])
        static let ifPhysAddress = MIBColumn("ifPhysAddress", [1, 3, 6, 1, 2, 1, 2, 2, 1, 6])
        static let basePortIfIndex = MIBColumn("dot1dBasePortIfIndex", [1, 3, 6, 1, 2, 1, 17, 1, 4, 1, 2])
        static let routerOSInterface = MIBColumn(
            "mtxrNeighborInterfaceID", [1, 3, 6, 1, 4, 1, 14988, 1, 1, 11, 1, 1, 8])
    }

    private struct RemoteIndex: Hashable {
        /// nil if the index does not name the local port.
        let port: UInt32?
        let serial: UInt32

        /// The range of LldpPortNumber. Devices that use the ifIndex exceed it.
        static let portNumbers: ClosedRange<UInt32> = 1...4096

        /// Whether indexes of two parts are a time mark and a port, rather than a port and a serial number. A time mark
        /// can be any number, so the majority of the rows decides.
        static func haveTimeMarks(_ indexes: [[UInt32]], isPort: (UInt32) -> Bool) -> Bool {
            let withTimeMark = indexes.count { index in
                // Most serial numbers are 1, so that may be a row of an unlisted port.
                let mayBeSerial = index[1] == 1 && portNumbers.contains(index[0])
                return !isPort(index[0]) && isPort(index[1]) && !mayBeSerial
            }
            return withTimeMark > indexes.count { isPort($0[0]) }
        }

        /// The standard has a time mark, the local port and a serial number. Devices omit the first, the last, or the
        /// first two, or add a fourth part.
        /// - Parameter hasTimeMark: for an index of two parts.
        init?(_ index: [UInt32], hasTimeMark: Bool) {
            switch index.count {
            case 1: port = nil
            case 2: port = hasTimeMark || index[0] == 0 ? index[1] : index[0]
            case 3, 4: port = index[1]
            default: return nil
            }
            serial = index[index.count - 1]
        }
    }

    private static let neighborsMax = 4096

    /// - Parameters: the device's ifName, ifDescr and ifAlias.
    init(_ reader: inout MIBReader, names: [UInt32: String], descriptions: [UInt32: String], aliases: [UInt32: String])
    {
        let failureCount = reader.failures.count
        let ids = reader.rows(Column.portId)
        // Without a complete list of the local ports, any small number may be one.
        let arePortsKnown = !ids.isEmpty && !reader.hasFailed(Column.portId)
        let rows = reader.rows(Column.remPortId) { RemoteIndex($0, hasTimeMark: false) == nil ? nil : $0 }
        let hasTimeMarks = RemoteIndex.haveTimeMarks(rows.keys.filter { $0.count == 2 }) { number in
            ids[number] != nil || names[number] != nil || !arePortsKnown && RemoteIndex.portNumbers.contains(number)
        }
        func remoteIndex(_ index: [UInt32]) -> RemoteIndex? { RemoteIndex(index, hasTimeMark: hasTimeMarks) }
        var remoteIDs: [RemoteIndex: SNMPSession.Row] = [:]
        for (index, row) in rows.ordered(by: { $0.key.lexicographicallyPrecedes($1.key) }) {
            if let key = remoteIndex(index) { remoteIDs[key] = row }
        }
        var interfaces: [UInt32: UInt32] = [:]
        if !ids.isEmpty || !remoteIDs.isEmpty || reader.hasFailed(Column.remPortId) && !reader.hasFailed(Column.portId)
        {
            let texts = reader.texts(Column.portDesc)
            var finder = InterfaceFinder(names: names, descriptions: descriptions, aliases: aliases)
            for port in Set(ids.keys).union(remoteIDs.keys.compactMap(\.port)).ordered() {
                guard let ifIndex = finder.interface(ofPort: port, id: ids[port], description: texts[port], &reader)
                else { continue }
                interfaces[port] = ifIndex
                ports.append(
                    LocalPort(ifIndex: ifIndex, name: ids[port]?.name, mac: ids[port]?.mac, description: texts[port]))
            }
            chassisMAC = reader.scalar(Column.chassisId)?.mac
            systemName = reader.scalar(Column.sysName)?.text
        }
        hasAllPorts = reader.failures.dropFirst(failureCount).allSatisfy { $0.column == Column.remPortId }
        var unmatchedCount = 0
        if !remoteIDs.isEmpty || !ports.isEmpty {
            unmatchedCount = readNeighbors(&reader, remoteIDs, interfaces, names: names, by: remoteIndex)
        }
        // Unmatched rows are no reason to retain neighbors that have left other ports.
        hasAllNeighbors = reader.failures.count == failureCount
        if unmatchedCount > 0 {
            reader.fail(Column.remTable, "no local interface found for \(unmatchedCount) of its rows")
        }
    }

    /// - Returns: the number of neighbors whose local interface is unknown.
    private mutating func readNeighbors(
        _ reader: inout MIBReader, _ ids: [RemoteIndex: SNMPSession.Row], _ interfaces: [UInt32: UInt32],
        names: [UInt32: String], by remoteIndex: ([UInt32]) -> RemoteIndex?
    ) -> Int {
        func rows(_ column: MIBColumn) -> [RemoteIndex: SNMPSession.Row] { reader.rows(column, by: remoteIndex) }
        let chassisTypes = rows(Column.remChassisIdSubtype)
        let chassis = rows(Column.remChassisId)
        let portTypes = rows(Column.remPortIdSubtype)
        let descriptions = rows(Column.remPortDesc)
        let systems = rows(Column.remSysName)
        // Some devices have a blank row for each port without a neighbor.
        let filled = [ids, descriptions, systems, chassis].flatMap { $0.filter { !$1.bytes.isEmpty }.keys }
        let indexes = Set(filled).ordered { ($0.port ?? 0, $0.serial) < ($1.port ?? 0, $1.serial) }
        if indexes.count > LLDPTables.neighborsMax {
            reader.fail(Column.remPortId, "more than \(LLDPTables.neighborsMax) rows")
        }
        // RouterOS omits the port or reports 0, and has the ifIndex in its own MIB.
        func lacksPort(_ index: RemoteIndex) -> Bool { index.port == nil || index.port == 0 && interfaces[0] == nil }
        let routerOSInterfaces = indexes.contains(where: lacksPort) ? reader.rows(Column.routerOSInterface) : [:]
        let localInterfaces = Set(interfaces.values)
        func interface(of index: RemoteIndex) -> UInt32? {
            guard let port = index.port, !lacksPort(index) else {
                let ifIndex = routerOSInterfaces[index.serial].flatMap { UInt32(exactly: $0.integer) }
                return ifIndex.flatMap { names[$0] == nil ? nil : $0 }
            }
            return interfaces[port] ?? (ids.isEmpty && localInterfaces.contains(port) ? port : nil)
        }
        var seen: Set<RemoteSystem> = []
        var unmatchedCount = 0
        for index in indexes.prefix(LLDPTables.neighborsMax) {
            guard let ifIndex = interface(of: index) else {
                unmatchedCount += 1
                continue
            }
            // A MAC address is chassis subtype 4 and port subtype 3; port subtype 4 is a network address.
            let id = ids[index]
            let type = portTypes[index]?.integer
            let mac = type == 3 || type != 4 && id?.name == nil ? id?.mac : nil
            let remote = RemoteSystem(
                ifIndex: ifIndex, systemName: systems[index]?.text,
                chassisMAC: chassisTypes[index]?.integer ?? 4 == 4 ? chassis[index]?.mac : nil,
                portName: mac != nil || type == 4 ? nil : id?.text, portMAC: mac,
                portDescription: descriptions[index]?.text)
            if seen.insert(remote).inserted { neighbors.append(remote) }
        }
        return unmatchedCount
    }

    /// Finds the ifIndex of LLDP port numbers. The two are often equal, but not on bridges that number their ports
    /// themselves.
    private struct InterfaceFinder {
        private let names: [UInt32: String], aliases: [UInt32: String], aliasTexts: Set<String>
        private let byName: [String: UInt32], byDescription: [String: UInt32], byAlias: [String: UInt32]
        /// Read only if the names do not suffice.
        private var byMAC: [MACAddress: UInt32]?, basePorts: [UInt32: SNMPSession.Row]?

        init(names: [UInt32: String], descriptions: [UInt32: String], aliases: [UInt32: String]) {
            self.names = names
            self.aliases = aliases
            aliasTexts = Set(aliases.values)
            byName = Self.inverted(names)
            byDescription = Self.inverted(descriptions)
            byAlias = Self.inverted(aliases)
        }

        /// Without the values that several interfaces share.
        private static func inverted<Value: Hashable>(_ values: [UInt32: Value]) -> [Value: UInt32] {
            Dictionary(values.map { ($1, Optional($0)) }) { _, _ in nil }.compactMapValues(\.self)
        }

        mutating func interface(
            ofPort port: UInt32, id: SNMPSession.Row?, description: String?, _ reader: inout MIBReader
        ) -> UInt32? {
            guard let found = identify(port, id, description, &reader) else { return nil }
            // Junos may run LLDP on the logical unit 0, while sFlow reports the physical port.
            return names[found].flatMap { $0.hasSuffix(".0") ? byName[String($0.dropLast(2))] : nil } ?? found
        }

        private mutating func identify(
            _ port: UInt32, _ id: SNMPSession.Row?, _ description: String?, _ reader: inout MIBReader
        ) -> UInt32? {
            if let name = id?.name, let found = byName[name] ?? byDescription[name] ?? byAlias[name] { return found }
            if let mac = id?.mac {
                byMAC = byMAC ?? Self.inverted(reader.rows(Column.ifPhysAddress).compactMapValues(\.mac))
                if let found = byMAC?[mac] { return found }
            }
            let number = id?.name.flatMap { UInt32($0) }
            if let description {
                if aliases[number ?? port] == description { return number ?? port }
                // An ifAlias may be the name of the port at the other end.
                let found =
                    aliasTexts.contains(description)
                    ? byAlias[description] : byName[description] ?? byDescription[description]
                if let found { return found }
            }
            if let number, number != port, names[number] != nil { return number }
            basePorts = basePorts ?? reader.rows(Column.basePortIfIndex)
            // The port number is the last resort, and wrong on some devices. A column that failed might have shown
            // that.
            guard ![Column.portId, Column.portDesc, Column.basePortIfIndex].contains(where: reader.hasFailed) else {
                return nil
            }
            let bridged =
                number == port && names[port] != nil ? nil : basePorts?[port].flatMap { UInt32(exactly: $0.integer) }
            return [bridged, port].compactMap(\.self).first { names[$0] != nil }
        }
    }
}
