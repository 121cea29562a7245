// Evaluates a filter's tests.

internal import Bytes

extension CompiledFlow {
    /// Whether the filter accepts the sample. Complexity: each test runs at most once, since a test only leads to later ones.
    func passes(
        _ facts: SampleFacts, _ datagram: RawSpan, _ header: RawSpan, _ scratch: inout Scratch
    ) -> Bool {
        var next = program.filterEntry
        while next >= 0 {
            let test = program.tests[Int(next)]
            next = isTrue(test, facts, datagram, header, &scratch) ? test.onTrue : test.onFalse
        }
        return next == Test.accept
    }

    @inline(__always)
    func isTrue(_ test: Test, _ facts: SampleFacts, _ datagram: RawSpan, _ header: RawSpan, _ scratch: inout Scratch) -> Bool {
        scratch.text.removeAll()
        scratch.choice.hasMore = false
        let value = value(of: test.expression, facts, datagram, header, &scratch)
        if holds(test, value, &scratch) { return true }
        return scratch.choice.hasMore && holdsOtherwise(test, facts, datagram, header, &scratch)
    }

    /// Repeats a test with the other labels that an address or a value has in a group or a map.
    @inline(never)
    private func holdsOtherwise(
        _ test: Test, _ facts: SampleFacts, _ datagram: RawSpan, _ header: RawSpan, _ scratch: inout Scratch
    ) -> Bool {
        var isTrue = false
        while !isTrue, scratch.choice.advance() {
            scratch.text.removeAll()
            let value = value(of: test.expression, facts, datagram, header, &scratch)
            isTrue = holds(test, value, &scratch)
        }
        scratch.choice = LabelChoice()
        return isTrue
    }

    @inline(__always)
    func holds(_ test: Test, _ value: Value, _ scratch: inout Scratch) -> Bool {
        switch test.code {
        case .isNumber:
            if value.kind == .number { return value.low == test.constant }
            return value.kind == .text && scratch.text.decimalNumber(value.textRange) == test.constant
        case .isNull: return value.isNull
        case .isOneOf:
            guard !value.isNull else { return test.includesNull }
            return label(of: value, in: program.indexes[Int(test.table)], &scratch) != nil
        case .matches:
            guard !value.isNull else { return false }
            return matches(test, value, &scratch)
        }
    }

    private func matches(_ test: Test, _ value: Value, _ scratch: inout Scratch) -> Bool {
        let range = scratch.text.appendText(of: value).textRange
        for index in test.table..<test.table + test.tableCount {
            if program.patterns[Int(index)].matches(range, of: scratch.text, &scratch.patterns) { return true }
        }
        return false
    }

    /// The label of a value in an index.
    func label(of value: Value, in index: ValueIndex, _ scratch: inout Scratch) -> Int32? {
        scratch.probe.removeAll()
        scratch.probe.pack(value, text: scratch.text)
        return index.label(of: value, scratch.probe, &scratch.choice)
    }
}
