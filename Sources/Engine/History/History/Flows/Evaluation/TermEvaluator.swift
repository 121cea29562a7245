// Evaluates one term of a definition for many rows. The interpreter runs once for each distinct combination of the
// term's inputs, and all other rows look its result up. The addresses of a range count as one; see `InputNumbering`.

internal import Bytes
internal import FlowLanguage
internal import Labels
internal import SFlow
internal import Vectors
internal import Workloads

/// What the terms of one definition share.
final class TermContext {
    let inputs: InputColumns
    let interpreter: TermInterpreter
    let addressTables: AddressTables
    /// nil if the scan computes everything anew.
    let cache: ColumnCache?
    private(set) lazy var hosts = HostCodes(HostLookup(compiled, past: facts), codes: inputs.codes)
    /// Keys depend on the traits as they do on their text.
    let traitsDigest: Int
    private(set) lazy var labelDigest = hashLabels()
    private let labels: LabelTable, facts: PastFacts?
    let compiled: CompiledFlow
    private let cells: CellTable
    /// The size of the results that all terms retain.
    fileprivate var retainedBytes = 0
    /// The times at which labels, hosts or traits change.
    fileprivate let factChanges: [Int64]
    private let names: ScannedNames
    private let table = SampleTable()
    private var bytes = Buffer()

    init(_ flow: CountedFlow, _ selection: Selection, _ context: ScanContext) {
        let periods = flow.compiled.usesWorkloads ? selection.bounds.flatMap(context.workloads.periods) : nil
        inputs = InputColumns(codes: flow.counter.codes, periods: periods)
        names = ScannedNames(context.topology, usesCurrentPorts: flow.scan.usesCurrentPorts)
        labels = context.labels ?? LabelTable()
        facts = selection.facts
        interpreter = TermInterpreter(
            flow.compiled.bound(to: names), routes: context.routes, workloads: context.workloads,
            labels: labels, past: facts)
        addressTables = AddressTables(flow.compiled, workloads: context.workloads, labels: labels, past: facts)
        let traitChanges: Set<Int64> = flow.scan.definition.traits?.changeTimes ?? []
        factChanges = traitChanges.union(selection.facts?.keyChangeTimes ?? []).sorted()
        compiled = flow.compiled
        traitsDigest = flow.scan.definition.traits.hashValue ^ flow.scan.definition.customFields.hashValue
        cells = flow.counter.cells
        cache = flow.scan.reusesColumns ? context.ownStore.columnCache : nil
    }

    /// Terms may use a quarter of the cells' limit, or half of it while the cells leave that much free.
    fileprivate var isFull: Bool { retainedBytes > cells.bytesMax / (cells.hasRoom ? 2 : 4) }

    private func hashLabels() -> Int {
        var hasher = Hasher()
        hasher.combine(cache?.version(of: labels))
        facts?.hashLabels(into: &hasher)
        return hasher.finalize()
    }

    /// Whether all ports have the value of their device, as is usual for `pod` and `site`.
    fileprivate func isLabelOfDevices(_ name: String) -> Bool {
        if let past = facts?.labels[name] { return past.devices.values.allSatisfy { $0.groups.isEmpty } }
        return labels.devices.values.allSatisfy { device in device.portSets.allSatisfy { $0[name] == nil } }
    }

    func dependsOnlyOnHeader(_ term: FlowTerm) -> Bool { term.dependsOnlyOnHeader && factChanges.isEmpty }

    /// Sets the interpreter to each of these rows in turn, and calls `body` with its sample.
    /// - Parameter columns: the term's inputs for all rows.
    fileprivate func visit(
        _ positions: Vector, of rows: PartRows, for term: FlowTerm, _ columns: [Vector], readsTime: Bool,
        _ body: (RawSpan) -> Void
    ) throws {
        let readsDatagram = readsTime || term.inputs.contains(.agent) || term.inputs.contains(.workloads)
        let fields = term.inputs.indices.filter { term.inputs[$0].dependsOnlyOnHeader }
        if !term.readsOnlyFields {
            try rows.part.stored.load(
                rows.samples(at: positions), into: table, withHeaders: term.readsPacket,
                withRecords: term.inputs.contains(.records))
        }
        for (index, position) in positions.enumerated() {
            if readsDatagram { begin(rows.part.datagrams[Int(rows.datagrams[code: position])]) }
            if term.readsOnlyFields {
                // Each input of such a term has one column.
                for field in fields { set(field, of: term, to: columns[field][code: position]) }
                body(RawSpan())
            } else {
                restore(index)
                bytes.withBytes(body)
            }
        }
    }

    private func begin(_ datagram: ScannedDatagram) {
        names.current = datagram.agent
        interpreter.facts.beginDatagram(of: names.address(of: datagram.agent), arrival: datagram.entry.arrival)
    }

    private func set(_ input: Int, of term: FlowTerm, to code: UInt32) {
        bytes.removeAll()
        inputs.codes.append(code, to: &bytes)
        bytes.withBytes { interpreter.setInput(input, of: term, to: $0) }
    }

    private func restore(_ index: Int) {
        bytes.removeAll()
        table.restoreSample(index, sequenceNumber: 0, to: &bytes)
        interpreter.facts.beginPacketSample(table[index].flowSample)
        var collector = RecordCollector(facts: interpreter.facts)
        bytes.withBytes { decodeSample($0, at: 0, into: &collector) }
    }
}

final class TermEvaluator<Result: BitwiseCopyable> {
    let term: FlowTerm
    private let context: TermContext
    private let interpret: (_ sample: RawSpan) -> Result
    private let readers: Set<AddressReader>
    private var known: InputNumbering
    /// By the number of the inputs.
    private var results: [Result] = []
    /// The generation of the value codes in the cached results.
    private var generation: Int?
    /// 1 for each result that depends on the time. Few labels and hosts change, so only their rows are evaluated again,
    /// by an evaluator that has the time as a further input.
    private var isChanging = Vector()
    private var byTime: TermEvaluator?
    private let readsTime: Bool
    /// Whether all interfaces of an agent have the same result. A large fabric has few samples for each of them.
    private lazy var ignoresIfIndex = term.portLabel.map(context.isLabelOfDevices) ?? false
    private var retainedBytes = 0 { didSet { context.retainedBytes += retainedBytes - oldValue } }

    /// - Parameter readers: what `interpret` reads of the term's value, if that is an address.
    init(
        _ term: FlowTerm, _ context: TermContext, readBy readers: Set<AddressReader> = [.entire],
        readsTime: Bool = false,
        interpret: @escaping (_ sample: RawSpan) -> Result
    ) {
        self.readsTime = readsTime
        self.term = term
        self.context = context
        self.interpret = interpret
        self.readers = readers
        known = InputNumbering(readers: context.compiled.readers(ofInputsOf: term, readBy: readers), context)
    }

    var dependsOnlyOnHeader: Bool { context.dependsOnlyOnHeader(term) }

    /// One result for each row.
    func evaluate(_ rows: PartRows) throws -> [Result] {
        if dependsOnlyOnHeader, let headers = rows.fewerHeaders {
            return try evaluate(headers).selected(rows.headers())
        }
        var columns = try term.inputs.flatMap { try self.columns(of: $0, rows) }
        if readsTime {
            let arrivals = rows.part.datagrams.arrivals.gathered(rows.datagrams)
            columns.append(arrivals.map { time in UInt32(context.factChanges.partitionPoint { $0 <= time }) })
        }
        if generation != context.inputs.codes.generation { forget(width: columns.count) }
        defer {
            retainedBytes = known.byteCount + results.count * (MemoryLayout<Result>.stride + MemoryLayout<UInt32>.size)
            if !isReusable { forget(width: columns.count) }
        }

        let numbers = known.numbers(columns, count: rows.count)
        let new = numbers.firstIndices(of: results.count..<known.count)
        for start in stride(from: 0, to: new.count, by: HeaderBlock.countMax) {
            let positions = Vector(new[start...].prefix(HeaderBlock.countMax))
            try context.visit(positions, of: rows, for: term, columns, readsTime: readsTime) {
                results.append(interpret($0))
                isChanging.append(context.interpreter.takeDependenceOnTime() && !readsTime ? 1 : 0)
            }
        }
        var found = results.gathered(numbers)
        if !context.factChanges.isEmpty {
            try correct(&found, at: isChanging.gathered(numbers).indices(equalTo: 1), of: rows)
        }
        return found
    }

    private func columns(of input: TermInput, _ rows: PartRows) throws -> [Vector] {
        let columns = try context.inputs.columns(of: input, rows)
        guard input == .input || input == .output, ignoresIfIndex else { return columns }
        // Unknown and internal interfaces have no labels, so they remain distinct from the others.
        return columns.map { ports in
            Vector(count: ports.count) { ports[$0] < SamplePart.ifIndexLimit ? min(ports[$0], 1) : ports[$0] }
        }
    }

    private func correct(_ found: inout [Result], at positions: Vector, of rows: PartRows) throws {
        guard !positions.isEmpty else { return }
        let evaluator = byTime ?? TermEvaluator(term, context, readBy: readers, readsTime: true, interpret: interpret)
        byTime = evaluator
        for (position, result) in zip(positions, try evaluator.evaluate(rows.subset(positions))) {
            found[Int(position)] = result
        }
    }

    private var isReusable: Bool {
        // A damaged part interrupts the evaluation.
        let isComplete = results.count == known.count
        return isComplete && !context.isFull && !term.inputs.contains(where: \.isLocalToPart)
    }

    private func forget(width: Int) {
        known.removeAll(width: width)
        results = []
        isChanging = []
        retainedBytes = 0
        generation = context.inputs.codes.generation
    }
}

/// Gives the facts of a sample the positions of its records.
private struct RecordCollector: FlowSampleVisitor {
    let facts: SampleFacts

    mutating func beginFlowSample(_ sample: FlowSample) -> Bool { true }
    mutating func beginDiscardedPacket(_ sample: DiscardedPacket) -> Bool { true }
    mutating func endFlowSample(in datagram: RawSpan) {}

    mutating func flowRecord(_ layout: FlowLayoutID, at body: Range<Int>, in datagram: RawSpan) {
        facts.record(layout, at: body)
    }
}
