// Assigns the pieces of a scan to their sums, in which each byte counts once.

internal import AgentCoverage
internal import Bytes
internal import History
internal import Labels

/// Where a scan gets its pieces.
enum UsageSource {
    /// On a history source.
    case history(ScanContext)
    /// On the coordinator.
    case splitHour(MergedHour)
}

extension UsageScan {
    private typealias Membership = (group: Int, ports: PortSet, changes: PortTimelines<Bool>?)

    /// Calls `body` with each piece, and the step in which it lies.
    /// - Parameters:
    ///   - groups: nil for one of all selected ports.
    ///   - comparesBriefSlots: see ``LAGChoice``.
    /// - Returns: the times that could not be read.
    func run(
        _ source: UsageSource, groups: [DatedSelection]? = nil, in partition: AgentPartition = .all,
        comparesBriefSlots: Bool = false, until isDone: () -> Bool = { false },
        _ body: (UsagePiece, _ step: Int) -> Void
    ) -> Intervals {
        let memberships = groups.map(Self.memberships)
        func read(_ agents: [IPAddress]?, _ body: (UsagePiece) -> Void) -> Intervals {
            readPieces(source, in: partition, among: agents.map(withCurrentAddresses), until: isDone) { piece in
                if let memberships { assign(piece, to: memberships, body) } else { body(piece) }
            }
        }

        let lags: DatedLAGs = lags?.limited { memberships == nil || memberships?[$0] != nil } ?? DatedLAGs()
        if groups == nil, lags.isEmpty, steps.count == 1 {
            return readPieces(source, in: partition, among: nil, until: isDone) { body($0, 0) }
        }
        let choice = LAGChoice(lags, in: interval(of: source), comparesBriefSlots: comparesBriefSlots) {
            _ = read($0, $1)
        }
        return read(memberships.map { Array($0.keys) }) { piece in
            choice.mark(piece) { marked in
                steps.forEach(overlapping: marked.times) { step, _ in body(marked.limited(to: steps[step]), step) }
            }
        }
    }

    private func readPieces(
        _ source: UsageSource, in partition: AgentPartition, among subset: Set<IPAddress>?, until isDone: () -> Bool,
        _ body: (UsagePiece) -> Void
    ) -> Intervals {
        switch source {
        case .history(let context): return readPieces(context, in: partition, among: subset, until: isDone, body)
        case .splitHour(let merged):
            merged.forEachPiece(among: subset, body)
            return Intervals()
        }
    }

    private func interval(of source: UsageSource) -> Range<Int64> {
        if case .splitHour(let merged) = source { merged.hour } else { steps.interval }
    }

    private static func memberships(in groups: [DatedSelection]) -> [IPAddress: [Membership]] {
        groups.enumerated().reduce(into: [:]) { all, group in
            for (agent, ports) in group.element.ports {
                all[agent, default: []].append((group.offset, ports, group.element.changes[agent]))
            }
        }
    }

    func withCurrentAddresses(_ agents: [IPAddress]) -> Set<IPAddress> {
        let recorded = Set(agents)
        return recorded.union(selection.identities.uses.filter { recorded.contains($0.address) }.map(\.currentAddress))
    }

    private func assign(_ piece: UsagePiece, to memberships: [IPAddress: [Membership]], _ body: (UsagePiece) -> Void) {
        let port = lags == nil ? piece.port : PortID(agent: piece.agent.address, ifIndex: piece.hour.ifIndex)
        var piece = piece
        for membership in memberships[port.agent] ?? [] where membership.ports.contains(port.ifIndex) {
            piece.group = membership.group
            guard let changes = membership.changes else { return body(piece) }
            for times in changes[port.ifIndex].times(in: piece.times) { body(piece.limited(to: times)) }
        }
    }
}
