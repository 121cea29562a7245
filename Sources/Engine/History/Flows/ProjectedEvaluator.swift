// Counts the samples of compact frames if their cells depend only on their headers. The definition is then evaluated
// once per scan for all headers that agree in what it reads. `FrameEvaluator` takes the other queries and frames.

internal import Bytes
internal import FlowLanguage
internal import Packets

final class ProjectedEvaluator {
    private struct Datagram: BitwiseCopyable {
        let arrival: Int64, weight: Int, firstSample: Int, endSample: Int
    }

    private let counter: FlowCounter
    private let frame: ProjectedFrame
    /// By shape.
    private let caches: [HeaderCache]
    private let search: AddressSearch?
    private let bytesFactor: Double?, function: ValueFunction
    private var datagrams = Slab<Datagram>()
    /// By header: the number of a selected sample plus one, and the result.
    private var examples = Buffer(), results = Buffer()
    /// Rows of the current table.
    private var missed = Slab<Int>()
    private var header = Buffer(), restored = Buffer(), terms = Buffer()
    private let matches = Matches()
    private var evaluator: DatagramEvaluator<Matches>

    /// Of one header, in lookups of a cached result.
    private static let evaluationCost = 16

    /// nil if the query reads more than headers.
    init?(_ definition: CompiledFlow, _ context: ScanContext, counter: FlowCounter) {
        let inputs = FlowInputs(definition)
        guard !counter.readsSource, !inputs.readsSource, !inputs.readsLengths, !definition.usesWorkloads,
            !definition.definition.dropped,
            let projection = HeaderProjection(definition)
        else { return nil }
        (self.counter, frame) = (counter, ProjectedFrame(projection))
        (bytesFactor, function) = (inputs.bytesFactor, definition.valueFunction)
        evaluator = DatagramEvaluator(definition, context, consumer: matches)
        search = RequiredAddresses(filter: definition.definition.filter).map(AddressSearch.init)
        caches = FastPathShape.all.map { HeaderCache(offsets: projection.offsets(of: $0)) }
    }

    /// - Returns: false, and nothing is counted, once there are so many cells that they are renumbered.
    func count(
        _ entries: [CompactEntry], sampleCount: Int, from reader: ColumnReader, of part: HistorySnapshot.Part,
        in scan: DatagramScan
    )
        throws -> Bool
    {
        guard counter.generation == 0, !counter.cells.isFull else { return false }
        guard let first = entries.lazy.compactMap({ scan.select($0.entry, of: part) }).first else { return true }
        try frame.readSamples(from: reader, count: sampleCount)
        findExamples(in: entries, of: part, scan)
        evaluator.begin(first)
        _ = results.reset(to: frame.headerCount, of: HeaderResult.self)
        try frame.readHeaders(from: reader) { findResults(of: $0, reader.columns) }
        guard !counter.cells.isFull else { return false }
        if function == .rate { countRates() } else if let anyOperand = matches.anyOperand { countSamples(anyOperand) }
        return true
    }

    @inline(never)
    private func findExamples(in entries: [CompactEntry], of part: HistorySnapshot.Part, _ scan: DatagramScan) {
        let samples = frame.samples
        let examples = examples.reset(to: frame.headerCount, of: UInt32.self)
        datagrams.removeAll()
        for one in entries {
            guard let weight = scan.weight(of: one.entry, in: part) else { continue }
            datagrams.append(
                Datagram(
                    arrival: one.entry.arrival, weight: weight, firstSample: one.firstItem,
                    endSample: one.items.upperBound))
            for index in one.items where samples[index].isFlowSample {
                examples[Int(samples[index].header)] = UInt32(truncatingIfNeeded: index &+ 1)
            }
        }
    }

    @inline(never)
    private func findResults(of table: ProjectedFrame.HeaderTable, _ columns: borrowing TableColumns) {
        let cache = table.shape.map { caches[Int($0.number)] }
        let headers = table.headers
        let examples = examples.view(of: UInt32.self)
        let results = results.view(of: HeaderResult.self)
        if let rows = search?.rows(of: columns, table.format, countMax: headers.count / Self.evaluationCost) {
            for row in rows where examples[Int(headers[row])] != 0 { missed.append(row) }
            return evaluateMissed(of: table, columns, nil)
        }
        cache?.begin(columns)
        for start in stride(from: 0, to: headers.count, by: 32) {
            let rows = start..<min(start + 32, headers.count)
            if let cache {
                cache.lookUp(rows) { row, result in
                    results[Int(headers[row])] = result
                    if result.code == 0, examples[Int(headers[row])] != 0 { missed.append(row) }
                }
            } else {
                for row in rows where examples[Int(headers[row])] != 0 { missed.append(row) }
            }
            if missed.count >= 32 || rows.upperBound == headers.count { evaluateMissed(of: table, columns, cache) }
        }
    }

    @inline(never)
    private func evaluateMissed(
        of table: ProjectedFrame.HeaderTable, _ columns: borrowing TableColumns, _ cache: HeaderCache?
    ) {
        let isCount = function == .count
        for index in missed.indices {
            let number = Int(table.headers[missed[index]])
            let sample = frame.samples[Int(examples[row: number, as: UInt32.self]) - 1]
            results[row: number] = HeaderResult(code: 1)
            header.removeAll()
            restored.removeAll()
            columns.appendRow(missed[index], to: &header)
            SampleFrame.restore(sample.compact, header: 0..<Int(table.format.length), of: header, to: &restored)
            restored.withBytes { evaluator.add(sample: $0, isInferredEgress: false, label: number) }
        }
        evaluator.flush()
        matches.keys.withBytes { keys in
            counter.findCells(matches.keyRanges, of: keys) { index, cell in
                let (header, operand) = matches.items[index]
                results[row: header] = HeaderResult(
                    operand: isCount ? operand.hash : operand.number.bitPattern, code: UInt32((cell ?? -1) + 3))
            }
        }
        for index in missed.indices {
            cache?.insert(results[row: Int(table.headers[missed[index]])], forRow: missed[index])
        }
        missed.removeAll()
        matches.removeAll()
    }

    /// Takes a few datagrams at a time: the first pass finds and prefetches their cells, and the second adds to them.
    @inline(never)
    private func countRates() {
        let samples = frame.samples
        let results = results.view(of: HeaderResult.self)
        let bytesFactor = bytesFactor
        let counter = counter
        for start in stride(from: 0, to: datagrams.count, by: 16) {
            let group = start..<min(start + 16, datagrams.count)
            let first = datagrams[start].firstSample
            let end = datagrams[group.upperBound - 1].endSample
            guard (first..<end).contains(where: { results[Int(samples[$0].header)].cell >= 0 }) else { continue }
            let terms = terms.reset(to: end - first, of: RateTerm.self)
            for index in terms.indices {
                let sample = samples[first &+ index]
                let result = results[Int(sample.header)]
                terms[index] = RateTerm(
                    cell: sample.isFlowSample ? result.cell : -1,
                    value: bytesFactor.map { Double(sample.frameLength) * $0 } ?? Double(bitPattern: result.operand),
                    scale: Double(sample.compact.scale))
            }
            counter.prefetchCells(of: terms)
            for number in group {
                let datagram = datagrams[number]
                counter.begin(arrival: datagram.arrival, weight: datagram.weight)
                counter.addRates(datagram.firstSample &- first..<datagram.endSample &- first) { terms[$0] }
            }
        }
    }

    @inline(never)
    private func countSamples(_ anyOperand: FlowOperand) {
        let samples = frame.samples
        let results = results.view(of: HeaderResult.self)
        let isCount = function == .count
        for number in datagrams.indices {
            let datagram = datagrams[number]
            counter.begin(arrival: datagram.arrival, weight: datagram.weight)
            for index in datagram.firstSample..<datagram.endSample {
                counter.prefetch(cell: results[Int(samples[min(index &+ 16, samples.count &- 1)].header)].cell)
                let sample = samples[index]
                let found = results[Int(sample.header)]
                guard sample.isFlowSample, found.code >= 2 else { continue }
                var operand = anyOperand
                if isCount { operand.hash = found.operand } else { operand.number = Double(bitPattern: found.operand) }
                if let bytesFactor { operand.number = Double(sample.frameLength) * bytesFactor }
                counter.add(operand, scale: sample.compact.scale, to: found.cell < 0 ? nil : found.cell)
            }
        }
    }
}

private final class Matches: HitConsumer {
    let readsPackets = false
    private(set) var items: [(header: Int, operand: FlowOperand)] = [], keyRanges: [Range<Int>] = []
    private(set) var keys = Buffer()
    /// Any of the operands so far, which differ only in what a result has.
    private(set) var anyOperand: FlowOperand?

    func begin(_ datagram: ScannedDatagram) {}

    func consume(_ hit: SampleHit, key: RawSpan, label: Int) {
        items.append((label, hit.operand))
        keyRanges.append(keys.count..<keys.count + key.byteCount)
        keys.append(bytes: key)
        anyOperand = hit.operand
    }

    func removeAll() {
        items.removeAll(keepingCapacity: true)
        keyRanges.removeAll(keepingCapacity: true)
        keys.removeAll()
    }
}
