// Removes a destination's secrets from its response. Error pages often quote the request's path, host or credentials.

internal import Bytes

struct Redaction {
    /// In lower case.
    private let secrets: Set<[UInt8]>

    /// Shorter parts, such as `api`, are redacted only as complete words.
    private static let distinctiveLength = 8

    /// - Parameter encodedTokens: other encodings of the token. They are also recognized when they are cut off.
    init(url: String, token: String?, encodedTokens: [[UInt8]] = []) {
        let address = Array(url.utf8.drop { $0 != UInt8(ascii: ":") })
        let key = Array((token ?? "").utf8)
        let texts = [address, PercentCoding.decodeLeniently(address), key].map { $0.map(Redaction.lowercased) }
        let parts = texts.flatMap { $0.split(whereSeparator: "/:@?&=#[]".utf8.contains) }
        // These remain recognizable however the receiver escapes the punctuation between them.
        let words = texts.flatMap { $0.split { !Redaction.isAlphanumeric($0) } }.filter {
            $0.count >= Redaction.distinctiveLength
        }
        let fragments = encodedTokens.flatMap { Redaction.fragments(of: $0.map(Redaction.lowercased)) }
        secrets = Set((parts + words).map(Array.init)).union(fragments)
    }

    func applied(to body: [UInt8]) -> [UInt8] {
        let text = body.map(Redaction.lowercased)
        var isSecret = [Bool](repeating: false, count: text.count)
        func isInWord(_ index: Int) -> Bool { text.indices.contains(index) && Redaction.isAlphanumeric(text[index]) }
        for secret in secrets {
            for range in text.ranges(of: secret)
            where secret.count >= Redaction.distinctiveLength
                || !(isInWord(range.lowerBound - 1) || isInWord(range.upperBound))
            {
                for index in range { isSecret[index] = true }
            }
        }
        // The URL's user and password, in Base64.
        for range in text.ranges(of: Array("basic ".utf8)) {
            let encoded = text[range.upperBound...].prefix { Redaction.isAlphanumeric($0) || "+/\\=".utf8.contains($0) }
            let isWord = body[encoded.indices].dropFirst().allSatisfy { (0x61...0x7A).contains($0) }
            if !isWord { for index in encoded.indices { isSecret[index] = true } }
        }
        return body.indices.flatMap { !isSecret[$0] ? [body[$0]] : $0 > 0 && isSecret[$0 - 1] ? [] : Array("***".utf8) }
    }

    private static func fragments(of text: [UInt8]) -> [[UInt8]] {
        text.indices.dropLast(max(0, min(text.count, distinctiveLength) - 1)).map {
            Array(text[$0...].prefix(distinctiveLength))
        }
    }

    private static func lowercased(_ byte: UInt8) -> UInt8 { (0x41...0x5A).contains(byte) ? byte | 0x20 : byte }

    private static func isAlphanumeric(_ byte: UInt8) -> Bool {
        (0x30...0x39).contains(byte) || (0x61...0x7A).contains(byte | 0x20)
    }
}
