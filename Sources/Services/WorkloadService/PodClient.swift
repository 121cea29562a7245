// Lists and watches the pods of all namespaces. (Kubernetes documentation, "Kubernetes API Concepts".)

package import ClusterStore
internal import JSON
internal import OutboundHTTP
internal import Supervision
internal import Synchronization

package struct PodClient: Sendable {
    /// The API server no longer has the changes since a resource version.
    struct Expired: Error {}

    private let access: KubernetesAccess
    private let client: OutboundHTTPClient

    private static let responseBytesMax = 64 << 20
    /// A response stays in memory, so a watch is renewed at this size, or after this time.
    private static let watchBytesMax = 8 << 20, watchSeconds = 30

    package init(_ access: KubernetesAccess) throws {
        self.access = access
        client = try OutboundHTTPClient(authoritiesFile: access.authoritiesFile, isDirect: true)
    }

    /// - Parameter token: from the previous page.
    func list(continuing token: String?) async throws -> (pods: [JSONValue], version: String, next: String?) {
        let body = try await get("limit=250" + (token.map { "&continue=" + percentEncoded($0) } ?? ""))
        let page = try RelaxedJSON.parse(body, sizeMax: PodClient.responseBytesMax)
        guard let metadata = page["metadata"], let version = metadata.text("resourceVersion") else {
            throw JobError("the Kubernetes API did not return a list of pods")
        }
        return (page.list("items"), version, metadata.text("continue").flatMap { $0.isEmpty ? nil : $0 })
    }

    /// Calls `body` with the events that have arrived, until the watch ends.
    func watch(after version: String, _ body: @Sendable ([JSONValue]) async throws -> Void) async throws {
        let (chunks, continuation) = AsyncThrowingStream.makeStream(of: [UInt8].self)
        let query =
            "watch=1&allowWatchBookmarks=true&timeoutSeconds=\(PodClient.watchSeconds)&resourceVersion=\(percentEncoded(version))"
        let request = Task {
            let offsets = Mutex((delivered: 0, searched: 0))
            do {
                _ = try await get(query) { received in
                    offsets.withLock { offsets in
                        if let newline = received[offsets.searched...].lastIndex(of: 0x0A) {
                            continuation.yield(Array(received[offsets.delivered..<newline]))
                            offsets.delivered = newline + 1
                        }
                        offsets.searched = received.count
                        return offsets.delivered >= PodClient.watchBytesMax
                    }
                }
                continuation.finish()
            } catch {
                continuation.finish(throwing: error)
            }
        }
        defer { request.cancel() }
        for try await chunk in chunks {
            let events = try chunk.split(separator: 0x0A).map {
                try RelaxedJSON.parse(Array($0), sizeMax: PodClient.responseBytesMax)
            }
            // The body of a failed request has no type.
            let valid = events.prefix { $0.text("type") ?? "ERROR" != "ERROR" }
            if !valid.isEmpty { try await body(Array(valid)) }
            if let event = events.dropFirst(valid.count).first { throw PodClient.failure(event["object"] ?? event) }
        }
        try Task.checkCancellation()
    }

    private func get(_ query: String, until isSufficient: (@Sendable ([UInt8]) -> Bool)? = nil) async throws -> [UInt8]
    {
        var request = OutboundRequest(
            access.server + "/api/v1/pods?" + query, method: "GET", timeout: Double(PodClient.watchSeconds + 15),
            responseBytesMax: PodClient.responseBytesMax)
        request.headers = [("accept", "application/json")]
        if !access.tokenFile.isEmpty {
            request.headers.append(("authorization", "Bearer " + (try await access.token())))
        }
        request.isSufficient = isSufficient
        let response = try await client.send(request)
        guard response.status == 200 else {
            throw PodClient.failure(
                (try? RelaxedJSON.parse(response.body, sizeMax: 1 << 20)) ?? .null, code: response.status)
        }
        return response.body
    }

    /// - Parameter status: an object of the kind `Status`.
    private static func failure(_ status: JSONValue, code: Int? = nil) -> any Error {
        if code == 410 || status["code"] == .number(410) { return Expired() }
        let message = status.text("message").flatMap { WorkloadRequest.isValid(text: $0) ? $0 : nil } ?? "no message"
        return JobError("the Kubernetes API returned \(code.map { "status \($0)" } ?? "an error"): \(message)")
    }
}
