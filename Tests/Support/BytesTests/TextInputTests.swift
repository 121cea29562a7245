import Bytes
import SeededRandom
import Testing

@Suite struct TextInputTests {
    @Test(arguments: seeds(200)) func closestAgreesWithExhaustiveSearch(seed: UInt64) {
        var random = SeededGenerator(seed: seed)
        func word() -> String {
            String(
                (0..<Int.random(in: 1...10, using: &random)).compactMap { _ in "abcAB!".randomElement(using: &random) })
        }
        let name = word()
        let candidates = (0..<100).map { _ in word() }
        let distances = candidates.map { editDistance(Array(name.lowercased().utf8), Array($0.lowercased().utf8)) }
        let best = min(distances.min() ?? 0, min(3, max(1, name.count / 3)))
        #expect(
            closest(to: name, among: candidates, limit: 100)
                == zip(candidates, distances).filter { $1 == best }.map(\.0))
    }

    @Test(arguments: [
        ("filtr", "filter"), ("Filter", "filter"), ("aggmode", "aggMode"), ("key", "keys"), ("fitler", "filter"),
        ("ipfixColector", "ipfixCollectors"),
    ])
    func slips(written: String, meant: String) {
        #expect(slip(of: written, among: ["keys", "filter", "n", "t", "aggMode", "ipfixCollectors", "value"]) == meant)
    }

    @Test(arguments: ["x", "m", "name", "color", "port2", "", String(repeating: "filter", count: 1_000)]) func noSlips(
        written: String
    ) {
        #expect(slip(of: written, among: ["keys", "filter", "n", "t", "aggMode", "port1", "load_one"]) == nil)
    }

    @Test func theNearestComesFirst() {
        #expect(closest(to: "htp.port", among: ["http.port", "node.port"]) == ["http.port"])
        #expect(closest(to: "port", among: ["http.port", "seed", "node.port"]) == ["http.port", "node.port"])
        #expect(didYouMean(["a", "b", "c"]) == "; did you mean a, b or c?" && didYouMean([]).isEmpty)
    }

    @Test(arguments: [
        ("", "", 0), ("a", "", 1), ("port", "prot", 1), ("kitten", "sitting", 3), ("ca", "abc", 3), ("abc", "abc", 0),
    ])
    func distances(a: String, b: String, distance: Int) {
        #expect(editDistance(Array(a.utf8), Array(b.utf8)) == distance)
        #expect(editDistance(Array(b.utf8), Array(a.utf8)) == distance)
    }

    @Test func textIsUTF8() throws {
        let text = "{\"keys\":\"é😀\"}\r\n"
        let utf8 = Array(text.utf8)
        for bytes in [utf8, [0xEF, 0xBB, 0xBF] + utf8] { #expect(try utf8Text(bytes) == utf8) }
        #expect(try utf8Text([]) == [])
        let refused: [(bytes: [UInt8], line: Int)] = [
            ([0xFF, 0xFE, 0x41, 0], 1), ([0x41, 0, 0x42, 0], 1), ([0, 0x41], 1), (utf8 + [0xE9, 0x41], 2),
            ([0x0D, 0x0A, 0x0D, 0xC3], 3), ([0xEF, 0xBB, 0xBF, 0x0A, 0xED, 0xA0, 0x80], 2),
        ]
        for (bytes, line) in refused {
            let error = #expect(throws: TextEncodingError.self) { try utf8Text(bytes) }
            #expect(error?.description == "the file is not UTF-8 text (line \(line)); save it as UTF-8")
        }
    }

    @Test(arguments: [
        ("a\nb\n", ["a", "b"]), ("a\r\nb\r\n", ["a", "b"]), ("a\rb\r", ["a", "b"]), ("a\r\rb\n\n", ["a", "", "b", ""]),
        ("", []),
        ("a", ["a"]),
        ("\n\ra", ["", "", "a"]),
    ])
    func lineEnds(text: String, expected: [String]) {
        #expect(lines(of: Array(text.utf8)).map { String(decoding: $0, as: UTF8.self) } == expected)
    }

    @Test(arguments: [
        ("\"60\"", "60"), ("'a b'", "a b"), ("\"\"", ""), ("\"", "\""), ("\"a\",\"b\"", "\"a\",\"b\""),
        ("'a\"", "'a\""), ("60", "60"),
        ("", ""),
    ])
    func quotationMarks(written: String, meant: String) {
        #expect(unquoted(written) == meant)
    }
}
