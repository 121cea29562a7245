// What Weir reads from a device: its name (RFC 3418), its interfaces (IF-MIB, RFC 2863) and its neighbors.

package struct DeviceInventory: Sendable {
    package struct Names: Equatable, Sendable {
        package var system: String?
        /// By ifIndex: ifName or else ifDescr; ifAlias; and the ifDescr and LLDP port ID where they differ from the
        /// name.
        package var interfaces: [UInt32: String] = [:], aliases: [UInt32: String] = [:],
            others: [UInt32: [String]] = [:]

        package init() {}
    }

    package private(set) var names = Names()
    /// False if known names stand in for some that could not be read.
    package let hasCurrentNames: Bool
    package let lldp: LLDPTables
    /// The columns that were not read completely, and why; nil if all were.
    package let failure: String?

    private static let sysName = MIBColumn("sysName", [1, 3, 6, 1, 2, 1, 1, 5])
    private static let ifDescr = MIBColumn("ifDescr", [1, 3, 6, 1, 2, 1, 2, 2, 1, 2])
    private static let ifName = MIBColumn("ifName", [1, 3, 6, 1, 2, 1, 31, 1, 1, 1, 1])
    private static let ifAlias = MIBColumn("ifAlias", [1, 3, 6, 1, 2, 1, 31, 1, 1, 1, 18])

    /// - Parameters:
    ///   - known: from earlier polls. They stand in for what cannot be read.
    ///   - probesInterfaces: a device that does not respond to the first request gets no other. This selects which
    ///     object that is.
    /// - Throws: if nothing could be read.
    init(_ session: SNMPSession, known: Names = Names(), probesInterfaces: Bool = false) throws(SNMPError) {
        var reader = MIBReader(session)
        let probe = probesInterfaces ? Self.ifDescr : Self.sysName
        var first: SNMPSession.Row?
        do { first = try session.first(probe.identifier) } catch {
            guard error.concernsObject else { throw error }
            if !probesInterfaces { reader.fail(probe, error.description) }
        }
        names.system = (probesInterfaces ? reader.scalar(Self.sysName) : first)?.text
        let ifNames = reader.texts(Self.ifName)
        let descriptions = reader.texts(Self.ifDescr)
        names.aliases = reader.texts(Self.ifAlias)
        if names.system == nil, ifNames.isEmpty, descriptions.isEmpty, let failure = reader.failures.first {
            throw SNMPError(description: failure.cause)
        }

        if reader.hasFailed(Self.sysName) { names.system = known.system }
        if reader.hasFailed(Self.ifAlias) { names.aliases.merge(known.aliases) { new, _ in new } }
        // A known ifName is better than a new ifDescr.
        let fallbacks = [
            reader.hasFailed(Self.ifName) ? known.interfaces : [:], descriptions,
            reader.hasFailed(Self.ifDescr) ? known.interfaces : [:],
        ]
        names.interfaces = fallbacks.reduce(ifNames) { $0.merging($1) { first, _ in first } }
        let lacksDescriptions = ifNames.isEmpty && reader.hasFailed(Self.ifDescr)
        hasCurrentNames = !reader.hasFailed(Self.ifName) && !lacksDescriptions

        lldp = LLDPTables(&reader, names: names.interfaces, descriptions: descriptions, aliases: names.aliases)
        failure =
            reader.failures.isEmpty
            ? nil : reader.failures.map { "\($0.column.name): \($0.cause)" }.joined(separator: "; ")
        for (ifIndex, name) in descriptions { add(name, to: ifIndex) }
        for port in lldp.ports { if let name = port.name { add(name, to: port.ifIndex) } }
        if reader.hasFailed(Self.ifDescr) || !lldp.hasAllPorts {
            for (ifIndex, others) in known.others where names.interfaces[ifIndex] != nil {
                for name in others { add(name, to: ifIndex) }
            }
        }
    }

    private mutating func add(_ name: String, to ifIndex: UInt32) {
        let others = names.others[ifIndex] ?? []
        if name != names.interfaces[ifIndex], !others.contains(name), others.count < 3 {
            names.others[ifIndex] = others + [name]
        }
    }
}
