// Shared secrets in files: the cluster secret, the admin token, and the tokens of command-line clients.

internal import Bytes

package struct Secret: Sendable {
    package struct Malformed: Error, CustomStringConvertible {
        package let description: String
    }

    package static let fileBytesMax = 4096
    private static let lengthMin = 16
    private static let advice =
        "expected at least \(lengthMin) printable ASCII characters without spaces; create one with openssl rand -hex 32"

    package let text: String

    /// The secrets of a file, one per line. Never empty.
    package static func list(in file: [UInt8]) throws -> [Secret] {
        var secrets: [Secret] = []
        for (index, line) in lines(of: try utf8Text(file)).enumerated() {
            let words = String(decoding: line, as: UTF8.self).unicodeScalars.split(
                whereSeparator: \.properties.isWhitespace)
            guard let word = words.first else { continue }
            if let stray = words.count > 1 ? " " : word.first(where: { !(0x21...0x7E).contains($0.value) }) {
                let what = stray == " " ? "a space" : "the character \(stray.escaped(asASCII: true))"
                throw Malformed(description: "line \(index + 1) contains \(what); \(advice)")
            }
            guard word.count >= lengthMin else {
                throw Malformed(description: "line \(index + 1) is too short; \(advice)")
            }
            secrets.append(Secret(text: String(word)))
        }
        guard !secrets.isEmpty else { throw Malformed(description: "the file is empty; \(advice)") }
        return secrets
    }

    package func matches(_ candidate: some StringProtocol) -> Bool {
        isEqualInConstantTime(Array(text.utf8), Array(candidate.utf8))
    }
}

/// Takes equally long for all inputs of one length, so that timing does not reveal a secret byte by byte.
package func isEqualInConstantTime(_ a: [UInt8], _ b: [UInt8]) -> Bool {
    a.count == b.count && zip(a, b).reduce(0) { $0 | ($1.0 ^ $1.1) } == 0
}
