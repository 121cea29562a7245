// Applies a definition's filter to the rows of a part. Each comparison is evaluated for the rows that reach it.

internal import FlowLanguage
internal import Vectors

struct FilterEvaluator {
    private enum Method {
        case byInputs(TermEvaluator<Bool>)
        case byValue(ComparedEndKey)
    }

    private struct Comparison {
        let term: FilterTerm
        let method: Method
        let onTrue: UInt32, onFalse: UInt32
        /// For each 16-bit number, whether an address that ends with it can match.
        var isWantedSuffix: [Bool]?
    }

    private let comparisons: [Comparison]
    private let endKeys: [ComparedEndKey]
    private let firstState: UInt32
    private let inputs: InputColumns
    private let dependsOnlyOnHeader: Bool
    private let text: String?, traitsDigest: Int
    /// nil unless the filter searches for addresses, and reads nothing but its part.
    private let cache: ColumnCache?

    /// The other states of a row are the indices of comparisons.
    private static let accepted = UInt32.max, rejected = UInt32.max - 1
    /// Each table of suffixes takes 64 kB.
    private static let suffixTablesMax = 64

    init(_ terms: FlowTerms, text: String?, _ context: TermContext) {
        self.text = text
        traitsDigest = context.traitsDigest
        inputs = context.inputs
        let isSearch = terms.comparisons.contains { $0.addressSuffixes != nil }
        cache = isSearch && terms.comparisons.allSatisfy(\.subject.readsOnlyItsPart) ? context.cache : nil
        firstState = Self.state(terms.firstStep)
        dependsOnlyOnHeader = terms.comparisons.map(\.subject).allSatisfy(context.dependsOnlyOnHeader)
        let endKeys: [ComparedEndKey] = terms.comparedEndKeys.enumerated().map { index, key in
            ComparedEndKey(key, comparisons: terms.comparisons.filter { $0.endKey == index }, context)
        }
        self.endKeys = endKeys
        func method(of term: FilterTerm) -> Method {
            if let index = term.endKey { return .byValue(endKeys[index]) }
            return .byInputs(
                TermEvaluator(term.subject, context, readBy: term.readers) { context.interpreter.isTrue(term, in: $0) })
        }
        comparisons = terms.comparisons.map { term in
            var comparison = Comparison(
                term: term, method: method(of: term), onTrue: Self.state(term.onTrue), onFalse: Self.state(term.onFalse)
            )
            if let suffixes = term.addressSuffixes, terms.comparisons.count <= Self.suffixTablesMax {
                let none = [Bool](repeating: false, count: 1 << 16)
                comparison.isWantedSuffix = suffixes.reduce(into: none) { $0[Int($1)] = true }
            }
            return comparison
        }
    }

    /// The samples that pass. The scans of a host or a path repeat their filter, and only the first one searches.
    func apply(to rows: PartRows) throws -> PartRows {
        guard let cached = CachedRows(rows, in: cache) else { return try search(rows) }
        let key = cached.key { hasher in
            hasher.combine(text)
            hasher.combine(traitsDigest)
        }
        if let known = cached.cache.column(key, of: UInt32.self) {
            return PartRows(.samples, known.values, of: rows.part)
        }
        let found = try search(rows)
        if let list = found.numbers.flatMap(DerivedColumn.init(listing:)) { cached.cache.insert(list, as: key) }
        return found
    }

    private func search(_ rows: PartRows) throws -> PartRows {
        guard !comparisons.isEmpty else { return rows }
        let accepted = Self.accepted
        guard dependsOnlyOnHeader, let all = rows.fewerHeaders else {
            return rows.subset(try finalStates(of: rows).indices(equalTo: accepted))
        }
        let states = try finalStates(of: all)
        guard states.largest == accepted, let headers = try rows.headers() else { return rows.subset([]) }
        return rows.subset(headers.indices(selecting: Array(count: states.count) { states[$0] == accepted }))
    }

    private func finalStates(of rows: PartRows) throws -> Vector {
        guard let candidates = try candidates(among: rows) else { return try compare(rows) }
        var states = Vector(repeating: Self.rejected, count: rows.count)
        if !candidates.isEmpty { states.scatter(try compare(rows.subset(candidates)), to: candidates) }
        return states
    }

    /// The positions of the rows that may pass a filter which begins with alternative addresses, as that of a host
    /// does; nil for other filters. Nearly all rows would otherwise go through each of those comparisons.
    private func candidates(among rows: PartRows) throws -> Vector? {
        var alternatives: [(fields: [PacketField], isWanted: [Bool])] = []
        var state = firstState
        while state != Self.rejected {
            guard state != Self.accepted else { return nil }
            let comparison = comparisons[Int(state)]
            guard let isWanted = comparison.isWantedSuffix else { return nil }
            guard case .field(let fields) = comparison.term.subject.inputs[0] else { return nil }
            alternatives.append((fields, isWanted))
            state = comparison.onFalse
        }
        guard alternatives.count > 1 else { return nil }
        let found = try alternatives.map { try inputs.candidates($0.fields, endingWith: $0.isWanted, rows) }
        return rows.union(of: found)
    }

    private func compare(_ rows: PartRows) throws -> Vector {
        for key in endKeys { key.forgetRows() }
        var states = try nextStates(at: nil, of: rows, after: Int(firstState))
        for index in (0..<firstState).reversed() {
            let positions = states.indices(equalTo: index)
            guard !positions.isEmpty else { continue }
            states.scatter(try nextStates(at: positions, of: rows, after: Int(index)), to: positions)
        }
        return states
    }

    /// - Parameter positions: nil for all.
    private func nextStates(at positions: Vector?, of rows: PartRows, after index: Int) throws -> Vector {
        let comparison: Comparison = comparisons[index]
        switch comparison.method {
        case .byInputs(let evaluator): return try nextStates(of: rows.subset(positions), after: comparison, evaluator)
        case .byValue(let key):
            let results: [Bool] = try key.results(of: comparison.term, index: index, at: positions, of: rows)
            let (onTrue, onFalse) = (comparison.onTrue, comparison.onFalse)
            return Vector(count: results.count) { results[$0] ? onTrue : onFalse }
        }
    }

    private func nextStates(of rows: PartRows, after comparison: Comparison, _ evaluator: TermEvaluator<Bool>) throws
        -> Vector
    {
        let (onTrue, onFalse) = (comparison.onTrue, comparison.onFalse)
        func evaluate(_ rows: PartRows) throws -> Vector {
            let results = try evaluator.evaluate(rows)
            return Vector(count: results.count) { results[$0] ? onTrue : onFalse }
        }
        guard let isWanted = comparison.isWantedSuffix, case .field(let fields) = evaluator.term.inputs[0]
        else { return try evaluate(rows) }
        let candidates = try inputs.candidates(fields, endingWith: isWanted, rows)
        var states = Vector(repeating: onFalse, count: rows.count)
        if !candidates.isEmpty { states.scatter(try evaluate(rows.subset(candidates)), to: candidates) }
        return states
    }

    private static func state(_ step: FilterTerm.Step) -> UInt32 {
        switch step {
        case .accept: accepted
        case .reject: rejected
        case .compare(let index): UInt32(index)
        }
    }
}

extension FlowTerm {
    fileprivate var readsOnlyItsPart: Bool {
        let hasStoredInputs = inputs.allSatisfy { if case .field = $0 { true } else { $0 == .direction } }
        return hasStoredInputs && !readsLabels && !readsOtherTables
    }
}
