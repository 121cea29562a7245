// A request and its AWS Signature Version 4. The signer of libcurl is not used, because versions 8.14 to 8.18 sign a
// plus sign in a parameter as a space, and prefixes, keys and continuation tokens may all contain one.

internal import Bytes
internal import Timestamps

struct S3Request {
    let method: String
    let url: CanonicalURL
    var body: [UInt8] = []
    /// The bytes to download; nil for all.
    var range: Range<Int>?

    private static let algorithm = "AWS4-HMAC-SHA256"

    /// Returns all headers, including the signature.
    /// - Parameter time: seconds since the Unix epoch.
    func signedHeaders(key: S3Credentials, region: String, time: Int64) throws -> [(name: String, value: String)] {
        let timestamp = Timestamp.text(time * 1_000_000_000, decimals: 0).filter { !"-:.".contains($0) }
        let bodyHash = sha256(body).hexadecimal
        var headers: [(name: String, value: String)] = [
            ("host", url.host), ("x-amz-content-sha256", bodyHash), ("x-amz-date", timestamp),
        ]
        if method == "PUT" { headers += [("content-type", "application/octet-stream"), checksumHeader(of: body)] }
        if let token = key.sessionToken { headers.append(("x-amz-security-token", token)) }
        headers.sort { $0.name < $1.name }

        let names = headers.map(\.name).joined(separator: ";")
        let lines = headers.map { "\($0.name):\($0.value)\n" }.joined()
        let canonicalRequest = [method, url.path, url.query, lines, names, bodyHash].joined(separator: "\n")
        let requestHash = sha256(Array(canonicalRequest.utf8)).hexadecimal

        let date = String(timestamp.prefix { $0 != "T" })
        let scopeParts = [date, region, "s3", "aws4_request"]
        let scope = scopeParts.joined(separator: "/")
        let signingKey = try scopeParts.reduce(Array("AWS4\(key.secretKey)".utf8), hmacSHA256)
        let stringToSign = [Self.algorithm, timestamp, scope, requestHash].joined(separator: "\n")
        let signature = try hmacSHA256(key: signingKey, text: stringToSign).hexadecimal
        let parameters = "Credential=\(key.accessKey)/\(scope), SignedHeaders=\(names), Signature=\(signature)"
        // Not signed, because a caching proxy removes it.
        if let range { headers.append(("range", "bytes=\(range.lowerBound)-\(range.upperBound - 1)")) }
        return headers + [("authorization", "\(Self.algorithm) \(parameters)")]
    }
}
