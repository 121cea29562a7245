// Gives a LAG its interface type. hsflowd reports every interface as Ethernet, so a total over the Ethernet ports would
// count the packets of a bond twice: at the bond, and at its members. Only their LAG records show what it is.

internal import MetricCatalogue

extension DatagramIngest {
    /// From IANAifType-MIB.
    private static let ethernetType: Double = 6, lagType: Double = 161

    /// Called at the end of a counter sample with a LAG record. A bond whose members are not polled remains an Ethernet
    /// port, because nothing else counts its packets.
    @inline(never)
    func markLAG(ofMember member: Int) {
        let view = AgentView(agent, at: Instant(nanoseconds: arrival), of: shard)
        guard let ifIndex = view.lagRecord(ofSource: member, polled: arrival)?.lag else { return }
        guard let lag = agent.source(ofInterface: ifIndex), lag != member else { return }
        // A member of another LAG shows that the agent's IDs are no ifIndexes.
        guard view.aggregate(ofSource: lag) ?? ifIndex == ifIndex else { return }
        setLAGType(ofSource: lag)
    }

    /// Whether the next if_counters record must leave the type of the interface as it is. An ifIndex belongs to the
    /// same interface until its counter samples restart.
    func retainsLAGType() -> Bool {
        guard !countersRestart, let cell = typeCell(ofSource: source) else { return false }
        guard agent.tables[cell.table].numbers[cell.row, cell.column] == Self.lagType else { return false }
        return agent.tables[cell.table].isVisible(cell.row, asOf: arrival, expiry: shard.expiry)
    }

    /// Any other type than Ethernet is the agent's own choice, and remains.
    func setLAGType(ofSource source: Int) {
        guard let cell = typeCell(ofSource: source) else { return }
        guard agent.tables[cell.table].numbers[cell.row, cell.column] == Self.ethernetType else { return }
        agent.withTable(cell.table) { $0.numbers[cell.row, cell.column] = Self.lagType }
    }

    private func typeCell(ofSource source: Int) -> (table: Int, row: Int, column: Int)? {
        let type: Catalogue.ColumnReference = MetricName.interfaceType.columns[0]
        guard let table = agent.table(type.table), let row = agent.tables[table].row(ofSource: source) else {
            return nil
        }
        guard case .code(let column, _) = shard.catalogue.storage(of: type) else { return nil }
        return (table, row, column)
    }
}
