// Messages between the server and the process of a script: whatever the pieces in which they arrive, and whatever
// arrives.
import ScriptRuntime
import SeededRandom
import Testing

@Suite struct ScriptMessageTests {
    private static let messages = [
        ScriptMessage(.request, id: 1, head: "GET /metric/ALL/ifinoctets/json?a=b"),
        ScriptMessage(.response, id: .max, status: 599, head: "application/json", body: Array("[\"ünïcödé\"]".utf8)),
        ScriptMessage(.note, head: "", body: [UInt8](repeating: 0xFF, count: 70_000)),
    ]

    @Test func everySplitGivesTheSameMessages() throws {
        let seed = UInt64.random(in: 0...UInt64.max)
        var random = SeededGenerator(seed: seed)
        for _ in 0..<50 {
            var rest = Self.messages.flatMap(\.bytes)[...]
            var reader = ScriptMessageReader()
            var read: [ScriptMessage] = []
            while !rest.isEmpty {
                let piece = rest.prefix(Int.random(in: 1...(Bool.random(using: &random) ? 9 : 90_000), using: &random))
                rest = rest.dropFirst(piece.count)
                reader.append(piece)
                while let message = try reader.next() { read.append(message) }
            }
            #expect(read == Self.messages, "seed \(seed)")
        }
    }

    @Test(
        arguments: [
            [0, 0, 0, 0], [0, 0, 0, 10, 0], [255, 255, 255, 255],
            // A kind that there is not, and a head that is longer than the message.
            [0, 0, 0, 11, 9, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0], [0, 0, 0, 11, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1],
        ] as [[UInt8]]) func whatIsNoMessageIsRefused(bytes: [UInt8])
    {
        var reader = ScriptMessageReader()
        reader.append(bytes)
        #expect(throws: ScriptMessageReader.Malformed.self) { try reader.next() }
    }
}
