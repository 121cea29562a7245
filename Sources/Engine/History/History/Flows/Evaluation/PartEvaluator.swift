// Evaluates a definition on the columns of parts: it selects the samples, filters them, and computes their keys and
// values. Datagrams that columns do not describe completely are left to `DatagramEvaluator`.

internal import Bytes
internal import FlowLanguage
internal import SFlow
internal import Vectors

final class PartEvaluator {
    private typealias Path = EvaluationPath

    /// The number of datagrams evaluated so far.
    private(set) var evaluatedCount = 0
    private let counter: FlowCounter
    private let inputs: InputColumns
    private let filter: FilterEvaluator
    private let keys: [KeyEvaluator]
    private let cache: ColumnCache?
    private let value: TermEvaluator<FlowOperand>
    private let bytesFactor: Double?
    private let isForNotifications: Bool, readsOnlyDiscards: Bool, usesCurrentPorts: Bool
    private var fallbackRecords = FlowLayoutSet()
    /// One that nearly all samples of an earlier part lacked, such as a DNS field. It acts as a filter.
    private var rareKey: KeyEvaluator?

    private static let rowsPerRareKeyMin = 16

    init(_ flow: CountedFlow, _ selection: Selection, _ context: ScanContext) {
        let terms = FlowTerms(flow.compiled)
        let shared = TermContext(flow, selection, context)
        counter = flow.counter
        inputs = shared.inputs
        filter = FilterEvaluator(terms, text: flow.scan.definition.filter, shared)
        cache = shared.cache
        keys = terms.keys.indices.map { KeyEvaluator(terms, at: $0, of: flow, shared) }
        value = TermEvaluator(terms.value, shared) { shared.interpreter.operand(terms.value, in: $0) }
        bytesFactor = FlowInputs(flow.compiled).bytesFactor
        isForNotifications = flow.scan.definition.dropped
        readsOnlyDiscards = terms.keys.contains(where: \.isDiscardReason)
        usesCurrentPorts = flow.scan.usesCurrentPorts
        for term in terms.all { fallbackRecords.formUnion(term.fallbackRecords) }
    }

    /// - Returns: the indices of the datagrams that remain to be counted.
    func count(_ part: ScannedPart) throws -> Vector {
        let pathOfKind = part.stored.kinds.map(path)
        guard !part.datagrams.agents.isEmpty, pathOfKind.contains(where: { $0 != .skipped }) else { return [] }
        let paths = try pathOfDatagram(in: part, pathOfKind)
        defer { counter.makeRoom() }
        let hasCounted = try count(filter.apply(to: part.columnarSamples(byDatagram: paths, byKind: pathOfKind)))
        if hasCounted { evaluatedCount += paths.reduce(0) { $0 &+ ($1 == .columnar ? 1 : 0) } }
        guard !hasCounted || paths.contains(.general) else { return [] }
        return Vector(indicesBelow: paths.count) { hasCounted ? paths[$0] == .general : paths[$0] != .skipped }
    }

    // MARK: Selection

    private func path(of kind: SampleKind) -> Path {
        let sample = kind.sample
        guard sample.isRead(dropped: isForNotifications) else { return .skipped }
        let hasAllFields = sample.isCommon && !sample.flags.contains(.hasUnusualHeader)
        guard hasAllFields, !isForNotifications, !kind.hasAny(of: fallbackRecords) else { return .general }
        return readsOnlyDiscards && sample.flowSample.output.kind != .discarded ? .skipped : .columnar
    }

    private func path(of agent: AgentIdentity) -> Path {
        guard counter.includes(agent) else { return .skipped }
        return usesCurrentPorts && agent.isRenumbered ? .general : .columnar
    }

    private func pathsByAgent(of datagrams: SelectedDatagrams) -> [Path] {
        let (identities, weights, agents) = (datagrams.agents, datagrams.weights, datagrams.agentIndices)
        let translatesPorts = usesCurrentPorts && identities.contains { $0.isRenumbered }
        if counter.includesAllAgents, !translatesPorts {
            return [Path](count: weights.count) { weights[$0] == 0 ? .skipped : .columnar }
        }
        let pathOfAgent = [Path](count: identities.count) { path(of: identities[$0]) }
        return [Path](count: weights.count) { weights[$0] == 0 ? .skipped : pathOfAgent[code: agents[$0]] }
    }

    /// The samples of a datagram stay together, because variances and `last:` depend on that.
    private func pathOfDatagram(in part: ScannedPart, _ pathOfKind: [Path]) throws -> [Path] {
        var paths = pathsByAgent(of: part.datagrams)
        guard pathOfKind.contains(.general) else { return paths }
        let kinds = try part.stored.column(.kind, of: nil)
        let unusual = kinds.indices(selecting: pathOfKind.map { $0 == .general })
        for datagram in part.datagrams(of: unusual) where paths[code: datagram] != .skipped {
            paths[Int(datagram)] = .general
        }
        return paths
    }

    // MARK: Repeats

    /// In a fabric, `dedup` discards most samples by their port alone, and all of those from spines. Their packets are
    /// not read: the margins need only their sum.
    /// - Returns: false if nothing was counted because a key needs the general path.
    private func count(_ matching: PartRows) throws -> Bool {
        guard matching.count > 0 else { return true }
        guard let isTransit = try counter.transitFlags(of: matching) else { return try countByKey(matching) }
        let others = matching.subset(isTransit.indices(equalTo: 0))
        guard counter.sumsRepeats else { return try countByKey(others) }
        guard let repeats = try withAllKeys(matching.subset(isTransit.nonzeroIndices)) else { return false }
        guard try countByKey(others) else { return false }
        if repeats.count > 0 { try sum(repeats: repeats) }
        return true
    }

    /// nil if a text needs the general path.
    private func withAllKeys(_ all: PartRows) throws -> PartRows? {
        var rows = all
        for key in keys where !key.term.hasDefault && rows.count > 0 {
            if key.term.isField || key.term.isHostOfField, case .field(let fields) = key.term.inputs[0] {
                rows = rows.subset(try inputs.positions(withAnyOf: fields, rows))
            } else {
                let codes = try key.evaluate(rows)
                guard codes.largest != KeyEvaluator.needsGeneralPath else { return nil }
                rows = rows.subset(codes.nonzeroIndices)
            }
        }
        return rows
    }

    private func sum(repeats: PartRows) throws {
        let (values, present) = try values(of: repeats)
        let rows = repeats.subset(present)
        let zeros = Vector(zeros: rows.count)
        let unread = KeyColumns(columns: keys.map { _ in zeros }, rowCount: rows.count)
        var hits = HitBatch(datagrams: rows.part.datagrams, datagramOfHit: rows.datagrams, keys: unread, values: values)
        hits.scales = try rows.part.stored.scales(of: rows.numbers)
        hits.decisions = Deduplicator.repeats(count: rows.count)
        counter.add(hits)
    }

    // MARK: Keys and values

    /// - Returns: false if nothing was counted because a key needs the general path.
    private func countByKey(_ matching: PartRows) throws -> Bool {
        guard matching.count > 0 else { return true }
        var rows = matching.subset(try rareKey?.evaluate(matching).nonzeroIndices)
        guard rows.count > 0 else { return true }
        guard var keys = try keyColumns(of: rows) else { return false }
        func retain(_ positions: Vector?) {
            rows = rows.subset(positions)
            keys = keys.subset(positions)
        }
        if !counter.skipsIncompleteKeys { retain(keys.completePositions) }
        let (values, present) = try values(of: rows)
        retain(present)

        let stored = rows.part.stored
        var hits = HitBatch(datagrams: rows.part.datagrams, datagramOfHit: rows.datagrams, keys: keys, values: values)
        hits.scales = try stored.scales(of: rows.numbers)
        if counter.readsPackets {
            hits.cachedRows = CachedRows(rows, in: cache)
            hits.decisions = counter.cachedDecisions(of: hits)
        }
        if hits.decisions == nil && counter.readsSources || counter.rateCorrections.affects(hits.datagrams) {
            hits.sources = try stored.sources(of: rows.numbers)
        }
        if hits.decisions == nil {
            if counter.observer != nil {
                hits.packets = PacketGroups(try rows.entirePackets(at: Vector(indicesBelow: rows.count)))
            } else if counter.readsPackets {
                hits.packets = try PacketGroups(rows, bySubnet: counter.readsSubnets)
            }
        }
        counter.add(hits)
        return true
    }

    /// nil if a text needs the general path.
    private func keyColumns(of samples: PartRows) throws -> KeyColumns? {
        let headers = keys.allSatisfy(\.dependsOnlyOnHeader) ? samples.fewerHeaders : nil
        let rows = headers ?? samples
        var columns: [Vector] = []
        for key in keys where columns.count < keys.count {
            if key.term.isField {
                columns += try inputs.columns(of: key.term.inputs[0], rows)
            } else {
                let codes = try key.evaluate(rows)
                guard codes.largest != KeyEvaluator.needsGeneralPath else { return nil }
                let presentCount = codes.count - codes.zeroCount
                if presentCount * Self.rowsPerRareKeyMin < codes.count { rareKey = key }
                // Without this key, the others do not matter.
                columns += repeatElement(codes, count: presentCount == 0 ? keys.count - columns.count : 1)
            }
        }
        return KeyColumns(
            columns: columns, rowCount: rows.count, rowOfHit: headers == nil ? nil : try samples.headers())
    }

    /// - Returns: the values of the rows that have one, and their positions or nil for all.
    private func values(of rows: PartRows) throws -> (values: HitValues, positions: Vector?) {
        if let bytesFactor {
            let lengths = try rows.column(.frameLength)
            if let factor = UInt8(exactly: bytesFactor),
                lengths.allAre(below: HitValues.integerLimit / max(1, Int(factor)))
            {
                return (
                    .integers(factor == 1 ? lengths : Vector(count: rows.count) { lengths[$0] &* UInt32(factor) }), nil
                )
            }
            return (.numbers(Array(count: lengths.count) { Double(lengths[$0]) * bytesFactor }), nil)
        }
        let operands = try value.evaluate(rows)
        let present = Vector(indicesBelow: operands.count) { operands[$0].isPresent }
        return (.numbers(Array(count: present.count) { HitBatch.value(of: operands[code: present[$0]]) }), present)
    }
}
