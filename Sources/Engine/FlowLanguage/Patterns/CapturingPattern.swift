// Regular expressions that search a text and capture groups. The search backtracks through the automaton of `Pattern`,
// but visits each pair of a state and a position only once, so it takes at most states × characters steps.

package struct CapturingPattern: Sendable {
    private enum Step {
        case visit(state: UInt16, position: Int)
        case restore(bound: Int, to: Int?)
    }

    package let groupCount: Int
    private let automaton: PatternBuilder
    private let start: UInt16

    /// The rest of a text is ignored. It is the limit of SNMP's DisplayString.
    private static let charactersMax = 255

    package var stateCount: Int { automaton.states.count }

    package init(_ text: String) throws(Pattern.SyntaxError) {
        guard text.utf8.count <= FlowLimits.patternBytes else {
            throw Pattern.SyntaxError(position: 0, expected: "at most \(FlowLimits.patternBytes) bytes")
        }
        var reader = PatternReader(text, ignoresCase: false, emitsMarks: true)
        var builder = PatternBuilder()
        start = try builder.emit(try reader.read(), next: 0)
        automaton = builder
        groupCount = reader.groupCount
    }

    /// The groups of the leftmost match; nil if there is none. A group that takes no part in it is empty.
    /// - Parameter work: incremented with each step.
    package func groups(in text: String, work: inout Int) -> [String]? {
        let characters = Array(text.unicodeScalars.prefix(Self.charactersMax))
        var visited = [UInt64](repeating: 0, count: stateCount * (characters.count + 1) / 64 + 1)
        var bounds = [Int?](repeating: nil, count: 2 * groupCount)
        var pending = (0...characters.count).reversed().map { Step.visit(state: start, position: $0) }
        while let step = pending.popLast() {
            work += 1
            switch step {
            case .restore(let bound, let value): bounds[bound] = value
            case .visit(let state, let position):
                let (word, bit) = (position * stateCount + Int(state)).quotientAndRemainder(dividingBy: 64)
                guard visited[word] & 1 << bit == 0 else { continue }
                visited[word] |= 1 << bit
                if automaton.states[Int(state)].kind == .match { return texts(between: bounds, of: characters) }
                follow(state, at: position, of: characters, &bounds, &pending)
            }
        }
        return nil
    }

    /// Adds the successors of a state, the preferred one last.
    private func follow(
        _ number: UInt16, at position: Int, of characters: [Unicode.Scalar], _ bounds: inout [Int?],
        _ pending: inout [Step]
    ) {
        let state = automaton.states[Int(number)]
        func isInSet(_ index: Int) -> Bool {
            characters.indices.contains(index) && automaton.sets[Int(state.set)].contains(characters[index].value)
        }
        let next = Step.visit(state: state.next, position: position)
        switch state.kind {
        case .match: break
        case .characters:
            if isInSet(position) { pending.append(.visit(state: state.next, position: position + 1)) }
        case .boundary, .noBoundary:
            let isBoundary = isInSet(position - 1) != isInSet(position)
            if isBoundary == (state.kind == .boundary) { pending.append(next) }
        case .split:
            switch automaton.marks[number] {
            case nil: pending.append(.visit(state: state.other, position: position))
            case .start?: guard position == 0 else { return }
            case .end?: guard position == characters.count else { return }
            case .bound(let index)?:
                pending.append(.restore(bound: index, to: bounds[index]))
                bounds[index] = position
            }
            pending.append(next)
        }
    }

    private func texts(between bounds: [Int?], of characters: [Unicode.Scalar]) -> [String] {
        (0..<groupCount).map { group in
            guard let start = bounds[2 * group], let end = bounds[2 * group + 1], start < end else { return "" }
            return String(String.UnicodeScalarView(characters[start..<end]))
        }
    }
}
