// HTTP requests of web hooks and scripts. They go to arbitrary servers, so libcurl sends them: it handles proxies, redirects and
// credentials. Transport's own client is for Weir's API and cluster stores.

internal import CCurl
internal import Datagrams
internal import Glibc
internal import Synchronization

package final class OutboundHTTPClient: Sendable {
    private typealias Job = @Sendable () -> Void

    private let authoritiesFile: String?
    private let certificate: (path: String, keyPath: String)?
    private let idleSessions = Mutex<[Session]>([])
    private let background = Mutex<(threads: Int, jobs: [Job])>((0, []))

    /// Further requests wait for a thread.
    private static let threadsMax = 32

    private static let loadError: String? = ccurl_load().map { "libcurl is required: apt-get install libcurl4 (\(String(cString: $0)))" }

    /// A proxy could not reach this machine's loopback interface.
    private static let noProxy: String = {
        let hosts = variable("no_proxy") ?? variable("NO_PROXY")
        return hosts == "*" ? "*" : "localhost,127.0.0.1,::1," + (hosts ?? "")
    }()

    /// - Parameter authoritiesFile: CA certificates in PEM; nil for `SSL_CERT_FILE` and `SSL_CERT_DIR`, or else the system's.
    package init(authoritiesFile: String? = nil, certificate: (path: String, keyPath: String)? = nil) throws(OutboundError) {
        if let error = OutboundHTTPClient.loadError { throw OutboundError(description: error) }
        (self.authoritiesFile, self.certificate) = (authoritiesFile, certificate)
    }

    /// Runs on another thread, and is not cancelled with its task.
    package func send(_ request: OutboundRequest) async throws -> OutboundResponse {
        try await withCheckedThrowingContinuation { continuation in
            schedule { continuation.resume(with: Result { try self.sendAndWait(request) }) }
        }
    }

    package func sendAndWait(_ request: OutboundRequest) throws -> OutboundResponse {
        let session = idleSessions.withLock { $0.popLast() } ?? Session()
        defer { idleSessions.withLock { $0.append(session) } }
        func failure(_ cause: String) -> OutboundError {
            OutboundError(description: "request to \(OutboundRequest.origin(of: request.url)) failed: \(cause)")
        }
        guard request.url.contains("://") else { throw failure("expected http://… or https://…") }
        guard request.hasValidHead else { throw failure("invalid method or header field") }
        prepare(session.handle, for: request)
        let reader = ResponseReader(bytesMax: request.responseBytesMax)
        let error = ccurl_perform(session.handle, ResponseReader.receive, Unmanaged.passUnretained(reader).toOpaque())
        if reader.hasStopped {
            if let limit = request.responseBytesMax { throw failure("the response is larger than \(limit) bytes") }
        } else if let error {
            throw failure(String(cString: error))
        }
        (reader.response.status, reader.response.url) = (ccurl_status(session.handle), String(cString: ccurl_url(session.handle)))
        return reader.response
    }

    private func prepare(_ handle: OpaquePointer?, for request: OutboundRequest) {
        ccurl_begin(handle, request.url, max(1, Int(request.timeout * 1000)), OutboundHTTPClient.noProxy)
        ccurl_set_method(handle, request.method, request.body, request.body.count)
        // For libcurl, `NAME;` is an empty field, and `NAME:` suppresses one of its own.
        for (name, value) in request.sentHeaders { ccurl_add_header(handle, value.isEmpty ? "\(name);" : "\(name): \(value)") }
        for name in ["content-type", "expect"] where !request.headers.contains(where: { $0.name.lowercased() == name }) {
            ccurl_add_header(handle, "\(name):")
        }
        ccurl_set_trust(handle, authoritiesFile ?? variable("SSL_CERT_FILE"), authoritiesFile == nil ? variable("SSL_CERT_DIR") : nil)
        if let certificate { ccurl_set_certificate(handle, certificate.path, certificate.keyPath) }
    }

    private func schedule(_ job: @escaping Job) {
        let needsThread = background.withLock { background in
            background.jobs.append(job)
            guard background.threads < OutboundHTTPClient.threadsMax else { return false }
            background.threads += 1
            return true
        }
        if needsThread { startThread(named: "weir-http") { while let job = self.nextJob() { job() } } }
    }

    /// nil ends the calling thread.
    private func nextJob() -> Job? {
        background.withLock { background in
            if !background.jobs.isEmpty { return background.jobs.removeFirst() }
            background.threads -= 1
            return nil
        }
    }
}

/// Used by one thread at a time.
private final class Session: Sendable {
    nonisolated(unsafe) let handle = ccurl_new()

    deinit { ccurl_free(handle) }
}

private final class ResponseReader {
    var response = OutboundResponse()
    /// Whether the transfer was ended because the body is too long or not wanted.
    private(set) var hasStopped = false
    private let bytesMax: Int?
    private var headBytes = 0

    private static let headBytesMax = 256 << 10

    init(bytesMax: Int?) { self.bytesMax = bytesMax }

    static let receive: ccurl_receiver = { owner, isBody, bytes, count in
        guard let owner else { return false }
        let reader = Unmanaged<ResponseReader>.fromOpaque(owner).takeUnretainedValue()
        let bytes = UnsafeRawBufferPointer(start: bytes, count: count)
        return isBody ? reader.append(body: bytes) : reader.append(line: bytes)
    }

    private func append(body bytes: UnsafeRawBufferPointer) -> Bool {
        hasStopped = response.body.count + bytes.count > bytesMax ?? 0
        if !hasStopped { response.body += bytes }
        return !hasStopped
    }

    private func append(line bytes: UnsafeRawBufferPointer) -> Bool {
        let line = bytes.prefix { $0 != 0x0D && $0 != 0x0A }
        if line.starts(with: "HTTP/".utf8) {
            // What came before was a redirect.
            response.headers = []
        } else if let colon = line.firstIndex(of: UInt8(ascii: ":")) {
            let value = line[colon...].dropFirst().drop { $0 == 0x20 || $0 == 0x09 }
            response.headers.append((String(decoding: line[..<colon], as: UTF8.self), String(decoding: value, as: UTF8.self)))
        }
        headBytes += bytes.count
        return headBytes <= ResponseReader.headBytesMax
    }
}

private func variable(_ name: String) -> String? { getenv(name).flatMap { $0.pointee == 0 ? nil : String(cString: $0) } }
