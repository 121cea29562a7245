// Computes the `ValueCodes` of one key for many rows, with the interpreter only where it is needed.

internal import Bytes
internal import FlowLanguage
internal import Vectors

final class KeyEvaluator {
    private let evaluator: TermEvaluator<UInt32>
    private let choices: ChoiceEvaluator?
    private let context: TermContext
    private let code: (_ component: RawSpan) -> UInt32
    /// nil unless the key depends only on fields, ports and labels.
    private let cache: ColumnCache?
    private let definedKeys: [String], position: Int, usesCurrentPorts: Bool

    /// Replaces the code of a text so long that the other components of its key decide where it is truncated, and of
    /// any text once the dictionary is full: the general path can make room within a part.
    static let needsGeneralPath = UInt32.max
    private static let bytesPerAllocation = 64

    init(_ terms: FlowTerms, at position: Int, of flow: CountedFlow, _ context: TermContext) {
        let term = terms.keys[position]
        let componentBytesMax = FlowLimits.packedKeyBytes / terms.keys.count
        let codes = flow.counter.codes
        let codeBytesMax = codes.byteCount + flow.counter.cells.bytesMax
        code = { component in
            let fits = component.byteCount <= componentBytesMax && codes.byteCount <= codeBytesMax
            return fits ? codes.code(of: component) : Self.needsGeneralPath
        }
        evaluator = TermEvaluator(term, context) { [code] in context.interpreter.withKey(term, in: $0, code) }
        choices = ChoiceEvaluator(ofKey: terms.keyChoices[position], context, code: code)
        cache = term.inputs.allSatisfy(\.isHeaderOrPort) && !term.readsOtherTables ? context.cache : nil
        definedKeys = flow.scan.definition.keys
        usesCurrentPorts = flow.scan.usesCurrentPorts
        self.position = position
        self.context = context
    }

    var term: FlowTerm { evaluator.term }
    var dependsOnlyOnHeader: Bool { evaluator.dependsOnlyOnHeader }

    func evaluate(_ rows: PartRows) throws -> Vector {
        if term.isHostOfField { return try context.hosts.evaluate(rows, context.inputs, evaluator) }
        let readsAgent = term.inputs.contains(.agent)
        // The key of a column lacks the translation of ifIndexes.
        let mayTranslate = readsAgent && rows.part.datagrams.agents.contains(where: \.isRenumbered)
        guard !mayTranslate, let cached = CachedRows(rows, in: cache) else { return try compute(rows) }
        let key = cached.key { hasher in
            hasher.combine(definedKeys)
            hasher.combine(context.traitsDigest)
            hasher.combine(position)
            hasher.combine(usesCurrentPorts)
            if readsAgent { hasher.combine(rows.part.agentDigest) }
            if term.readsLabels { hasher.combine(context.labelDigest) }
        }
        if let column = cached.cache.column(key, of: [UInt8].self) {
            // Any bytes are valid values.
            return column.values.map { code(unsafe $0.span.bytes) }.gathered(column.valueOfRow)
        }
        let codes = try compute(rows)
        if codes.largest != Self.needsGeneralPath { store(codes, as: key) }
        return codes
    }

    private func compute(_ rows: PartRows) throws -> Vector {
        guard let choices else { return try evaluator.evaluate(rows) }
        guard dependsOnlyOnHeader, let headers = rows.fewerHeaders else { return try choices.evaluate(rows) }
        return try choices.evaluate(headers).selected(rows.headers())
    }

    /// Codes are valid only within a scan, so the cache gets their components.
    private func store(_ codes: Vector, as key: Int) {
        var packed = Buffer()
        let column = DerivedColumn<[UInt8]>(codes) { row in
            packed.removeAll()
            context.inputs.codes.append(codes[row], to: &packed)
            // The bytes are copied at once.
            return packed.withBytes { unsafe $0.withUnsafeBytes { unsafe Array($0) } }
        }
        guard let column else { return }
        let allocatedBytes = column.values.reduce(0) { $0 + $1.count + Self.bytesPerAllocation }
        cache?.insert(column, as: key, allocatedBytes: allocatedBytes)
    }
}

extension TermInput {
    fileprivate var isHeaderOrPort: Bool {
        switch self {
        case .field, .template, .agent, .kind, .dataSource, .input, .output: true
        default: false
        }
    }
}
