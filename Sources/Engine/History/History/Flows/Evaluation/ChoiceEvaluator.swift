// Computes the `ValueCodes` of a `TermChoice` from the columns of its terms.

internal import FlowLanguage
internal import Vectors

struct ChoiceEvaluator {
    /// One code for each row.
    let evaluate: (PartRows) throws -> Vector

    /// Each term has its own table of results, and takes a pass over its rows.
    private static let termsMax = 32

    /// nil if the key is better evaluated as one term.
    init?(ofKey choice: TermChoice, _ context: TermContext, code: @escaping (RawSpan) -> UInt32) {
        let terms = choice.terms
        guard (2...Self.termsMax).contains(terms.count), terms.allSatisfy(\.dependsOnlyOnHeader) else { return nil }
        self.init(choice, context, code)
    }

    private init(_ choice: TermChoice, _ context: TermContext, _ code: @escaping (RawSpan) -> UInt32) {
        switch choice {
        case .term(let term) where term.isField:
            evaluate = { try context.inputs.columns(of: term.inputs[0], $0)[0] }
        case .term(let term) where term.isHostOfField:
            let interpreter = TermEvaluator(term, context) { context.interpreter.withKey(term, in: $0, code) }
            evaluate = { try context.hosts.evaluate($0, context.inputs, interpreter) }
        case .term(let term):
            evaluate = TermEvaluator(term, context) { context.interpreter.withKey(term, in: $0, code) }.evaluate
        case .first(let choices):
            let alternatives = choices.map { ChoiceEvaluator($0, context, code) }
            evaluate = { rows in
                var codes = try alternatives[0].evaluate(rows)
                for next in alternatives.dropFirst() { try next.fill(&codes, whereZero: codes, rows) }
                return codes
            }
        case .conditional(let condition, let first, let second):
            let test = TermEvaluator<UInt32>(condition.subject, context, readBy: condition.readers) {
                context.interpreter.isTrue(condition, in: $0) ? 1 : 0
            }
            let ifTrue = ChoiceEvaluator(first, context, code)
            let ifFalse = ChoiceEvaluator(second, context, code)
            evaluate = { rows in
                let isTrue = try test.evaluate(rows)
                var codes = Vector(zeros: rows.count)
                try ifTrue.fill(&codes, whereZero: Vector(count: rows.count) { isTrue[$0] ^ 1 }, rows)
                try ifFalse.fill(&codes, whereZero: isTrue, rows)
                return codes
            }
        case .service(let source, let destination):
            let sources = TermEvaluator(source, context) { context.interpreter.rank(source, in: $0) }
            let destinations = TermEvaluator(destination, context) { context.interpreter.rank(destination, in: $0) }
            evaluate = { rows in
                try sources.evaluate(rows).combined(with: destinations.evaluate(rows)) { first, second in
                    guard let port = TransportPortClass.service(ofRanks: first, second) else {
                        return ValueCodes.absent
                    }
                    return ValueCodes.firstNumber | UInt32(port)
                }
            }
        case .withDefault(let choice, let value):
            let given = ChoiceEvaluator(choice, context, code)
            evaluate = { rows in
                let codes = try given.evaluate(rows)
                guard codes.zeroCount > 0 else { return codes }
                let fallback = context.interpreter.withKey(value, code)
                return Vector(count: codes.count) { codes[$0] == ValueCodes.absent ? fallback : codes[$0] }
            }
        }
    }

    /// Evaluates only the rows whose mark is 0, which is also the code of an absent value.
    private func fill(_ codes: inout Vector, whereZero marks: Vector, _ rows: PartRows) throws {
        switch marks.zeroCount {
        case 0: break
        case rows.count: codes = try evaluate(rows)
        default:
            let positions = marks.indices(equalTo: 0)
            codes.scatter(try evaluate(rows.subset(positions)), to: positions)
        }
    }
}
