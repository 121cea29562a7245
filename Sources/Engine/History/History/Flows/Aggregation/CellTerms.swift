// Decides for each hit whether its data source is selected, and what distinguishes its cell from others with its key.

internal import AgentCoverage
internal import AgentRecords
internal import Bytes
internal import QueryScope
internal import SFlow
internal import Vectors

/// What a batch adds to cells. A hit has at most one term.
struct CellTerms {
    /// nil if each hit is a term.
    var hits: Vector?
    var values: HitValues
    /// nil if all are `anywhere`.
    var origins: OriginColumns?

    /// - Parameter positions: nil for all.
    func subset(_ positions: Vector?) -> CellTerms {
        guard let positions, positions.count < values.count else { return self }
        return CellTerms(
            hits: hits?.gathered(positions) ?? positions, values: values.selected(positions),
            origins: origins?.gathered(positions))
    }
}

extension HitBatch {
    /// Calls `body` with the index of each agent, and the positions of its consecutive hits in a list.
    /// - Parameter hits: nil for all.
    @inline(__always)
    func forEachAgent(of hits: Vector?, _ body: (Int, Range<Int>) -> Void) {
        datagrams.agentIndices.gathered(datagramOfHit.selected(hits)).forEachRun(body)
    }

    fileprivate func name(of source: SampleSource) -> SourceName {
        source.isCustomFlow ? .named(sourceNames[Int(source.dataSource.index)]) : .numbered(source.dataSource)
    }
}

struct SourceSelection {
    let selectsAll: Bool
    private let only: SourceName?
    private let portClasses: [PortClass]

    init(_ scan: FlowScan, _ agents: AgentSelector) {
        only = scan.source
        portClasses = [agents.portClass, scan.isEdge ? .edge : nil, scan.isCore ? .core : nil].compactMap(\.self)
        selectsAll = only == nil && portClasses.isEmpty && agents.selectsAllSources
    }

    /// The selected ones of some hits; nil stands for all.
    func apply(to hits: Vector?, of batch: HitBatch) -> Vector? {
        guard !selectsAll else { return hits }
        var selected = Vector()
        batch.forEachAgent(of: hits) { index, positions in
            let agent = batch.datagrams.details(ofAgent: index)
            for position in positions {
                let hit = hits?[position] ?? UInt32(position)
                let source = batch.sources[Int(hit)]
                let port = source.isCustomFlow ? SampleSource().dataSource : source.dataSource
                guard portClasses.allSatisfy({ agent.portClass(port) == $0 }), agent.admits(port) else { continue }
                if only == nil || only == batch.name(of: source) { selected.append(hit) }
            }
        }
        return selected
    }
}

extension FlowScan {
    /// The address under which an agent's cells are listed.
    func address(of agent: AgentIdentity) -> IPAddress { usesCurrentPorts ? agent.currentAddress : agent.address }

    /// For a scan without counting rules.
    /// - Parameter hits: nil for all.
    /// - Returns: the terms of all hits, and then those of the hits that count in a second cell.
    func terms(_ hits: Vector?, of batch: HitBatch, in table: CellTable) -> [CellTerms] {
        var terms = CellTerms(hits: hits, values: batch.values.selected(hits))
        switch grouping {
        case .none: break
        case .direction:
            let sources = batch.sources.selected(hits)
            let (ingress, egress) = (table.group(CellOrigin(kind: .ingress)), table.group(CellOrigin(kind: .egress)))
            let groups = sources.kinds.map { $0.isIngress ? ingress : egress }
            terms.origins = OriginColumns(groups: groups.gathered(sources.kindOfRow))
            if let switchRules { return switchRules.correctingDirections(of: terms, in: batch, ingress: ingress) }
        case .agent: terms.origins = OriginColumns(groups: agentGroups(hits, of: batch, in: table))
        case .source: terms.origins = dataSources(hits, of: batch, in: table)
        }
        return [terms]
    }

    private func agentGroups(_ hits: Vector?, of batch: HitBatch, in table: CellTable) -> Vector {
        var groups = Vector()
        groups.reserveCapacity(hits?.count ?? batch.count)
        batch.forEachAgent(of: hits) { agent, positions in
            let group = table.group(CellOrigin(agent: address(of: batch.datagrams.agents[agent]), kind: .numbered))
            groups += repeatElement(group, count: positions.count)
        }
        return groups
    }

    private func dataSources(_ hits: Vector?, of batch: HitBatch, in table: CellTable) -> OriginColumns {
        let sources = batch.sources.selected(hits)
        var origins = OriginColumns(groups: agentGroups(hits, of: batch, in: table), indices: sources.indices)
        let mayRenumber = usesCurrentPorts && batch.datagrams.agents.contains { $0.isRenumbered }
        guard mayRenumber || !sources.areInterfaces else { return origins }
        batch.forEachAgent(of: hits) { index, positions in
            let agent = batch.datagrams.agents[index]
            let renumbers = usesCurrentPorts && agent.isRenumbered
            for position in positions {
                let source = sources[position]
                guard renumbers || source.dataSource.classNumber != 0 || source.isCustomFlow else { continue }
                let renumbering = renumbers ? batch.datagrams.details(ofAgent: index).renumbering : nil
                origins.set(position, to: table.code(of: batch.name(of: source), at: address(of: agent), renumbering))
            }
        }
        return origins
    }
}

extension CellTable {
    @inline(never)
    fileprivate func code(of name: SourceName, at agent: IPAddress, _ renumbering: PortRenumbering?) -> OriginCode {
        switch name {
        case .numbered(let recorded):
            let source = renumbering?[recorded] ?? recorded
            let origin = CellOrigin(agent: agent, kind: .numbered, source: UInt64(source.classNumber) << 32)
            return OriginCode(group: group(origin), index: source.index)
        case .named(let text):
            let bytes = Array(text.utf8)
            let origin = CellOrigin(agent: agent, kind: .named, source: UInt64(bytes.count))
            // Any bytes are valid values.
            return OriginCode(group: group(origin, name: unsafe bytes.span.bytes))
        }
    }
}
