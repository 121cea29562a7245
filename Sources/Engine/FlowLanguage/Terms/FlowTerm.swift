// A definition as independent terms: its keys, its value and the comparisons of its filter. Samples that have a packet
// header and agree in the inputs of a term have the same result, so the history evaluates it only once for all of them.

package import SFlow

package struct FlowTerm: Sendable {
    package private(set) var inputs: [TermInput] = []
    /// Whether the expression is its only input, which is a field.
    package let isField: Bool
    /// Whether it is `hostaddress:` of its only input, which is a field.
    package let isHostOfField: Bool
    /// Whether it is `null:`, so that every sample has a value.
    package let hasDefault: Bool
    /// Whether it is `reason`, which only the samples of discarded packets have.
    package let isDiscardReason: Bool
    /// Whether it uses `label:`, and whether it uses any other table that can change, such as a group.
    package private(set) var readsLabels = false, readsOtherTables = false
    /// Whether all of its keys are fields, so that their values can replace the sample.
    package private(set) var readsOnlyFields = true
    /// Whether a sample needs its packet header to give the result.
    package private(set) var readsPacket = false
    /// Samples with these records can have a key that their packet lacks. The inputs do not cover them.
    package private(set) var fallbackRecords = FlowLayoutSet()
    /// The name of the label, if the term is only that label of the sample's input or output port.
    package let portLabel: String?
    let expression: Int32
    /// The index of each field in the program's names, and in `inputs`.
    private(set) var bindings: [(name: Int, input: Int)] = []

    fileprivate init(_ expression: Int32, of program: Program) {
        self.expression = expression
        let op = program.ops[Int(expression)]
        isField = program.fields(of: op) != nil
        isHostOfField = op.code == .hostAddress && program.operands(of: op).allSatisfy { program.fields(of: $0) != nil }
        hasDefault = op.code == .null
        isDiscardReason = if case .sample(.reason) = op.origin { op.code == .key } else { false }
        portLabel = program.portLabel(of: op)
        add(op, of: program)
    }

    private mutating func add(_ op: Op, of program: Program) {
        if let keys = program.fields(of: op) {
            // `or:` takes the first value that is present, so its other keys can stay absent.
            bindings.append((Int(keys[0].table), insert(.field(keys.compactMap(PacketField.init)))))
            for key in keys { addAlternatives(of: key, program) }
            readsPacket = true
            return
        }
        noteTables(of: op)
        for input in TermInput.all(of: op) { _ = insert(input) }
        for operand in program.operands(of: op) { add(operand, of: program) }
        guard op.code == .key else { return }
        readsOnlyFields = false
        if op.origin.needsHeader { readsPacket = true }
        if case .sample(.frames) = op.origin { readsPacket = true }
        addAlternatives(of: op, program)
    }

    private mutating func noteTables(of op: Op) {
        switch op.code {
        case .label, .vlanHost: readsLabels = true
        case .key, .prefix, .suffix, .mask, .bits, .null, .or, .equal, .range, .conditional, .concatenation: break
        case .switchEndpoint, .sourceRank, .destinationRank, .service: break
        default: readsOtherTables = true
        }
    }

    private mutating func addAlternatives(of key: Op, _ program: Program) {
        guard key.next >= 0 else { return }
        let alternative = program.ops[Int(key.next)]
        guard key.origin.needsHeader, case .record = alternative.origin else { return add(alternative, of: program) }
        for op in program.alternatives(of: key) {
            if case .record(let field) = op.origin {
                fallbackRecords.insert(field.layout)
            } else {
                add(op, of: program)
            }
        }
    }

    private mutating func insert(_ input: TermInput) -> Int {
        if let known = inputs.firstIndex(of: input) { return known }
        inputs.append(input)
        return inputs.count - 1
    }
}

/// A key that only chooses among the values of other terms. Each of those has far fewer distinct inputs than all
/// together: the service of a packet depends on its protocol and both ports.
package indirect enum TermChoice: Sendable {
    case term(FlowTerm)
    /// `or:`
    case first([TermChoice])
    /// `if:`
    case conditional(Condition, TermChoice, otherwise: TermChoice)
    /// `null:`
    case withDefault(TermChoice, DefaultValue)
    /// The port with the lower rank; see ``TransportPortClass``.
    case service(FlowTerm, FlowTerm)

    package struct Condition: Sendable {
        package let subject: FlowTerm
        /// The position of the matching values in the program's indexes.
        let index: Int
    }

    package struct DefaultValue: Sendable {
        /// The position in the program's literals.
        let literal: Int
    }

    fileprivate init(_ expression: Int32, of program: Program) {
        let term = FlowTerm(expression, of: program)
        let op = program.ops[Int(expression)]
        func operand(_ index: Int) -> Int32 { program.operands[Int(op.firstOperand) + index] }
        func choice(_ index: Int) -> TermChoice { TermChoice(operand(index), of: program) }
        guard term.inputs.count > 1, !term.isField else {
            self = .term(term)
            return
        }
        switch op.code {
        case .or: self = .first((0..<Int(op.operandCount)).map(choice))
        case .null: self = .withDefault(choice(0), DefaultValue(literal: Int(op.table)))
        case .conditional:
            let condition = Condition(subject: FlowTerm(operand(0), of: program), index: Int(op.table))
            self = .conditional(condition, choice(1), otherwise: choice(2))
        case .service: self = .service(FlowTerm(operand(0), of: program), FlowTerm(operand(1), of: program))
        default: self = .term(term)
        }
    }

    package var terms: [FlowTerm] {
        switch self {
        case .term(let term): [term]
        case .first(let all): all.flatMap(\.terms)
        case .conditional(let condition, let first, let second): [condition.subject] + first.terms + second.terms
        case .withDefault(let choice, _): choice.terms
        case .service(let source, let destination): [source, destination]
        }
    }
}

/// An ``EndKey`` of a filter that is more than a field.
package struct EndKeyTerm: Sendable {
    package let term: FlowTerm
    package let choice: TermChoice
}

/// One comparison of a filter. Those that follow it have lower indices.
package struct FilterTerm: Sendable {
    package enum Step: Equatable, Sendable {
        case accept, reject
        case compare(Int)

        fileprivate init(_ next: Int32) {
            self = next >= 0 ? .compare(Int(next)) : next == Test.accept ? .accept : .reject
        }
    }

    /// With an `endKey`, this is that key, without the functions around it.
    package let subject: FlowTerm
    /// An index in ``FlowTerms/comparedEndKeys``, if the result depends only on the value of that key.
    package let endKey: Int?
    package let onTrue: Step, onFalse: Step
    /// Set if the subject is an address field, and the comparison is false unless it ends with one of these.
    package private(set) var addressSuffixes: [UInt16]?
    let test: Test

    fileprivate init(_ test: Test, subject: FlowTerm, endKey: Int? = nil, of program: Program) {
        self.test = test
        self.subject = subject
        self.endKey = endKey
        onTrue = Step(test.onTrue)
        onFalse = Step(test.onFalse)
        guard test.code == .isOneOf, !test.includesNull, subject.isField else { return }
        guard case .field(let fields) = subject.inputs[0], fields.allSatisfy(\.attribute.isAddress) else { return }
        addressSuffixes = program.indexes[Int(test.table)].addressSuffixes
    }
}

package struct FlowTerms: Sendable {
    package let keys: [FlowTerm]
    /// The same keys, divided as far as they are choices.
    package let keyChoices: [TermChoice]
    package let value: FlowTerm
    package let comparisons: [FilterTerm]
    package let comparedEndKeys: [EndKeyTerm]
    package let firstStep: FilterTerm.Step

    package init(_ flow: CompiledFlow) {
        let program = flow.program
        keys = program.keys.map { FlowTerm($0, of: program) }
        keyChoices = program.keys.map { TermChoice($0, of: program) }
        value = FlowTerm(flow.value.expression, of: program)
        var endKeys: [EndKeyTerm] = []
        var indices: [[UInt8]: Int] = [:]
        comparisons = program.tests.map { test in
            guard let key = program.onlyEndKey(in: test.expression) else {
                return FilterTerm(test, subject: FlowTerm(test.expression, of: program), of: program)
            }
            let index: Int = indices[program.signatures[Int(key)]] ?? endKeys.count
            if index == endKeys.count {
                indices[program.signatures[Int(key)]] = index
                endKeys.append(EndKeyTerm(term: FlowTerm(key, of: program), choice: TermChoice(key, of: program)))
            }
            return FilterTerm(test, subject: endKeys[index].term, endKey: index, of: program)
        }
        comparedEndKeys = endKeys
        firstStep = FilterTerm.Step(program.filterEntry)
    }

    package var all: [FlowTerm] { keys + [value] + comparisons.map(\.subject) }
}

extension Program {
    fileprivate func operands(of op: Op) -> [Op] {
        operands[Int(op.firstOperand)...].prefix(Int(op.operandCount)).map { ops[Int($0)] }
    }

    /// The ``EndKey`` on which alone an expression depends, unless that is a field, which has a column already.
    fileprivate func onlyEndKey(in expression: Int32) -> Int32? {
        let op = ops[Int(expression)]
        guard endKeys[expression] == nil else { return fields(of: op) == nil ? expression : nil }
        switch op.code {
        case .null, .range, .mask, .bits, .prefix, .suffix: return onlyEndKey(in: operands[Int(op.firstOperand)])
        default: return nil
        }
    }

    fileprivate func portLabel(of op: Op) -> String? {
        if op.code == .null { return operands(of: op).first.flatMap(portLabel) }
        guard op.isPortLabel, let port = operands(of: op).first, port.code == .key else { return nil }
        switch port.origin {
        case .sample(.inputIfIndex), .sample(.outputIfIndex): return names[Int(op.table)]
        default: return nil
        }
    }

    /// Where else a key is read if it is absent.
    fileprivate func alternatives(of key: Op) -> [Op] {
        key.next < 0 ? [] : [ops[Int(key.next)]] + alternatives(of: ops[Int(key.next)])
    }

    /// The keys of a field, or of an `or:` of fields; nil for other expressions.
    func fields(of op: Op) -> [Op]? {
        guard op.code == .or else { return PacketField(op) == nil ? nil : [op] }
        let all = operands(of: op).map(fields)
        return all.contains { $0 == nil } ? nil : all.flatMap { $0 ?? [] }
    }
}
