// The hashes in S3's signatures and checksums.

internal import Bytes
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
    if EVP_Digest(bytes, bytes.count, &md5, nil, EVP_md5(), nil) == 1 { return ("content-md5", Base64.text(md5)) }
    ERR_clear_error()
    return ("x-amz-checksum-sha256", Base64.text(sha256(bytes)))
}
