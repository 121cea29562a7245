// The objects below one prefix of an S3-compatible bucket.

internal import COpenSSL
internal import OutboundHTTP
internal import Timestamps

package struct S3Bucket: ObjectStore {
    private let address: BucketAddress
    private let region: String
    private let credentials: @Sendable () -> S3Credentials
    private let client: OutboundHTTPClient

    /// A request has this time, and more for a large object. Unit: seconds.
    private static let timeout = 5.0
    private static let bytesPerSecondMin = 100_000.0
    private static let documentBytesMax = 4 << 20
    /// A page has 1,000 objects.
    private static let pagesMax = 4_096, listedMax = 4_096_000
    /// S3 expects its clients to repeat requests that fail with a server error.
    private static let attemptsMax = 3

    package init(_ address: BucketAddress, region: String, credentials: @escaping @Sendable () -> S3Credentials) throws
    {
        self.address = address
        self.region = region
        self.credentials = credentials
        client = try OutboundHTTPClient()
        guard client.signsForS3 else { throw ObjectStoreError("signing S3 requests requires libcurl 7.88 or later") }
        guard region.allSatisfy({ $0.isLetter || $0.isNumber || "-_".contains($0) }) else {
            throw ObjectStoreError("expected a region such as eu-west-1")
        }
    }

    package func put(_ key: String, _ bytes: [UInt8]) throws -> String {
        let response = try send("PUT", address.url(of: key), body: bytes)
        try response.check("upload to")
        return unquoted(response.headers.first { $0.name.lowercased() == "etag" }?.value)
    }

    package func get(_ key: String, bytesMax: Int) throws -> [UInt8]? {
        let response = try send("GET", address.url(of: key), expectedBytes: bytesMax)
        if response.isMissingKey { return nil }
        try response.check("download from")
        return response.body
    }

    package func delete(_ key: String) throws {
        let response = try send("DELETE", address.url(of: key))
        if !response.isMissingKey { try response.check("delete from") }
    }

    package func list(prefix: String) throws -> [ListedObject] {
        var objects: [ListedObject] = []
        var token: String?
        for _ in 0..<S3Bucket.pagesMax where objects.count < S3Bucket.listedMax {
            let response = try send("GET", address.url(listing: prefix, after: token))
            try response.check("list")
            let page = try ListingPage(response.body, prefix: address.prefix + prefix)
            objects += page.objects
            if page.nextToken == nil { return objects }
            if page.nextToken == token { break }
            token = page.nextToken
        }
        throw ObjectStoreError("cannot list the bucket: the listing does not end")
    }

    private func send(_ method: String, _ url: String, body: [UInt8] = [], expectedBytes: Int = 0) throws
        -> OutboundResponse
    {
        let timeout = S3Bucket.timeout + Double(body.count + expectedBytes) / S3Bucket.bytesPerSecondMin
        var request = OutboundRequest(
            url, method: method, timeout: timeout, responseBytesMax: max(expectedBytes, S3Bucket.documentBytesMax))
        let key = credentials()
        request.body = body
        request.followsRedirects = false
        request.s3Signing = (region, key.accessKey, key.secretKey)
        // Older versions of libcurl omit the hash, and newer ones leave the payload unsigned.
        request.headers = [("x-amz-content-sha256", sha256(body))]
        if method != "GET" { request.headers.append(("content-type", "application/octet-stream")) }
        if let token = key.sessionToken { request.headers.append(("x-amz-security-token", token)) }
        for _ in 1..<S3Bucket.attemptsMax {
            let response = try client.sendAndWait(request)
            if response.status < 500 { return response }
        }
        return try client.sendAndWait(request)
    }

    private func sha256(_ bytes: [UInt8]) -> String {
        var digest = [UInt8](repeating: 0, count: 32)
        guard SHA256(bytes, bytes.count, &digest) != nil else { fatalError("BUG: OpenSSL has no SHA-256") }
        return digest.map(\.hexadecimal).joined()
    }
}

private func unquoted(_ etag: String?) -> String { etag?.filter { $0 != "\"" } ?? "" }

/// A response to ListObjectsV2.
struct ListingPage {
    private(set) var objects: [ListedObject] = []
    private(set) var nextToken: String?

    init(_ body: [UInt8], prefix: String) throws {
        let invalid = ObjectStoreError("cannot list the bucket: the response is not an S3 listing")
        guard let result = XMLFragment(body).elements("ListBucketResult").first else { throw invalid }
        for object in result.elements("Contents") {
            guard let key = object["Key"]?.utf8, key.starts(with: prefix.utf8) else { throw invalid }
            guard let modified = object["LastModified"].flatMap(Timestamp.milliseconds(rfc3339:)) else { throw invalid }
            let name = String(decoding: key.dropFirst(prefix.utf8.count), as: UTF8.self)
            objects.append(ListedObject(name: name, modified: modified, etag: unquoted(object["ETag"])))
        }
        guard result["IsTruncated"] == "true" else { return }
        guard let token = result["NextContinuationToken"] else { throw invalid }
        nextToken = token
    }
}

extension OutboundResponse {
    fileprivate var isMissingKey: Bool { status == 404 && XMLFragment(body)["Code"] == "NoSuchKey" }

    /// The error has only the server's code, because its message may quote the credentials.
    fileprivate func check(_ action: String) throws {
        guard !(200..<300).contains(status) else { return }
        let code = XMLFragment(body)["Code"].map { " " + $0.prefix(64).filter { $0.isLetter || $0.isNumber } } ?? ""
        throw ObjectStoreError("cannot \(action) the bucket: status \(status)\(code)")
    }
}
