// An `EndKey` that a filter compares. It reads many fields, so its value is computed once for each row, however many
// comparisons there are. Each of those then runs once for each distinct value, or range of addresses.

internal import Bytes
internal import FlowLanguage
internal import Vectors

final class ComparedEndKey {
    private let context: TermContext
    private let evaluate: (PartRows) throws -> Vector
    /// Numbers the distinct ``ValueCodes``, which are valid in one generation.
    private var values: InputNumbering
    private var generation: Int?
    /// By the index of the comparison, and then by the number of the value.
    private var results: [Int: [Bool]] = [:]
    /// The number of each current row's value, as far as comparisons have needed it.
    private var numbers = Vector()
    private var pendingCount = 0
    private var component = Buffer()

    private static let pending = UInt32.max
    /// Beyond this, the values and their results are discarded after the current rows.
    private static let retainedBytesMax = 4 << 20

    init(_ key: EndKeyTerm, comparisons: [FilterTerm], _ context: TermContext) {
        let dictionary: ValueCodes = context.inputs.codes
        let code: (RawSpan) -> UInt32 = { dictionary.code(of: $0) }
        self.context = context
        values = InputNumbering(readers: [Set(comparisons.flatMap(context.compiled.readers(ofEndKeyOf:)))], context)
        if let choices = ChoiceEvaluator(ofKey: key.choice, context, code: code) {
            evaluate = choices.evaluate
        } else {
            evaluate = TermEvaluator(key.term, context) { context.interpreter.withKey(key.term, in: $0, code) }.evaluate
        }
    }

    /// Must be called before other rows are compared.
    func forgetRows() {
        numbers = []
        let isFull: Bool = values.byteCount + values.count * results.count > Self.retainedBytesMax
        guard isFull || generation != context.inputs.codes.generation else { return }
        values.removeAll(width: 1)
        results = [:]
        generation = context.inputs.codes.generation
    }

    /// - Parameter positions: those of the rows that reach the comparison; nil for all.
    func results(of comparison: FilterTerm, index: Int, at positions: Vector?, of rows: PartRows) throws -> [Bool] {
        let numbers: Vector = try numbers(at: positions, of: rows)
        var known: [Bool] = results.removeValue(forKey: index) ?? []
        for number in known.count..<values.count {
            component.removeAll()
            context.inputs.codes.append(values[number, 0], to: &component)
            known.append(component.withBytes { context.interpreter.isTrue(comparison, ofEndKey: $0) })
        }
        if known.count * (results.count + 1) <= 2 * Self.retainedBytesMax { results[index] = known }
        return known.gathered(numbers)
    }

    private func numbers(at positions: Vector?, of rows: PartRows) throws -> Vector {
        if numbers.isEmpty {
            numbers = Vector(repeating: Self.pending, count: rows.count)
            pendingCount = rows.count
        }
        let pending: Vector = pendingCount > 0 ? numbers.selected(positions).indices(equalTo: Self.pending) : []
        if !pending.isEmpty {
            let missing: Vector = positions?.gathered(pending) ?? pending
            let codes: Vector = try evaluate(rows.subset(missing))
            numbers.scatter(values.numbers([codes], count: codes.count), to: missing)
            pendingCount -= missing.count
        }
        return numbers.selected(positions)
    }
}
