// Authenticated encryption of short texts: AES-256-GCM with a random nonce. A ciphertext is the Base64 of nonce, data
// and tag.

internal import Bytes
private import COpenSSL

package struct EncryptionKey: Hashable, Sendable {
    static let materialBytesMin = 32
    private static let nonceBytes = 12, tagBytes = 16
    /// Texts are padded to a multiple of this, which hides the length of a password.
    private static let paddingBytes = 32
    private static let paddingMarker: UInt8 = 0x80

    let material: [UInt8]

    /// Printable, so that operators can copy it. `SystemRandomNumberGenerator` reads the kernel's cryptographic
    /// generator.
    static func random() -> EncryptionKey {
        EncryptionKey(material: Array(Base64.text(randomBytes(materialBytesMin)).utf8))
    }

    /// Exactly 32 bytes, from material of any length.
    private var cipherKey: [UInt8] {
        var digest = [UInt8](repeating: 0, count: 32)
        let bytes = Array("encryption".utf8)
        guard HMAC(EVP_sha256(), material, Int32(material.count), bytes, bytes.count, &digest, nil) != nil else {
            fatalError("BUG: OpenSSL has no HMAC-SHA-256")
        }
        return digest
    }

    /// - Parameter context: authenticated but not stored, so that a ciphertext is valid only where it was written.
    package func encrypt(_ text: String, context: String) -> String {
        let nonce = EncryptionKey.randomBytes(EncryptionKey.nonceBytes)
        var padded = Array(text.utf8) + [EncryptionKey.paddingMarker]
        while !padded.count.isMultiple(of: EncryptionKey.paddingBytes) { padded.append(0) }
        guard let encrypted = cipher(padded, nonce: nonce, context: context, verifying: nil) else {
            fatalError("BUG: OpenSSL has no AES-256-GCM")
        }
        return Base64.text(nonce + encrypted)
    }

    /// nil if the ciphertext is damaged, or belongs to another key or context.
    package func decrypt(_ ciphertext: String, context: String) -> String? {
        guard let bytes = Base64.bytes(ciphertext), bytes.count > EncryptionKey.nonceBytes + EncryptionKey.tagBytes,
            let padded = cipher(
                Array(bytes.dropFirst(EncryptionKey.nonceBytes).dropLast(EncryptionKey.tagBytes)),
                nonce: Array(bytes.prefix(EncryptionKey.nonceBytes)), context: context,
                verifying: Array(bytes.suffix(EncryptionKey.tagBytes))),
            let end = padded.lastIndex(of: EncryptionKey.paddingMarker)
        else { return nil }
        return String(validating: padded[..<end], as: UTF8.self)
    }

    /// Decrypts if there is a tag to verify. Otherwise encrypts, and appends the tag.
    private func cipher(_ input: [UInt8], nonce: [UInt8], context: String, verifying expectedTag: [UInt8]?) -> [UInt8]?
    {
        guard let state = EVP_CIPHER_CTX_new() else { return nil }
        defer { EVP_CIPHER_CTX_free(state) }
        let isEncrypting = expectedTag == nil
        let associated = Array(context.utf8)
        let tagBytes = Int32(EncryptionKey.tagBytes)
        var output = input
        var tag = expectedTag ?? [UInt8](repeating: 0, count: EncryptionKey.tagBytes)
        // GCM is a stream cipher, so the final step has no output.
        var final: UInt8 = 0
        var count: Int32 = 0
        guard EVP_CipherInit_ex(state, EVP_aes_256_gcm(), nil, cipherKey, nonce, isEncrypting ? 1 : 0) == 1,
            EVP_CipherUpdate(state, nil, &count, associated, Int32(associated.count)) == 1,
            EVP_CipherUpdate(state, &output, &count, input, Int32(input.count)) == 1,
            isEncrypting || EVP_CIPHER_CTX_ctrl(state, EVP_CTRL_AEAD_SET_TAG, tagBytes, &tag) == 1,
            EVP_CipherFinal_ex(state, &final, &count) == 1
        else { return nil }
        guard isEncrypting else { return output }
        return EVP_CIPHER_CTX_ctrl(state, EVP_CTRL_AEAD_GET_TAG, tagBytes, &tag) == 1 ? output + tag : nil
    }

    private static func randomBytes(_ count: Int) -> [UInt8] { (0..<count).map { _ in UInt8.random(in: 0...255) } }
}
