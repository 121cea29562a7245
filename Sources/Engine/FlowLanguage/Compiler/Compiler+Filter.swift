// Compiles conditions to tests. Each test says what to evaluate and which test follows, so evaluating a filter needs no
// recursion and stops at the first decisive test.

extension Compiler {
    mutating func compileFilter(_ text: String) throws(FlowSyntaxError) {
        var filter = try FilterReader(text)
        guard let condition = try filter.read() else { return }
        program.filterEntry = try emit(
            condition, onTrue: Test.accept, onFalse: Test.reject, filter.reader)
    }

    /// Works from the end, so that the following tests exist already.
    /// - Returns: the first test of the condition.
    private mutating func emit(
        _ condition: Condition, onTrue: Int32, onFalse: Int32, _ reader: TermReader
    ) throws(FlowSyntaxError) -> Int32 {
        switch condition {
        case .not(let inner): return try emit(inner, onTrue: onFalse, onFalse: onTrue, reader)
        case .all(let conditions):
            var entry = onTrue
            for condition in conditions.reversed() {
                entry = try emit(condition, onTrue: entry, onFalse: onFalse, reader)
            }
            return entry
        case .any(let conditions):
            var entry = onFalse
            for condition in conditions.reversed() {
                entry = try emit(condition, onTrue: onTrue, onFalse: entry, reader)
            }
            return entry
        case .compare(let comparison):
            let (onTrue, onFalse) = comparison.isNegated ? (onFalse, onTrue) : (onTrue, onFalse)
            return try emit(comparison, onTrue: onTrue, onFalse: onFalse, reader)
        }
    }

    private mutating func emit(
        _ comparison: Comparison, onTrue: Int32, onFalse: Int32, _ reader: TermReader
    ) throws(FlowSyntaxError) -> Int32 {
        let compiled = try compile(comparison.subject, reader), subject = compiled.place
        var test = Test(code: .isNull, expression: subject, onTrue: onTrue, onFalse: onFalse)
        program.testSignatures.append(
            program.signatures[Int(subject)] + (comparison.isPattern ? "~" : "=").utf8
                + comparison.items.flatMap { Term.signature($0.text) })
        if comparison.isPattern {
            test.code = .matches
            test.table = Int32(truncatingIfNeeded: program.patterns.count)
            test.tableCount = Int32(truncatingIfNeeded: comparison.items.count)
            for item in comparison.items { program.patterns.append(try compilePattern(item, compiled, reader)) }
            return append(test)
        }
        // The value `null` matches an absent key; the text "null" equals it as well.
        test.includesNull = comparison.items.contains { $0.text == "null" }
        if comparison.items.count == 1, test.includesNull, program.ops[Int(subject)].code == .key {
            return append(test)
        }
        var texts: [String] = []
        for item in comparison.items { texts += spellings(of: item.text, at: item.position, comparedWith: compiled, reader) }
        noteLabels(comparison, comparedWith: subject)
        let index = ValueIndex(texts.map { ($0, 0) }, seed: seed)
        if let number = index.onlyNumber, isNumericKey(subject) {
            test.code = .isNumber
            test.constant = number
            return append(test)
        }
        test.code = .isOneOf
        test.table = Int32(truncatingIfNeeded: program.indexes.count)
        program.indexes.append(index)
        return append(test)
    }

    private mutating func noteLabels(_ comparison: Comparison, comparedWith subject: Int32) {
        let op = program.ops[Int(subject)], first = Int(op.table)
        let tables: [String]
        switch op.code {
        case .group: tables = Array(program.groupNames[first..<first + Int(op.tableCount)])
        case .map: tables = [program.mapNames[first]]
        default: return
        }
        for item in comparison.items where item.text != "null" && program.comparedLabels.count < FlowLimits.warnings {
            program.comparedLabels.append(ComparedLabel(tables: tables, isOfMap: op.code == .map, label: item.text))
        }
    }

    private mutating func append(_ test: Test) -> Int32 {
        program.tests.append(test)
        return Int32(truncatingIfNeeded: program.tests.count - 1)
    }

    /// Whether the key's values are always numbers, as for plain keys of headers. Interfaces may be words, and fields of named
    /// flows anything.
    private func isNumericKey(_ place: Int32) -> Bool {
        let op = program.ops[Int(place)]
        guard op.code == .key, let (key, _) = FlowKeys.find(program.names[Int(op.table)]) else { return false }
        return key.form == .number
    }

    private mutating func compilePattern(
        _ item: Comparison.Item, _ subject: Compiled, _ reader: TermReader
    ) throws(FlowSyntaxError) -> Pattern {
        do throws(Pattern.SyntaxError) {
            let text = subject.readings == [.mac] ? Pattern.withoutMACSeparators(item.text) : item.text
            let pattern = try Pattern(text, ignoresCase: subject.readings.contains(where: \.ignoresCase))
            patternStateCount += pattern.stateCount
            guard patternStateCount <= FlowLimits.patternStatesPerDefinition else {
                throw Pattern.SyntaxError(position: 0, expected: "fewer or simpler regular expressions")
            }
            return pattern
        } catch {
            // The character's position in the pattern, added to the position of the value.
            let start = reader.error("", at: item.position).position
            throw FlowSyntaxError(
                part: .filter, position: start + error.position, expected: "\(error.expected) in a regular expression")
        }
    }
}
