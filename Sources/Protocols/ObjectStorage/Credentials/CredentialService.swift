// Requests to servers that issue temporary credentials.

internal import DataFiles
internal import OutboundHTTP
internal import Timestamps

protocol CredentialService: Sendable {
    /// The name of the service in error messages.
    var name: String { get }
    var url: String { get }
    var allowsProxy: Bool { get }

    /// Builds a request with the current token, which Kubernetes rotates.
    func request() throws -> OutboundRequest

    func credentials(in body: [UInt8]) throws -> TemporaryCredentials
}

/// The size limit of tokens and responses. STS accepts tokens of up to 20,000 characters.
let credentialBytesMax = 64 << 10

extension CredentialService {
    func fetch(with client: OutboundHTTPClient) throws -> TemporaryCredentials {
        do {
            let response = try client.sendWithRetries(request())
            if let failure = ErrorResponse(response) { throw ObjectStoreError(failure.summary) }
            return try credentials(in: response.body)
        } catch {
            throw ObjectStoreError("cannot get credentials from \(name): \(error)")
        }
    }

    /// A request that follows no redirect, which would pass the token to another server.
    func emptyRequest(method: String) -> OutboundRequest {
        var request = OutboundRequest(
            url, method: method, timeout: S3Bucket.timeout, responseBytesMax: credentialBytesMax)
        request.followsRedirects = false
        return request
    }

    func readToken(at path: String) throws -> String {
        let bytes: [UInt8]
        do {
            bytes = try Descriptor.file(path: path, waits: false).readAll(sizeMax: credentialBytesMax)
        } catch {
            throw ObjectStoreError("cannot read the token file \(path): \(error.text)")
        }
        let lines = String(decoding: bytes, as: UTF8.self).split(whereSeparator: \.isNewline)
        guard lines.count == 1, bytes.count <= credentialBytesMax else {
            throw ObjectStoreError("the token file \(path) must have one line of at most \(credentialBytesMax) bytes")
        }
        return String(lines[0])
    }
}

struct TemporaryCredentials {
    let key: S3Credentials
    /// The end of the validity, since the Unix epoch.
    let expiration: Duration
}

extension TemporaryCredentials {
    /// Reads the fields of a response. The services differ only in the name of the session token.
    init(tokenField: String, field: (String) -> String?) throws {
        func required(_ name: String) throws -> String {
            guard let value = field(name), !value.isEmpty else { throw ObjectStoreError("the response has no \(name)") }
            return value
        }
        key = try S3Credentials(
            accessKey: required("AccessKeyId"), secretKey: required("SecretAccessKey"),
            sessionToken: required(tokenField))
        guard let milliseconds = Timestamp.milliseconds(rfc3339: try required("Expiration")) else {
            throw ObjectStoreError("the response has an invalid Expiration")
        }
        expiration = .milliseconds(milliseconds)
    }
}
