// The only file of this module that calls libcrypt and OpenSSL.

private import CCrypt
private import COpenSSL

enum Cryptography {
    /// `SystemRandomNumberGenerator` reads the kernel's cryptographic generator.
    static func randomBytes(_ count: Int) -> [UInt8] { (0..<count).map { _ in UInt8.random(in: 0...255) } }

    static func sha256(_ text: String) -> [UInt8] {
        var digest = [UInt8](repeating: 0, count: 32)
        let bytes = Array(text.utf8)
        guard SHA256(bytes, bytes.count, &digest) != nil else { fatalError("BUG: OpenSSL has no SHA-256") }
        return digest
    }

    static func hmac(_ text: String, key: [UInt8]) -> [UInt8] {
        var digest = [UInt8](repeating: 0, count: 32)
        let bytes = Array(text.utf8)
        guard HMAC(EVP_sha256(), key, Int32(key.count), bytes, bytes.count, &digest, nil) != nil else {
            fatalError("BUG: OpenSSL has no HMAC-SHA-256")
        }
        return digest
    }

    /// - Parameter setting: a salt from ``bcryptSalt(cost:)``, or an existing hash to compare with.
    /// - Returns: nil if the setting or the password cannot be used.
    static func bcrypt(_ password: String, setting: String) -> String? {
        // C would ignore everything after a NUL.
        guard !password.utf8.contains(0) else { return nil }
        var work = [UInt8](repeating: 0, count: Int(weir_crypt_data_size()))
        return work.withUnsafeMutableBytes { work in
            crypt_rn(password, setting, work.baseAddress, Int32(work.count)).map { String(cString: $0) }
        }
    }

    static func bcryptSalt(cost: UInt) -> String? {
        var output = [CChar](repeating: 0, count: Int(CRYPT_GENSALT_OUTPUT_SIZE))
        return output.withUnsafeMutableBufferPointer { output in
            crypt_gensalt_rn("$2y$", cost, nil, 0, output.baseAddress, Int32(output.count)).map { String(cString: $0) }
        }
    }
}
