// Compares regular expressions with a slow and obvious matcher, and tests expensive patterns.
import FlowLanguage
import SeededRandom
import Testing

struct PatternTests {
    @Test(
        "accepted texts",
        arguments: [
            ("abc", "abc", true), ("abc", "abcd", false), ("a.c", "abc", true), ("a*", "", true), ("a+", "", false),
            ("(ab)+c?", "abab", true), ("[a-c]{2,3}", "abc", true), ("[a-c]{2,3}", "abca", false), ("[^a]", "b", true),
            ("[^a]", "a", false), ("a{3}", "aaa", true), ("a{2,}", "aaaaa", true), ("a{0}", "", true),
            ("\\d+\\.\\d+", "10.5", true), ("\\w*", "a_1", true), ("\\S+\\s\\S+", "a b", true),
            ("[\\d.]+", "1.2", true), ("[]a]+", "a]", true), ("[a-]+", "a-a", true), ("^ab$", "ab", true),
            ("^a|b$", "b", true), ("(?:a|b)*", "abba", true), ("a|", "", true), ("()", "", true), ("a??", "a", true),
            ("\\\\", "\\", true), ("", "", true), ("", "a", false), ("(a|ab)(c|bcd)(d*)", "abcd", true),
            ("[^\\d]", "x", true), ("[+--]", ",", true), ("[\\.-a]", "A", true), ("[\\d-x]", "-", true),
            ("[a-c&]", "&", true),
        ])
    func texts(_ pattern: String, _ text: String, _ isMatch: Bool) throws {
        let compiled = try Pattern(pattern)
        #expect(compiled.matches(text) == isMatch)
    }

    @Test(
        "characters beyond ASCII are whole ones",
        arguments: [
            ("caf.", "café", true), ("caf..", "café", false), (".", "€", true), (".", "😀", true),
            ("..", "e\u{301}", true), ("é+", "éé", true), ("é?", "", true), ("[^a]", "é", true),
            ("[^a][^a]", "é", false), ("[^é]", "é", false), ("[^é]", "è", true), ("[é€]{2}", "€é", true),
            ("[à-ü]+", "éè", true), ("[à-ü]", "ÿ", false), ("[a-€]", "é", true), ("\\w", "é", false),
            ("\\W", "é", true), ("\\W\\W", "é", false), ("\\D\\S", "😀€", true), ("\\d", "٣", false),
            ("\\s", "\u{A0}", false), ("[\\W]", "é", true), ("[^\\W]", "é", false), ("\\é", "é", true),
            (".", "\n", true), (".", "\u{2028}", true),
        ])
    func characters(_ pattern: String, _ text: String, _ isMatch: Bool) throws { try texts(pattern, text, isMatch) }

    @Test(
        "letters in either case",
        arguments: [
            ("(?i)get", "GeT", true), ("(?i)GET", "get", true), ("get", "GET", false), ("(?i)^get$", "GET", true),
            ("(?i)[a-c]+", "aBC", true), ("(?i)[^a]", "A", false), ("(?i)[Z-a]", "A", true),
            ("(?i)\\p{Lower}", "A", true), ("(?i)é", "É", false), ("(?i)[_]", "_", true), ("(?i:a)b", "Ab", true),
            ("(?i:a)b", "AB", false), ("a(?i)b", "aB", true), ("a(?i)b", "AB", false), ("a(?i)b|c", "C", true),
            ("(a(?i)b)c", "aBC", false), ("(?i)", "", true), ("(?i:a(?:b))", "AB", true),
        ])
    func cases(_ pattern: String, _ text: String, _ isMatch: Bool) throws { try texts(pattern, text, isMatch) }

    @Test(
        "boundaries of words, and sets with names",
        arguments: [
            (".*\\berror\\b.*", "an error.", true), (".*\\berror\\b.*", "terrors", false), ("\\bany\\b", "any", true),
            ("a\\b", "a", true), ("a\\bb", "ab", false), ("a\\Bb", "ab", true), ("\\b", "", false), ("\\B", "", true),
            ("-\\B-", "--", true), ("(\\b|a)*", "aaa", true), ("\\b{2}a", "a", true), ("a\\b\\B", "a", false),
            ("a\\b-\\bb", "a-b", true), ("\\Ba", "a", false), ("a\\b€", "a€", true), ("\\p{Alpha}+", "aZ", true),
            ("\\p{Alpha}", "é", false), ("\\P{Alpha}", "é", true), ("\\p{Digit}", "7", true),
            ("\\p{Alnum}+", "a7", true), ("\\p{Alnum}", "_", false), ("\\p{Upper}\\p{Lower}", "Ab", true),
            ("\\p{Upper}", "a", false), ("\\p{Punct}{6}", "!/:@[~", true), ("\\p{Punct}", "a", false),
            ("\\p{Space}+", " \t\u{B}", true), ("[\\p{Upper}_]+", "A_", true), ("[^\\P{Upper}]", "A", true),
        ])
    func wordsAndNames(_ pattern: String, _ text: String, _ isMatch: Bool) throws { try texts(pattern, text, isMatch) }

    @Test("bytes that are no UTF-8 match as they are shown")
    func invalidBytes() throws {
        var generator = SeededGenerator(seed: 7)
        // Parts of é, €, 😀 and surrogates, and bytes that never occur in UTF-8.
        let pool: [UInt8] = [
            0x61, 0xC3, 0xA9, 0xE2, 0x82, 0xAC, 0xF0, 0x9F, 0x98, 0x80, 0xED, 0xA0, 0xBF, 0xC0, 0xE0, 0xF4, 0x90, 0xFF,
        ]
        let patterns = try [".", "..", "[^é]*", "\\W+", "a.*", "\u{FFFD}+a?", ".*\\ba.*", "(.{1,90}x?){3}"].map {
            try Pattern($0)
        }
        for _ in 0..<5_000 {
            let bytes = (0..<Int.random(in: 1...6, using: &generator)).map { _ in
                pool.randomElement(using: &generator) ?? 0
            }
            let shown = String(decoding: bytes, as: UTF8.self)
            #expect(try Pattern(".{\(shown.unicodeScalars.count)}").matches(bytes), "\(bytes)")
            for pattern in patterns { #expect(pattern.matches(bytes) == pattern.matches(shown), "\(bytes)") }
        }
    }

    @Test(
        "faults",
        arguments: [
            ("(", 1), (")", 0), ("[", 1), ("[a", 2), ("a{", 2), ("a{x}", 2), ("a{2,1}", 6), ("*a", 0), ("a**", 2),
            ("a++", 2), ("\\", 1), ("\\q", 1), ("\\1", 1), ("a^b", 1), ("a$b", 2), ("[z-a]", 2), ("[é-à]", 2),
            ("[a-\\d]", 2), ("[a-", 2), ("(?=a)", 2), ("é(?!a)", 3), ("(?<=a)", 2), ("(?s)a", 2), ("(?i", 3),
            ("(?i)*", 4), ("\\p{L}", 1), ("\\pL", 1), ("[\\b]", 2), ("a{1001}", 6), ("[a&&b]", 2), ("[[:alpha:]]", 1),
            ("a{2", 3),
        ])
    func faults(_ pattern: String, _ position: Int) {
        do throws(Pattern.SyntaxError) {
            _ = try Pattern(pattern)
            Issue.record("\(pattern) was accepted")
        } catch { #expect(error.position == position, "\(pattern): \(error)") }
    }

    @Test("what has no automaton here is named")
    func unsupported() {
        for pattern in ["(?=a)b", "(?!a)b"] {
            do throws(Pattern.SyntaxError) {
                _ = try Pattern(pattern)
                Issue.record("\(pattern) was accepted")
            } catch { #expect(error.expected.contains("without lookahead")) }
        }
    }

    @Test("patterns that ruin backtracking, and bombs")
    func hostile() throws {
        let text = String(repeating: "a", count: 1000)
        for pattern in ["(a*)*b", "(a|a)*b", "(a|aa)+b", "(.*)(.*)(.*)(.*)b", "((a+)+)+b", "((\\b*)*(\\B*)*a?)*b"] {
            let compiled = try Pattern(pattern)
            #expect(!compiled.matches(text))
        }
        let optional = try Pattern("(a?){500}a{500}")
        #expect(optional.matches(text))
        // A character of a set takes one state, however many bytes it has.
        #expect(try Pattern("[^à-ü]{1000}").stateCount == 1001)
        let accents = String(String.UnicodeScalarView((0xC0..<0x250).compactMap(Unicode.Scalar.init)))
        #expect(try Pattern(String(accents.prefix(255))).matches(String(accents.prefix(255))))
        #expect(throws: Pattern.SyntaxError.self) { _ = try Pattern(accents) }
        #expect(throws: Pattern.SyntaxError.self) { _ = try Pattern("((a{100}){100}){100}") }
        #expect(throws: Pattern.SyntaxError.self) { _ = try Pattern("((((a{0}){1000}){1000}){1000}){1000}") }
        #expect(throws: Pattern.SyntaxError.self) { _ = try Pattern(String(repeating: "a", count: 1025)) }
        #expect(throws: Pattern.SyntaxError.self) { _ = try Pattern(String(repeating: "(", count: 1000)) }
    }

    @Test("the same answer as a backtracking matcher", arguments: [1, 2, 3, 4] as [UInt64])
    func property(_ seed: UInt64) throws {
        var generator = SeededGenerator(seed: seed)
        for _ in 0..<400 {
            let node = Regex.random(depth: 3, using: &generator)
            let compiled = try Pattern(node.pattern)
            for _ in 0..<12 {
                let text = (0..<Int.random(in: 0...7, using: &generator)).map { _ in
                    Regex.letters.randomElement(using: &generator) ?? "a"
                }
                let expected = node.matches(text, 0) { $0 == text.count }
                let written = String(String.UnicodeScalarView(text))
                #expect(compiled.matches(written) == expected, "seed \(seed): \(node.pattern) on \(written)")
            }
        }
    }

    @Test("random patterns are refused or accepted, never trapped on")
    func noise() {
        var generator = SeededGenerator(seed: 99)
        let alphabet = Array("ab(|)[]{}*+?.\\^$-,0129dwsbBpi:é€")
        for _ in 0..<20_000 {
            let text = String(
                (0..<Int.random(in: 0...14, using: &generator)).map { _ in
                    alphabet.randomElement(using: &generator) ?? "a"
                })
            if let pattern = try? Pattern(text) { _ = pattern.matches("ab-0é") }
        }
    }
}

/// The slow reference: it tries one alternative after the other, on the scalars of a text.
private indirect enum Regex {
    case character(Unicode.Scalar)
    case any
    case set([Unicode.Scalar], isInverted: Bool)
    case boundary(isPresent: Bool)
    case ignoringCase(Regex)
    case sequence([Regex])
    case alternatives([Regex])
    case repetition(Regex, Int, Int?)

    static let letters: [Unicode.Scalar] = ["a", "b", "B", "é", "€"]

    static func random(depth: Int, using generator: inout SeededGenerator) -> Regex {
        let letter = letters.randomElement(using: &generator) ?? "a"
        switch Int.random(in: 0..<(depth == 0 ? 4 : 10), using: &generator) {
        case 0, 4: return .character(letter)
        case 1: return .any
        case 2: return .set([letter, "b"], isInverted: Bool.random(using: &generator))
        case 3: return .boundary(isPresent: Bool.random(using: &generator))
        case 5: return .ignoringCase(random(depth: depth - 1, using: &generator))
        case 6, 7:
            return .sequence(
                (0..<Int.random(in: 1...3, using: &generator)).map { _ in random(depth: depth - 1, using: &generator) })
        case 8:
            return .alternatives(
                (0..<Int.random(in: 2...3, using: &generator)).map { _ in random(depth: depth - 1, using: &generator) })
        default:
            let least = Int.random(in: 0...2, using: &generator)
            let most = Bool.random(using: &generator) ? nil : Optional(least + Int.random(in: 0...2, using: &generator))
            return .repetition(random(depth: depth - 1, using: &generator), least, most)
        }
    }

    var pattern: String {
        switch self {
        case .character(let character): String(character)
        case .any: "."
        case .set(let members, let isInverted): "[\(isInverted ? "^" : "")\(members.map(String.init).joined())]"
        case .boundary(let isPresent): isPresent ? "\\b" : "\\B"
        case .ignoringCase(let node): "(?i:\(node.pattern))"
        case .sequence(let nodes): "(" + nodes.map(\.pattern).joined() + ")"
        case .alternatives(let nodes): "(" + nodes.map(\.pattern).joined(separator: "|") + ")"
        case .repetition(let node, let least, let most): "(\(node.pattern)){\(least),\(most.map(String.init) ?? "")}"
        }
    }

    /// Whether the text from `place` on begins with this expression, and `rest` holds for the position after it.
    func matches(_ text: [Unicode.Scalar], _ place: Int, ignoresCase: Bool = false, _ rest: (Int) -> Bool) -> Bool {
        func isOne(of members: [Unicode.Scalar]) -> Bool {
            members.contains { $0 == text[place] || ignoresCase && $0.isASCII && $0.value ^ 0x20 == text[place].value }
        }
        switch self {
        case .character(let character): return place < text.count && isOne(of: [character]) && rest(place + 1)
        case .any: return place < text.count && rest(place + 1)
        case .set(let members, let isInverted):
            return place < text.count && isOne(of: members) != isInverted && rest(place + 1)
        case .boundary(let isPresent):
            // Only ASCII letters count as part of a word.
            let isBehindWord = place > 0 && text[place - 1].isASCII
            let isBeforeWord = place < text.count && text[place].isASCII
            return (isBehindWord != isBeforeWord) == isPresent && rest(place)
        case .ignoringCase(let node): return node.matches(text, place, ignoresCase: true, rest)
        case .sequence(let nodes):
            guard let first = nodes.first else { return rest(place) }
            return first.matches(text, place, ignoresCase: ignoresCase) {
                Regex.sequence(Array(nodes.dropFirst())).matches(text, $0, ignoresCase: ignoresCase, rest)
            }
        case .alternatives(let nodes):
            return nodes.contains { $0.matches(text, place, ignoresCase: ignoresCase, rest) }
        case .repetition(let node, let least, let most):
            if most == 0 { return rest(place) }
            if least == 0, rest(place) { return true }
            return node.matches(text, place, ignoresCase: ignoresCase) { behind in
                // A repetition that matched nothing cannot lead further, unless the minimum has not been reached.
                guard behind > place || least > 0 else { return false }
                return Regex.repetition(node, max(0, least - 1), most.map { $0 - 1 })
                    .matches(text, behind, ignoresCase: ignoresCase, rest)
            }
        }
    }
}
