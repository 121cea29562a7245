// Counts the samples of compact frames. The definition is evaluated for the first sample with each header. Later ones
// share that result if they agree in all else that the definition reads, and mostly its cell too.

internal import Bytes
internal import FlowLanguage
internal import NetworkModel
internal import SFlow
internal import Workloads

final class FrameEvaluator: HitConsumer {
    private struct Result: BitwiseCopyable {
        /// The sample that was evaluated, and the number of its agent in the frame.
        var sample: Int32, agent: Int32
        /// The position of its key; negative if the sample does not match.
        var keyStart: Int32 = -1, keyCount: Int32 = 0
        /// The cell of the last sample that was counted, which is valid for this `context`.
        var cell: Int32 = 0, context: Int32 = -1
        var source = DataSource(classNumber: 0, index: 0)
        /// The bits of the operand's number, or its hash for `count:`.
        var operand: UInt64 = 0

        var key: Range<Int> { Int(keyStart)..<Int(keyStart) &+ Int(keyCount) }
    }

    private let counter: FlowCounter
    private let inputs: FlowInputs
    private let addresses: RequiredAddresses?
    private let isForNotifications: Bool, isCount: Bool
    private var datagrams: [(datagram: ScannedDatagram, samples: Range<Int>, agent: Int32)] = []
    /// The number of the result of each sample of these datagrams, and that of each header plus one.
    private var resultOfSample = Buffer(), resultOfHeader = Buffer()
    private var results = Buffer(), keys = Buffer()
    /// Any of the operands, which differ only in what a result has.
    private var anyOperand: FlowOperand?
    /// By result: custom flows, which have their data source and sampling rate in their body.
    private var namedHits: [Int: SampleHit] = [:]
    /// By result, if the counter reads packets.
    private var packets = Buffer()
    private var restored = Buffer()
    /// Set if the definition reads workloads that change during the scan. A result is then shared only within its
    /// period.
    private let periods: OwnershipPeriods?
    private var period: Int?, periodOfResult: [Int] = []

    private static let keyBytesMax = 4 << 20

    init(_ definition: CompiledFlow, counter: FlowCounter, periods: OwnershipPeriods?) {
        self.periods = periods
        self.counter = counter
        inputs = FlowInputs(definition)
        addresses = RequiredAddresses(filter: definition.definition.filter)
        isCount = definition.valueFunction == .count
        isForNotifications = definition.definition.dropped
    }

    /// - Parameter evaluator: has this object as its consumer.
    func count(
        _ entries: [CompactEntry], of frame: SampleFrame, with evaluator: inout DatagramEvaluator<FrameEvaluator>,
        select: (Entry) -> ScannedDatagram?
    ) {
        var agent: Int32 = 0
        var scanned: ScannedAgent?
        for entry in entries {
            guard let datagram = select(entry.entry) else { continue }
            if datagrams.isEmpty { resultOfHeader.append(zeros: 4 * frame.headerCount) }
            if datagram.agent !== scanned { (agent, scanned) = (agent + 1, datagram.agent) }
            datagrams.append((datagram, entry.items, agent))
            evaluator.begin(datagram)
            period = periods?.number(at: entry.entry.arrival)
            for index in entry.items { resultOfSample.append(result(of: index, in: frame, agent: agent, &evaluator)) }
            if keys.count > FrameEvaluator.keyBytesMax { finish(frame, &evaluator) }
        }
        finish(frame, &evaluator)
    }

    /// Negative for a sample of another kind than the definition's, or without the addresses that it requires.
    @inline(__always)
    private func result(
        of index: Int, in frame: SampleFrame, agent: Int32, _ evaluator: inout DatagramEvaluator<FrameEvaluator>
    ) -> Int32 {
        let sample = frame[index]
        let header = frame.headerNumber(of: index)
        guard sample.flags.contains(.notification) == isForNotifications, !sample.flags.contains(.description) else {
            return -1
        }
        let known = resultOfHeader[row: header, as: Int32.self] &- 1
        if known >= 0, sample.isCommon, agrees(sample, of: agent, with: Int(known), in: frame) { return known }
        if let addresses, !frame.sample(index, mayHave: addresses) { return -1 }
        let number = Int32(truncatingIfNeeded: results.count / MemoryLayout<Result>.size)
        if sample.isCommon { resultOfHeader[row: header] = number &+ 1 }
        results.append(Result(sample: Int32(truncatingIfNeeded: index), agent: agent))
        if readsPackets { packets.append(PacketIdentity()) }
        if let period { periodOfResult.append(period) }
        restored.removeAll()
        frame.restoreSample(index, sequenceNumber: 0, to: &restored)
        restored.withBytes {
            evaluator.add(sample: $0, isInferredEgress: sample.flags.contains(.isInferredEgress), label: Int(number))
        }
        return number
    }

    @inline(__always)
    private func agrees(_ sample: CompactSample, of agent: Int32, with number: Int, in frame: SampleFrame) -> Bool {
        if let period, period != periodOfResult[number] { return false }
        guard inputs.readsSource || inputs.readsLengths || frame.hasRecords else { return true }
        let result: Result = results[row: number]
        let other = frame[Int(result.sample)]
        let own = sample.predicted
        let known = other.predicted
        if inputs.readsSource, agent != result.agent || !sample.hasSource(of: other) { return false }
        if inputs.readsLengths,
            (own.frameLength, own.stripped, own.packetSequence) != (
                known.frameLength, known.stripped, known.packetSequence
            )
        {
            return false
        }
        return !frame.hasRecords
            || own.records == known.records && sample.flags.contains(.hasRecords) == other.flags.contains(.hasRecords)
    }

    private func finish(_ frame: SampleFrame, _ evaluator: inout DatagramEvaluator<FrameEvaluator>) {
        evaluator.flush()
        if !counter.readsSource || counter.numbersKeys { findCells() }
        let last = resultOfSample.count / 4 - 1
        func result(at position: Int) -> Int { Int(resultOfSample[row: min(position, last), as: Int32.self]) }
        var position = 0
        for index in datagrams.indices {
            guard let anyOperand else { break }
            let agent = datagrams[index].agent
            counter.begin(datagrams[index].datagram)
            for sample in datagrams[index].samples {
                results.prefetch(result(at: position &+ 24) &* MemoryLayout<Result>.size &+ 16)
                packets.prefetch(result(at: position &+ 24) &* MemoryLayout<PacketIdentity>.size)
                counter.prefetch(cell: Int(results[row: max(0, result(at: position &+ 12)), as: Result.self].cell))
                if result(at: position) >= 0 {
                    count(frame[sample], as: result(at: position), agent: agent, anyOperand)
                }
                position &+= 1
            }
        }
        anyOperand = nil
        datagrams.removeAll(keepingCapacity: true)
        resultOfSample.removeAll()
        resultOfHeader.removeAll()
        results.removeAll()
        packets.removeAll()
        periodOfResult.removeAll(keepingCapacity: true)
        keys.removeAll()
        namedHits = [:]
    }

    private func findCells() {
        let count = results.count / MemoryLayout<Result>.size
        var numbers: [Int] = []
        var ranges: [Range<Int>] = []
        for first in stride(from: 0, to: count, by: 64) {
            numbers.removeAll(keepingCapacity: true)
            ranges.removeAll(keepingCapacity: true)
            for number in first..<min(first + 64, count) where results[row: number, as: Result.self].keyStart >= 0 {
                numbers.append(number)
                ranges.append(results[row: number, as: Result.self].key)
            }
            keys.withBytes { keys in
                counter.findCells(ranges, of: keys) { index, cell in
                    var result: Result = results[row: numbers[index]]
                    (result.cell, result.context, result.agent) = (Int32(cell ?? -1), context(isIngress: false), 0)
                    results[row: numbers[index]] = result
                }
            }
        }
    }

    @inline(__always)
    private func context(isIngress: Bool) -> Int32 {
        Int32(truncatingIfNeeded: counter.generation) &<< 1 | (isIngress ? 1 : 0)
    }

    @inline(__always)
    private func count(_ sample: CompactSample, as number: Int, agent: Int32, _ anyOperand: FlowOperand) {
        var result: Result = results[row: number]
        guard result.keyStart >= 0 else { return }
        let key = result.key
        if sample.flags.contains(.named) {
            if let hit = namedHits[number] {
                keys.withBytes { counter.consume(hit, key: $0.extracting(key), label: 0) }
            }
            return
        }
        var operand = anyOperand
        var source = result.source
        var isIngress = false
        var agent = agent
        if isCount { operand.hash = result.operand } else { operand.number = Double(bitPattern: result.operand) }
        if let factor = inputs.bytesFactor, sample.isCommon {
            operand.number = Double(sample.predicted.frameLength) * factor
        }
        if !counter.readsSource {
            agent = 0
        } else if isForNotifications {
            source = sample.dataSource
        } else {
            (source, isIngress) = (sample.flowSample.portOrDataSource, sample.flowSample.direction == .ingress)
        }
        if readsPackets || counter.numbersKeys {
            let hit = SampleHit(
                source: source, sourceName: nil, isIngress: isIngress, operand: operand, scale: sample.scale,
                input: sample.flowSample.input.ifIndex ?? 0, output: sample.flowSample.output.ifIndex ?? 0,
                packet: readsPackets ? packets[row: number] : PacketIdentity())
            let isNumbered = result.context == context(isIngress: false) && result.cell >= 0
            let keyNumber = isNumbered ? Int(result.cell) : nil
            return keys.withBytes { counter.consume(hit, key: $0.extracting(key), number: keyNumber) }
        }
        if result.context != context(isIngress: isIngress) || result.agent != agent || result.source != source {
            let cell = keys.withBytes {
                counter.cell(of: $0.extracting(key), source: source, isIngress: isIngress)
            }
            (result.cell, result.context, result.agent, result.source) = (
                Int32(cell ?? -1), context(isIngress: isIngress), agent, source
            )
            results[row: number] = result
        }
        counter.add(operand, scale: sample.scale, to: result.cell < 0 ? nil : Int(result.cell))
    }

    // MARK: HitConsumer

    var readsPackets: Bool { counter.readsPackets }

    func begin(_ datagram: ScannedDatagram) {}

    func consume(_ hit: SampleHit, key: RawSpan, label: Int) {
        results[row: label, as: Result.self].keyStart = Int32(keys.count)
        results[row: label, as: Result.self].keyCount = Int32(key.byteCount)
        keys.append(bytes: key)
        results[row: label, as: Result.self].operand = isCount ? hit.operand.hash : hit.operand.number.bitPattern
        anyOperand = hit.operand
        if readsPackets { packets[row: label] = hit.packet }
        if hit.sourceName != nil { namedHits[label] = hit }
    }
}
