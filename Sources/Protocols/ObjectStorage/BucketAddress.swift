// The path-style URL of a bucket. libcurl signs a URL as it is written, and the server checks its canonical form, so
// all URLs are built in that form: parameters are sorted, and everything but unreserved characters is percent-encoded.

package struct BucketAddress: Sendable {
    private let bucketURL: String
    /// Empty, or ends with a slash.
    let prefix: String

    package init(_ url: String) throws {
        let invalid = ObjectStoreError("expected https://HOST/BUCKET[/PREFIX], without credentials or parameters")
        let parts = url.utf8.split(separator: UInt8(ascii: "/")).map { String(decoding: $0, as: UTF8.self) }
        guard parts.count >= 3, ["http://", "https://"].contains(where: url.hasPrefix) else { throw invalid }
        guard !url.utf8.contains(where: "@?#".utf8.contains) else { throw invalid }
        let path = try parts.dropFirst(2).map { part in
            // libcurl and some servers would resolve these as in a file system.
            guard let name = decoded(part), name != ".", name != "..", !name.utf8.contains(UInt8(ascii: "/")) else {
                throw invalid
            }
            return name
        }
        bucketURL = "\(parts[0])//\(parts[1])/\(encoded(path[0]))"
        prefix = path.dropFirst().map { $0 + "/" }.joined()
    }

    func url(of key: String) -> String { bucketURL + "/" + encoded(prefix + key, except: "/") }

    func url(listing keyPrefix: String, after token: String?) -> String {
        let continuation = token.map { "continuation-token=\(encoded($0))&" } ?? ""
        return "\(bucketURL)?\(continuation)list-type=2&prefix=\(encoded(prefix + keyPrefix))"
    }
}

private func encoded(_ text: String, except literal: String = "") -> String {
    text.utf8.map { byte in
        let character = Character(Unicode.Scalar(byte))
        let isAlphanumeric = character.isASCII && (character.isLetter || character.isNumber)
        let isLiteral = isAlphanumeric || "-._~".contains(character) || literal.contains(character)
        return isLiteral ? String(character) : "%" + byte.hexadecimal.uppercased()
    }.joined()
}

private func decoded(_ text: String) -> String? {
    let parts = text.utf8.split(separator: UInt8(ascii: "%"), omittingEmptySubsequences: false)
    var bytes = Array(parts[0])
    for part in parts.dropFirst() {
        guard part.count >= 2, let byte = UInt8(String(decoding: part.prefix(2), as: UTF8.self), radix: 16) else {
            return nil
        }
        bytes += [byte] + part.dropFirst(2)
    }
    return String(validating: bytes, as: UTF8.self)
}

extension UInt8 {
    var hexadecimal: String { (self < 16 ? "0" : "") + String(self, radix: 16) }
}
