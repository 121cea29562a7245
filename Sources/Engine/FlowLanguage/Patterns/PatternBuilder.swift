// Creates the automaton of a parsed pattern.

/// Adds states from the last to the first, so that a state's successors exist already.
struct PatternBuilder {
    private(set) var states = [Pattern.State(kind: .match)]
    private(set) var sets: [CharacterSet] = []
    /// By state. Such a state is a split whose branches are the same.
    private(set) var marks: [UInt16: PatternMark] = [:]
    /// Number of construction steps, which is limited as well: repetitions of nothing create no states.
    private var stepCount = 0

    /// Adds the states of a node before state `next`.
    /// - Returns: the node's first state.
    mutating func emit(_ node: PatternNode, next: UInt16) throws(Pattern.SyntaxError) -> UInt16 {
        stepCount += 1
        guard stepCount <= 16 * FlowLimits.patternStates else { throw tooLarge }
        switch node {
        case .mark(let mark):
            let state = try add(Pattern.State(kind: .split, next: next, other: next))
            marks[state] = mark
            return state
        case .characters(let set):
            return try add(Pattern.State(kind: .characters, set: index(of: set), next: next))
        case .boundary(let isPresent):
            return try add(Pattern.State(kind: isPresent ? .boundary : .noBoundary, set: index(of: .word), next: next))
        case .sequence(let nodes):
            var entry = next
            for node in nodes.reversed() { entry = try emit(node, next: entry) }
            return entry
        case .alternatives(let nodes):
            guard let last = nodes.last else { return next }
            var entry = try emit(last, next: next)
            for node in nodes.dropLast().reversed() {
                let first = try emit(node, next: next)
                entry = try add(Pattern.State(kind: .split, next: first, other: entry))
            }
            return entry
        case .repetition(let node, let least, let most, let isLazy):
            return try emit(node, least, most, isLazy: isLazy, next: next)
        }
    }

    private mutating func emit(
        _ node: PatternNode, _ least: Int, _ most: Int?, isLazy: Bool, next: UInt16
    ) throws(Pattern.SyntaxError) -> UInt16 {
        // The branch `next` of a split is preferred.
        func choice(repeating body: UInt16) -> Pattern.State {
            Pattern.State(kind: .split, next: isLazy ? next : body, other: isLazy ? body : next)
        }
        var entry = next
        if let most {
            for _ in least..<most {
                let body = try emit(node, next: entry)
                entry = try add(choice(repeating: body))
            }
        } else {
            let loop = try add(Pattern.State(kind: .split, other: next))
            states[Int(loop)] = choice(repeating: try emit(node, next: loop))
            entry = loop
        }
        for _ in 0..<least { entry = try emit(node, next: entry) }
        return entry
    }

    private mutating func index(of set: CharacterSet) -> UInt16 {
        let index = sets.firstIndex(of: set) ?? sets.count
        if index == sets.count { sets.append(set) }
        return UInt16(index)
    }

    private mutating func add(_ state: Pattern.State) throws(Pattern.SyntaxError) -> UInt16 {
        guard states.count < FlowLimits.patternStates else { throw tooLarge }
        states.append(state)
        return UInt16(states.count - 1)
    }

    private var tooLarge: Pattern.SyntaxError {
        Pattern.SyntaxError(position: 0, expected: "a pattern of at most \(FlowLimits.patternStates) states")
    }
}
