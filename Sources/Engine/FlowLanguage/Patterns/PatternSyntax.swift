// Parses regular expressions, a subset of Java's. A character is a Unicode scalar.
//
// ```
// a  \.  .          a character; any character, line ends as well
// [a-zé_] [^0-9]    sets of characters, with \d \w \s \p{ } inside
// \d \w \s \D \W \S digits, letters digits and _, white space, all of ASCII; everything else
// \p{Alpha} \P{Alpha}   also Digit, Alnum, Upper, Lower, Punct, Space, all of ASCII; everything else
// \b \B             between a \w and what is none, or an end of the text; anywhere else
// x* x+ x? x{2} x{2,} x{2,5}   a lazy form (x*?) matches the same whole texts and is accepted
// (x) (?:x) x|y     groups capture only in a `CapturingPattern`
// (?i) (?i:x)       ASCII letters in either case, up to the end of the group
// ^ $               allowed where they are implied: a pattern always matches the whole text
// ```
// There are no back references, no lookahead or lookbehind and no other flags: they cannot be expressed by a small automaton,
// or are not needed here.

/// A position that matters only to a `CapturingPattern`.
enum PatternMark {
    case start, end
    /// Each group has two, in the order of the groups.
    case bound(Int)
}

indirect enum PatternNode {
    case mark(PatternMark)
    case characters(CharacterSet)
    case boundary(isPresent: Bool)
    case sequence([PatternNode])
    case alternatives([PatternNode])
    /// `most` is nil for any number.
    case repetition(PatternNode, least: Int, most: Int?, isLazy: Bool = false)
}

struct PatternReader {
    private static let groupNesting = 64
    private static let repetitionMax = 1000

    private let characters: [Unicode.Scalar]
    private var position = 0
    /// Whether `(?i)` applies.
    private var ignoresCase: Bool
    private let emitsMarks: Bool
    private(set) var groupCount = 0

    init(_ text: String, ignoresCase: Bool, emitsMarks: Bool = false) {
        self.emitsMarks = emitsMarks
        characters = Array(text.unicodeScalars)
        self.ignoresCase = ignoresCase
    }

    mutating func read() throws(Pattern.SyntaxError) -> PatternNode {
        let node = try readAlternatives(depth: 0)
        guard position == characters.count else { throw error("a matching ( before )") }
        return node
    }

    private var current: Unicode.Scalar? { position < characters.count ? characters[position] : nil }

    private func error(_ expected: String) -> Pattern.SyntaxError {
        let before = String(String.UnicodeScalarView(characters[..<position]))
        return Pattern.SyntaxError(position: before.count, expected: expected)
    }

    private func isAt(_ text: String) -> Bool { characters[position...].starts(with: text.unicodeScalars) }

    private mutating func take(_ text: String) -> Bool {
        guard isAt(text) else { return false }
        position += text.unicodeScalars.count
        return true
    }

    private mutating func readAlternatives(depth: Int) throws(Pattern.SyntaxError) -> PatternNode {
        var alternatives = [try readSequence(depth: depth)]
        while take("|") { alternatives.append(try readSequence(depth: depth)) }
        return alternatives.count == 1 ? alternatives[0] : .alternatives(alternatives)
    }

    private mutating func readSequence(depth: Int) throws(Pattern.SyntaxError) -> PatternNode {
        var nodes: [PatternNode] = []
        while let character = current, character != "|", character != ")" {
            if take("(?i)") {
                ignoresCase = true
            } else if emitsMarks, take("^") {
                nodes.append(.mark(.start))
            } else if emitsMarks, take("$") {
                nodes.append(.mark(.end))
            } else if depth == 0, nodes.isEmpty, take("^") {
                continue
            } else if take("$") {
                guard depth == 0, current == nil || current == "|" else {
                    throw error("the end of the pattern after $")
                }
            } else {
                nodes.append(try readQuantified(depth: depth))
            }
        }
        return .sequence(nodes)
    }

    private mutating func readQuantified(depth: Int) throws(Pattern.SyntaxError) -> PatternNode {
        let node = try readAtom(depth: depth)
        var repetition: PatternNode
        if take("*") {
            repetition = .repetition(node, least: 0, most: nil)
        } else if take("+") {
            repetition = .repetition(node, least: 1, most: nil)
        } else if take("?") {
            repetition = .repetition(node, least: 0, most: 1)
        } else if take("{") {
            repetition = try readBounds(of: node)
        } else {
            return node
        }
        if take("?"), case .repetition(_, let least, let most, _) = repetition {
            repetition = .repetition(node, least: least, most: most, isLazy: true)
        }
        if let character = current, "*+?{".unicodeScalars.contains(character) { throw error("a single quantifier") }
        return repetition
    }

    private mutating func readBounds(of node: PatternNode) throws(Pattern.SyntaxError) -> PatternNode {
        let least = try readCount()
        var most: Int? = least
        if take(",") { most = current == "}" ? nil : try readCount() }
        guard take("}") else { throw error("}") }
        if let most, most < least { throw error("an upper bound that is not less than the lower bound") }
        return .repetition(node, least: least, most: most)
    }

    private mutating func readCount() throws(Pattern.SyntaxError) -> Int {
        var count = 0
        let start = position
        while let character = current, ("0"..."9").contains(character), count <= PatternReader.repetitionMax {
            count = count * 10 + Int(character.value - 0x30)
            position += 1
        }
        guard position > start, count <= PatternReader.repetitionMax else {
            throw error("a number up to \(PatternReader.repetitionMax)")
        }
        return count
    }

    private mutating func readAtom(depth: Int) throws(Pattern.SyntaxError) -> PatternNode {
        if take("(") { return try readGroup(depth: depth) }
        if take("[") { return .characters(try readSet()) }
        if take(".") { return .characters(.any) }
        if take("\\b") { return .boundary(isPresent: true) }
        if take("\\B") { return .boundary(isPresent: false) }
        if let character = current, "*+?{^".unicodeScalars.contains(character) {
            throw error("a character; escape \(character) with \\")
        }
        return .characters(inCase(try readCharacters()))
    }

    private mutating func readGroup(depth: Int) throws(Pattern.SyntaxError) -> PatternNode {
        guard depth < PatternReader.groupNesting else {
            throw error("at most \(PatternReader.groupNesting) nested groups")
        }
        let outerIgnoresCase = ignoresCase
        let group = emitsMarks && current != "?" ? groupCount : nil
        if group != nil { groupCount += 1 }
        if take("?") {
            if ["=", "!", "<=", "<!"].contains(where: isAt) {
                throw error("a group without lookahead or lookbehind, which are not supported")
            }
            if take("i") { ignoresCase = true }
            guard take(":") else { throw error("i), i: or : after (?") }
        }
        let node = try readAlternatives(depth: depth + 1)
        guard take(")") else { throw error(")") }
        ignoresCase = outerIgnoresCase
        guard let group else { return node }
        return .sequence([.mark(.bound(2 * group)), node, .mark(.bound(2 * group + 1))])
    }

    private func inCase(_ set: CharacterSet) -> CharacterSet { ignoresCase ? set.ignoringCase : set }

    /// Parses a character or a named set.
    private mutating func readCharacters() throws(Pattern.SyntaxError) -> CharacterSet {
        guard let character = current else { throw error("a character") }
        position += 1
        guard character == "\\" else { return CharacterSet(character) }
        guard let name = current else { throw error("a character after \\") }
        let set: CharacterSet
        switch name {
        case "d": set = .digits
        case "D": set = CharacterSet.digits.inverted
        case "w": set = .word
        case "W": set = CharacterSet.word.inverted
        case "s": set = .spaces
        case "S": set = CharacterSet.spaces.inverted
        case "t": set = CharacterSet("\t")
        case "n": set = CharacterSet("\n")
        case "r": set = CharacterSet("\r")
        case "p", "P": return try readNamedSet()
        case "0"..."9", "A"..."Z", "a"..."z":
            throw error("d, w, s, D, W, S, p, P, t, n, r or a punctuation character after \\")
        default: set = CharacterSet(name)
        }
        position += 1
        return set
    }

    /// Parses the rest of `\p{Alpha}` or `\P{Alpha}` after the backslash.
    private mutating func readNamedSet() throws(Pattern.SyntaxError) -> CharacterSet {
        for (name, set) in CharacterSet.named {
            if take("p{\(name)}") { return inCase(set) }
            if take("P{\(name)}") { return inCase(set).inverted }
        }
        throw error("Alpha, Digit, Alnum, Upper, Lower, Punct or Space in \\p{ }")
    }

    private mutating func readSet() throws(Pattern.SyntaxError) -> CharacterSet {
        let isInverted = take("^")
        var ranges: [Range<UInt32>] = []
        while let character = current, character != "]" || ranges.isEmpty {
            guard character != "[", !isAt("&&") else {
                throw error("\\ before this character, because nested character classes are not supported")
            }
            let members = try readCharacters()
            // After a set, or before the end, - stands for itself.
            guard let first = members.single, current == "-", !isAt("-]") else {
                ranges += members.ranges
                continue
            }
            let fault = error("an ascending range")
            position += 1
            guard current != nil, let last = try readCharacters().single, last >= first else { throw fault }
            ranges.append(first..<last + 1)
        }
        guard take("]") else { throw error("]") }
        let set = inCase(CharacterSet(ranges))
        return isInverted ? set.inverted : set
    }
}

extension Pattern {
    /// Adapts a pattern for MAC addresses in their usual notation to values without separators.
    static func withoutMACSeparators(_ text: String) -> String {
        var kept = "", isInSet = false, previous: Character = " "
        for character in text {
            defer { previous = character }
            if character == "[" || character == "]" { isInSet = character == "[" }
            // In (?: and (?i: the colon is part of the syntax.
            if character == ":", previous == "?" || previous == "i" { kept.append(character) }
            if character != ":", character != "-" || isInSet { kept.append(character) }
        }
        return kept
    }
}
