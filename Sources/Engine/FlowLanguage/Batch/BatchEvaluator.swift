// Evaluates flow definitions over a batch of samples, expression by expression instead of sample by sample.
//
// Each distinct expression is a column (`BatchPlan`), computed on demand, only for the rows that need it, and once for
// all definitions. A filter narrows a set of rows. Functions and comparisons are the interpreter's own. Whenever a
// column cannot hold a row's value, the row is *undecided*, and the interpreter evaluates the whole definition for it.
// So the results equal those of `CompiledFlow.evaluate`, however samples are divided into batches.

internal import Bytes

///     evaluator.begin()
///     for flow in flows.indices { evaluator.match(flow, into: hits); … }
///     rows.removeAll()
package final class BatchEvaluator {
    let samples: SampleRows
    let plan: BatchPlan
    /// By column.
    var states: Slab<ColumnState>
    /// By column and row; valid where the row is present.
    var values: Slab<Value>
    /// By column and slot.
    var caches: Slab<CachedResult>
    var texts = TextPool()
    var scratch = Scratch()
    /// For each step of the current filter, the rows that reach it.
    private var reaching: Slab<RowSet>
    /// The values of the current definition's keys, and their number.
    private var keys: Slab<PerRow<Value>>, keyCount = 0
    private let interpreted = FlowMatch()

    /// - Parameter flows: must share their groups, maps and databases.
    package init(_ flows: [CompiledFlow], samples: SampleRows) {
        self.samples = samples
        let plan = BatchPlan(flows)
        let count = plan.columns.count
        states = Slab(repeating: ColumnState(), count: count)
        values = Slab(repeating: .null, count: max(1, count) * SampleRows.capacity)
        keys = Slab(repeating: PerRow(values), count: FlowLimits.keys)
        caches = Slab(repeating: CachedResult(), count: count * CachedResult.slots)
        reaching = Slab(repeating: 0, count: plan.steps.count)
        self.plan = plan
    }

    /// Must be called after the samples have changed.
    package func begin() {
        for column in states.indices { states[column] = ColumnState() }
        guard texts.isHalfFull else { return }
        texts.removeAll()
        for slot in caches.indices { caches[slot] = CachedResult() }
    }

    /// Appends the hits of a definition, in the order of their rows. Requires `hits.hasRoom`.
    /// - Parameter withNames: for a definition that uses names, returns the copy that is bound to those of a row's
    ///   agent; nil to use the definition as it is.
    package func match(_ flow: Int, into hits: FlowHits, withNames: (_ row: Int) -> CompiledFlow? = { _ in nil }) {
        let definition = plan.definitions[flow]
        let first = hits.count
        let candidates = definition.isForNotifications ? samples.notifications : samples.all & ~samples.notifications
        let rows = definition.hasColumns ? select(candidates, definition) : Selection(undecided: candidates)
        guard rows.present | rows.undecided != 0 else { return }
        keyCount = definition.keys.indices.count
        for key in 0..<keyCount { keys[key] = values(of: plan.lists[definition.keys.start + key]) }
        definition.flow.with { flow in
            var left = rows.present | rows.undecided
            while left != 0 {
                // All rows before the next undecided one.
                let undecided = left & rows.undecided
                let decided = left & ~undecided & (undecided &- 1)
                if decided != 0 { left ^= decided ^ appendHits(decided, definition.values, flow, to: hits) }
                guard left != 0 else { break }
                let row = left.trailingZeroBitCount
                interpret(row, definition.usesNames ? withNames(row) ?? flow : flow, into: hits)
                left &= left &- 1
            }
            hits.hashKeys(from: first, seed: flow.seed)
        }
    }

    @inline(never)
    private func interpret(_ row: Int, _ flow: CompiledFlow, into hits: FlowHits) {
        if samples.interpret(row, { flow.evaluate($0, in: $1, into: interpreted) }) {
            hits.append(interpreted, row: row)
        }
    }

    /// The rows that pass the filter and have all keys and the value.
    @inline(__always)
    private func select(_ candidates: RowSet, _ definition: BatchPlan.Definition) -> Selection {
        var rows = Selection(present: candidates & ~samples.named, undecided: candidates & samples.named)
        if definition.filterEntry >= 0 { rows.narrow(to: filter(rows.present, definition)) }
        for key in definition.keys.indices { rows.narrow(to: evaluate(plan.lists[key], rows.present)) }
        rows.narrow(to: evaluate(plan.lists[definition.values.start], rows.present))
        for further in definition.values.indices.dropFirst() {
            let undecided = evaluate(plan.lists[further], rows.present).undecided
            rows.narrow(to: Selection(present: rows.present & ~undecided, undecided: undecided))
        }
        return rows
    }

    /// A step leads only to steps with lower indices, so one pass sends all rows through the filter.
    private func filter(_ candidates: RowSet, _ definition: BatchPlan.Definition) -> Selection {
        let first = definition.steps.start
        var result = Selection()
        func send(_ rows: RowSet, to next: Int32) {
            if next >= 0 { reaching[first + Int(next)] |= rows } else if next == Test.accept { result.present |= rows }
        }
        send(candidates, to: definition.filterEntry)
        for index in definition.steps.indices.reversed() where reaching[index] != 0 {
            let step = plan.steps[index]
            let rows = reaching[index]
            let outcome = evaluate(step.column, rows)
            reaching[index] = 0
            result.undecided |= outcome.undecided
            send(outcome.present, to: step.onTrue)
            send(outcome.absent(among: rows), to: step.onFalse)
        }
        return result
    }

    /// Appends hits up to the first row that the interpreter must decide.
    /// - Returns: that row and the later ones.
    @inline(never)
    private func appendHits(_ rows: RowSet, _ list: BatchPlan.List, _ flow: CompiledFlow, to hits: FlowHits) -> RowSet {
        let program = flow.value
        let operands = values(of: plan.lists[list.start])
        let sample = PerRow(samples.rows)
        let items = PerHit(hits.items)
        let first = hits.count
        let hasOneNumber = flow.hasOneNumber
        var left = rows
        var end = first
        while left != 0 {
            let row = left.trailingZeroBitCount
            let operand = program.operand(operands[row], text: texts.bytes, probe: &scratch.probe)
            guard operand.isPresent else { break }
            if !hasOneNumber { setOperands(row, list, flow, of: end, in: hits) }
            items[end].row = Int32(truncatingIfNeeded: row)
            items[end].value = operand.number
            items[end].scale = sample[row].scale
            (left, end) = (left & (left &- 1), end &+ 1)
        }
        hits.count = packKeys(of: first..<end, hits)
        return hits.count == end ? left : rows & ~(RowSet(row: Int(items[hits.count].row)) &- 1)
    }

    /// - Returns: the first hit whose key is too long, because the interpreter truncates texts near the limit; else the
    ///   end of the range.
    @inline(never)
    private func packKeys(of range: Range<Int>, _ hits: FlowHits) -> Int {
        let items = PerHit(hits.items)
        let columns = SlabWindow<32, PerRow<Value>>(keys)
        let keyCount = keyCount
        let byteCountMax = FlowLimits.packedKeyBytes &- KeyTag.fixedBytesMax &* keyCount
        var hit = range.lowerBound
        hits.keys.write { packed in
            while hit < range.upperBound {
                let row = Int(items[hit].row)
                let before = packed
                for key in 0..<keyCount { packed.pack(columns[key][row], text: texts.bytes) }
                guard packed.count &- before.count <= byteCountMax else {
                    packed = before
                    return
                }
                (items[hit].keyOffset, items[hit].key.byteCount) = (
                    Int32(truncatingIfNeeded: before.count), packed.count &- before.count
                )
                packed.appendPadding()
                hit &+= 1
            }
        }
        return hit
    }

    @inline(never)
    private func setOperands(_ row: Int, _ list: BatchPlan.List, _ flow: CompiledFlow, of hit: Int, in hits: FlowHits) {
        for (index, entry) in list.indices.enumerated() {
            let column = plan.lists[entry]
            let value = states[column].rows.present & RowSet(row: row) != 0 ? values(of: column)[row] : .null
            hits.setOperand(
                index, of: hit, flow.program.values[index].operand(value, text: texts.bytes, probe: &scratch.probe))
        }
    }
}
