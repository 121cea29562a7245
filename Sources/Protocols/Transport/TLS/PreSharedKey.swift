// A cluster secret as an external pre-shared key of TLS 1.3 (RFC 8446, section 2.2): both sides prove that they have
// it, and neither sends it.

private import Bytes
private import COpenSSL

package struct PreSharedKey: Hashable, Sendable {
    /// Returns the current keys. A client offers the first, and a server accepts all.
    package typealias Source = @Sendable () -> [PreSharedKey]

    static let advice: String = "give all nodes the same --cluster-secret-file"

    /// Sent in clear text, so that a server finds the key among several.
    let identity: String
    let bytes: [UInt8]

    /// nil if OpenSSL provides no SHA-256.
    package init?(secret: String) {
        guard let name = hmacSHA256(of: "weir cluster identity", key: secret),
            let bytes = hmacSHA256(of: "weir cluster key", key: secret)
        else { return nil }
        identity = name.hexadecimal
        self.bytes = bytes
    }
}

private func hmacSHA256(of text: String, key: String) -> [UInt8]? {
    initializeOpenSSL()
    var digest = [UInt8](repeating: 0, count: 32)
    // In bounds: a SHA-256 digest has 32 bytes.
    let isDone = unsafe HMAC(EVP_sha256(), key, Int32(key.utf8.count), text, text.utf8.count, &digest, nil) != nil
    return isDone ? digest : nil
}
