// Weir's HTTP client, on libcurl: for webhooks, scripts, cluster stores and the commands that query a server. Each
// client has its own threads and connections, so that the requests of one never wait for those of another. It also
// sends e-mail (SMTP.swift).

internal import CCurl
internal import Datagrams
internal import Glibc
internal import Synchronization

package final class OutboundHTTPClient: Sendable {
    private let tlsFiles: TLSFiles
    private let isDirect: Bool
    private let addsToSystemRoots: Bool
    private let idleSessions = Mutex<[Session]>([])
    private let background = Mutex<(threads: Int, jobs: [Transfer])>((0, []))

    /// Further requests wait for a thread, except direct ones.
    private static let threadsMax = 32

    private static let loadError: String? = ccurl_load().map {
        "libcurl is required: apt-get install libcurl4 (\(String(cString: $0)))"
    }

    /// A proxy could not reach this machine's loopback interface.
    private static let noProxy: String = {
        let hosts = variable("no_proxy") ?? variable("NO_PROXY")
        return hosts == "*" ? "*" : "localhost,127.0.0.1,::1," + (hosts ?? "")
    }()

    /// - Parameters:
    ///   - authoritiesFile: CA certificates in PEM; nil for `SSL_CERT_FILE` and `SSL_CERT_DIR`, or else the system's.
    ///   - addsToSystemRoots: whether `authoritiesFile` adds to those instead of replacing them.
    ///   - isDirect: for a server of the same installation. Each request is sent at once and only once, without a proxy
    ///     or redirects.
    package init(
        authoritiesFile: String? = nil, addsToSystemRoots: Bool = false,
        certificate: (path: String, keyPath: String)? = nil,
        isDirect: Bool = false
    ) throws(OutboundError) {
        if let error = OutboundHTTPClient.loadError { throw OutboundError(.other, error) }
        tlsFiles = try TLSFiles(authorities: authoritiesFile, certificate: certificate)
        self.isDirect = isDirect
        self.addsToSystemRoots = addsToSystemRoots
    }

    /// Runs on another thread. Cancellation returns at once, and closes the connection within a second.
    package func send(_ request: OutboundRequest) async throws(OutboundError) -> OutboundResponse {
        let transfer = Transfer(request, maySendAgain: !isDirect)
        let needsThread = background.withLock { background in
            background.jobs.append(transfer)
            guard isDirect || background.threads < OutboundHTTPClient.threadsMax else { return false }
            background.threads += 1
            return true
        }
        if needsThread {
            startThread(named: "weir-http") { while let job = self.nextJob() { job.finish(self.perform(job)) } }
        }
        return try await transfer.result().get()
    }

    package func sendAndWait(_ request: OutboundRequest) throws -> OutboundResponse {
        try perform(Transfer(request, maySendAgain: !isDirect)).get()
    }

    /// Closes the idle connections.
    package func close() { idleSessions.withLock { $0 = [] } }

    private func perform(_ transfer: Transfer) -> Transfer.Outcome {
        let request = transfer.request
        let isHTTP = ["http://", "https://"].contains(where: request.url.lowercased().hasPrefix)
        guard isHTTP || request.envelope != nil else {
            return .failure(OutboundError(.other, "expected http://… or https://…", of: request))
        }
        guard request.hasValidHead else {
            return .failure(OutboundError(.other, "invalid method or header field", of: request))
        }
        let session = idleSessions.withLock { $0.popLast() } ?? Session()
        defer { idleSessions.withLock { if $0.count < OutboundHTTPClient.threadsMax { $0.append(session) } } }
        prepare(session.handle, for: request)
        return transfer.perform(on: session.handle)
    }

    private func prepare(_ handle: OpaquePointer?, for request: OutboundRequest) {
        let mayUseProxy = !isDirect && request.envelope == nil
        ccurl_begin(
            handle, request.url, max(1, Int(request.timeout * 1000)), mayUseProxy ? OutboundHTTPClient.noProxy : "*")
        if let envelope = request.envelope {
            ccurl_set_mail(handle, envelope.sender, request.body, request.body.count)
            ccurl_set_mail_security(handle, envelope.requiresTLS, envelope.user, envelope.password)
            for recipient in envelope.recipients { ccurl_add_recipient(handle, recipient) }
        } else {
            prepareHTTP(handle, for: request)
        }
        prepareTLS(handle)
    }

    private func prepareHTTP(_ handle: OpaquePointer?, for request: OutboundRequest) {
        ccurl_set_method(handle, request.method, request.body, request.body.count)
        if isDirect { ccurl_set_direct(handle) }
        if !request.followsRedirects { ccurl_disable_redirects(handle) }
        // For libcurl, `NAME;` is an empty field, and `NAME:` suppresses one of its own.
        for (name, value) in request.sentHeaders {
            ccurl_add_header(handle, value.isEmpty ? "\(name);" : "\(name): \(value)")
        }
        for name in ["content-type", "expect"] where !request.headers.contains(where: { $0.name.lowercased() == name })
        {
            ccurl_add_header(handle, "\(name):")
        }
    }

    private func prepareTLS(_ handle: OpaquePointer?) {
        let files = tlsFiles.contents()
        ccurl_set_trust(handle, variable("SSL_CERT_FILE"), variable("SSL_CERT_DIR"))
        if var pem = files.authorities {
            if addsToSystemRoots { pem += [0x0A] + TLSFiles.systemRoots(file: variable("SSL_CERT_FILE")) }
            ccurl_set_authorities(handle, pem, pem.count, !addsToSystemRoots)
        }
        if let pem = files.certificate, let key = files.key {
            ccurl_set_certificate(handle, pem, pem.count, key, key.count)
        }
    }

    /// nil ends the calling thread.
    private func nextJob() -> Transfer? {
        background.withLock { background in
            background.jobs.removeAll(where: \.isCancelled)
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

private func variable(_ name: String) -> String? {
    getenv(name).flatMap { $0.pointee == 0 ? nil : String(cString: $0) }
}
