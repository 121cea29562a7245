// Finds what a term does with the addresses in its inputs. If it only looks them up, all addresses of a range have the
// same result, and the history evaluates one of them. A function that is not listed here reads the entire address.

/// What can distinguish one address from another. Indices are those of the program.
package enum AddressReader: Hashable, Sendable {
    /// Every address may have its own result.
    case entire
    case mask(length: Int)
    case group(Int)
    case map(Int)
    case index(Int)
    case countries, autonomousSystems
    case labels, workloads, switchEndpoints
}

extension FilterTerm {
    /// What reads the value that is compared.
    package var readers: Set<AddressReader> {
        switch test.code {
        case .isNull: []
        case .isOneOf: [.index(Int(test.table))]
        case .isNumber, .matches: [.entire]
        }
    }
}

extension TermChoice.Condition {
    /// What reads the value of the subject.
    package var readers: Set<AddressReader> { [.index(index)] }
}

extension CompiledFlow {
    /// What reads each input of a term.
    /// - Parameter readers: of the term's value.
    package func readers(ofInputsOf term: FlowTerm, readBy readers: Set<AddressReader>) -> [Set<AddressReader>] {
        var found: [TermInput: Set<AddressReader>] = [:]
        program.visit(term.expression, readBy: readers) { expression, readers in
            guard let keys = program.fields(of: program.ops[Int(expression)]) else { return true }
            let fields: [PacketField] = keys.compactMap(PacketField.init)
            let hasIPAddress: Bool = fields.contains { $0.attribute == .source || $0.attribute == .destination }
            if hasIPAddress, term.readsOnlyFields { found[.field(fields), default: []].formUnion(readers) }
            return false
        }
        return term.inputs.map { found[$0] ?? [.entire] }
    }

    /// What reads the value of a comparison's ``FilterTerm/endKey``.
    package func readers(ofEndKeyOf comparison: FilterTerm) -> Set<AddressReader> {
        var found: Set<AddressReader> = [.entire]
        program.visit(comparison.test.expression, readBy: comparison.readers) { expression, readers in
            guard let key = program.endKeys[expression] else { return true }
            if key.field.isAddress { found = readers }
            return false
        }
        return found
    }
}

extension Program {
    /// Calls `body` for an expression, and for its operands if that returns true.
    fileprivate func visit(
        _ expression: Int32, readBy readers: Set<AddressReader>, _ body: (Int32, Set<AddressReader>) -> Bool
    ) {
        guard body(expression, readers) else { return }
        let op: Op = ops[Int(expression)]
        for position in 0..<Int(op.operandCount) {
            visit(operands[Int(op.firstOperand) + position], readBy: op.readers(ofOperand: position) ?? readers, body)
        }
    }
}

extension Op {
    /// nil if the operand is only passed on, to whatever reads the result.
    fileprivate func readers(ofOperand position: Int) -> Set<AddressReader>? {
        switch code {
        case .or, .null: nil
        case .conditional: position == 0 ? [.index(Int(table))] : nil
        case .mask: [.mask(length: Int(number))]
        case .group: Set((table..<table + tableCount).map { AddressReader.group(Int($0)) })
        case .map: [.map(Int(table))]
        case .country: [.countries]
        case .autonomousSystem: [.autonomousSystems]
        case .label: [.labels]
        case .workload: [.workloads]
        case .switchEndpoint: [.switchEndpoints]
        default: [.entire]
        }
    }
}
