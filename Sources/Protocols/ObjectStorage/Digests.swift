// The hashes in S3's signatures and checksums.

internal import COpenSSL

func sha256(_ bytes: [UInt8]) -> [UInt8] {
    var digest = [UInt8](repeating: 0, count: Int(SHA256_DIGEST_LENGTH))
    guard SHA256(bytes, bytes.count, &digest) != nil else { fatalError("BUG: OpenSSL has no SHA-256") }
    return digest
}

func hmacSHA256(key: [UInt8], text: String) throws -> [UInt8] {
    var digest = [UInt8](repeating: 0, count: Int(SHA256_DIGEST_LENGTH))
    guard HMAC(EVP_sha256(), key, Int32(key.count), Array(text.utf8), text.utf8.count, &digest, nil) != nil else {
        ERR_clear_error()
        throw ObjectStoreError("cannot sign the request: OpenSSL rejects the secret key")
    }
    return digest
}

/// Returns the header that Object Lock requires of an upload. More servers accept MD5 than the newer checksums, but
/// OpenSSL does not provide it in FIPS mode.
func checksumHeader(of bytes: [UInt8]) -> (name: String, value: String) {
    var md5 = [UInt8](repeating: 0, count: 16)
    if EVP_Digest(bytes, bytes.count, &md5, nil, EVP_md5(), nil) == 1 { return ("content-md5", base64(md5)) }
    ERR_clear_error()
    return ("x-amz-checksum-sha256", base64(sha256(bytes)))
}

func hexadecimal(_ bytes: [UInt8]) -> String { bytes.map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined() }

private func base64(_ bytes: [UInt8]) -> String {
    let length = (bytes.count + 2) / 3 * 4
    var terminated = [UInt8](repeating: 0, count: length + 1)
    EVP_EncodeBlock(&terminated, bytes, Int32(bytes.count))
    return String(decoding: terminated.prefix(length), as: UTF8.self)
}
