// Base64 (RFC 4648 section 4) as both APIs carry bytes in JSON. Strict when reading: these are machines' texts.

private import COpenSSL

package enum Base64 {
    package static func text(_ bytes: [UInt8]) -> String {
        // OpenSSL appends a zero byte.
        var text = [UInt8](repeating: 0, count: (bytes.count + 2) / 3 * 4 + 1)
        unsafe EVP_EncodeBlock(&text, bytes, Int32(bytes.count))
        text.removeLast()
        return String(decoding: text, as: UTF8.self)
    }

    /// nil for a text that is not Base64.
    package static func bytes(_ text: String) -> [UInt8]? {
        guard let count = Int32(exactly: text.utf8.count), count % 4 == 0 else { return nil }
        var bytes = [UInt8](repeating: 0, count: Int(count) / 4 * 3)
        guard unsafe EVP_DecodeBlock(&bytes, text, count) == bytes.count else { return nil }
        bytes.removeLast(text.utf8.suffix(2).count { $0 == UInt8(ascii: "=") })
        // OpenSSL accepts padding anywhere.
        return Base64.text(bytes) == text ? bytes : nil
    }
}
