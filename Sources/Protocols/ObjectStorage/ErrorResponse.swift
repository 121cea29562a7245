// Classifies the error responses of S3 and STS.

internal import OutboundHTTP

struct ErrorResponse {
    private let status: Int
    private let code: String
    private let document: XMLFragment
    private let regionHeader: String?

    private static let codeLengthMax = 64
    private static let permanentServerStatuses = [501, 505, 507]
    /// The codes of temporary conditions, which may come with a status of 4xx.
    private static let transientCodes: Set = [
        "SlowDown", "RequestTimeout", "Throttling", "ThrottlingException", "KMS.ThrottlingException",
        "RequestLimitExceeded", "OperationAborted", "IDPCommunicationError",
    ]
    private static let regionCodes: Set = [
        "AuthorizationHeaderMalformed", "IllegalLocationConstraintException", "InvalidRegion", "PermanentRedirect",
    ]
    /// The codes that reject the credentials, the signature or the bucket, whichever object is requested.
    private static let storeCodes: Set = [
        "InvalidAccessKeyId", "SignatureDoesNotMatch", "ExpiredToken", "InvalidToken", "InvalidTokenId",
        "TokenRefreshRequired", "InvalidSecurity", "RequestTimeTooSkewed", "AccountProblem", "AllAccessDisabled",
        "NotSignedUp", "NoSuchBucket", "InvalidBucketName", "QuotaExceeded",
    ]

    init(status: Int, body: [UInt8], regionHeader: String? = nil) {
        self.status = status
        self.regionHeader = regionHeader
        document = XMLFragment(body)
        let text = String(decoding: (document["Code"] ?? "").utf8.prefix(Self.codeLengthMax), as: UTF8.self)
        code = text.filter { $0.isLetter || $0.isNumber || $0 == "." }
    }

    /// Returns nil for a successful response.
    init?(_ response: OutboundResponse) {
        if (200..<300).contains(response.status) { return nil }
        self.init(status: response.status, body: response.body, regionHeader: response.header("x-amz-bucket-region"))
    }

    /// The status and the code. The server's message is omitted, because it may quote the credentials.
    var summary: String { code.isEmpty ? "status \(status)" : "status \(status) \(code)" }

    var isMissingKey: Bool { status == 404 && code == "NoSuchKey" }

    var isTransient: Bool {
        if status == 408 || status == 429 { return true }
        if status >= 500 { return !Self.permanentServerStatuses.contains(status) }
        return Self.transientCodes.contains(code)
    }

    /// Whether requests for other objects may succeed, given that this is the last response to a request for one.
    var concernsOneObject: Bool {
        if Self.storeCodes.contains(code) || Self.transientCodes.contains(code) { return false }
        // Servers report an object whose data they have lost as an internal error.
        if status == 500 { return true }
        if isTransient || concernsRegion { return false }
        let isFromProxy = code.isEmpty
        let isUnauthenticated = status == 401
        if isFromProxy || isUnauthenticated { return false }
        return (400..<500).contains(status)
    }

    /// Returns the settings to correct if the request went to the wrong region.
    func regionAdvice(configured: String) -> String? {
        guard concernsRegion else { return nil }
        guard let region = bucketRegion else {
            return "check --history-bucket-region (\(configured)) and the endpoint in --history-bucket"
        }
        let endpointAdvice = "use that region's endpoint in --history-bucket"
        if region == configured { return "the bucket is in region \(region): \(endpointAdvice)" }
        return "the server expects region \(region), not \(configured): "
            + "set --history-bucket-region \(region) and \(endpointAdvice)"
    }

    private var concernsRegion: Bool { (300..<400).contains(status) || Self.regionCodes.contains(code) }

    private var bucketRegion: String? {
        let candidates = [regionHeader, document["Region"], regionInMessage, regionInEndpoint]
        return candidates.compactMap { $0 }.first(where: isRegionName)
    }

    /// The region in "… expecting 'REGION'" or "The REGION location constraint is incompatible …".
    private var regionInMessage: String? {
        let words = (document["Message"] ?? "").split { " '".contains($0) }
        for (word, next) in zip(words, words.dropFirst()) where word != "unspecified" {
            if word == "expecting" { return String(next) }
            if next == "location" { return String(word) }
        }
        return nil
    }

    /// The region in `BUCKET.s3.REGION.amazonaws.com` or `BUCKET.s3-REGION.amazonaws.com`.
    private var regionInEndpoint: String? {
        let labels = (document["Endpoint"] ?? "").split(separator: ".")
        guard let domain = labels.lastIndex(of: "amazonaws"), let label = labels[..<domain].last else { return nil }
        return label == "s3" ? nil : String(label.trimmingPrefix("s3-"))
    }
}

extension OutboundResponse {
    func header(_ lowercaseName: String) -> String? { headers.first { $0.name.lowercased() == lowercaseName }?.value }
}
