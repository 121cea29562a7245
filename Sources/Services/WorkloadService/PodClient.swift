// Lists and watches the pods of all namespaces. (Kubernetes documentation, "Kubernetes API Concepts".)

internal import Bytes
package import ClusterStore
internal import JSON
internal import OutboundHTTP
internal import Supervision
internal import Synchronization

package struct PodClient: Sendable {
    /// The API server no longer has the changes since a resource version.
    struct Expired: Error, CustomStringConvertible {
        let description = "the list of pods expired before it was complete"
    }

    private let access: KubernetesAccess
    private let client: OutboundHTTPClient

    /// By default etcd limits a pod to 1.5 MiB. A much larger page could have more values than the parser accepts.
    private static let responseBytesMax = 16 << 20
    /// A response stays in memory, so a watch is renewed at this size, or after this time.
    private static let watchBytesMax = 8 << 20, watchSeconds = 30
    private static let pageSizeMax = 250
    /// These end an endless list. Kubernetes supports 150,000 pods.
    private static let requestsMax = 20_000, podsMax = 1_000_000

    package init(_ access: KubernetesAccess) throws {
        self.access = access
        client = try OutboundHTTPClient(authoritiesFile: access.authoritiesFile, isDirect: true)
    }

    /// The API limits a page by its number of pods, whose sizes differ a thousandfold, so that number adapts.
    func list(copying labels: [String]) async throws -> (pages: [[Pod]], version: String) {
        var pages: [[Pod]] = []
        var podCount = 0
        var pageSize = PodClient.pageSizeMax
        var continuation = ""
        for _ in 0..<PodClient.requestsMax where podCount <= PodClient.podsMax {
            let body: [UInt8]
            do {
                body = try await get("limit=\(pageSize)" + continuation)
            } catch let error as OutboundError where error.reason == .tooLarge && pageSize > 1 {
                pageSize = max(1, pageSize / 4)
                continue
            }
            let page = try RelaxedJSON.parse(body, sizeMax: PodClient.responseBytesMax)
            guard let metadata = page["metadata"], let version = metadata.text("resourceVersion") else {
                throw JobError("the Kubernetes API did not return a list of pods")
            }
            let pods = page.list("items").compactMap { Pod($0, isDeleted: false, copying: labels) }
            pages.append(pods)
            podCount += pods.count
            guard let token = metadata.text("continue"), !token.isEmpty else { return (pages, version) }
            continuation = "&continue=" + PercentCoding.encode(token)
            if body.count < PodClient.responseBytesMax / 4 { pageSize = min(2 * pageSize, PodClient.pageSizeMax) }
        }
        throw JobError("the list has more than \(PodClient.podsMax) pods or \(PodClient.requestsMax) pages")
    }

    /// Calls `body` with the events that have arrived, until the watch ends.
    /// - Parameter isProbe: ends it after a second. In a quiet cluster, only its end shows that a watch works.
    func watch(after version: String, isProbe: Bool, _ body: @Sendable ([JSONValue]) async throws -> Void) async throws
    {
        let seconds = isProbe ? 1 : PodClient.watchSeconds
        let (chunks, continuation) = AsyncThrowingStream.makeStream(of: [UInt8].self)
        let query =
            "watch=1&allowWatchBookmarks=true&timeoutSeconds=\(seconds)&resourceVersion=\(PercentCoding.encode(version))"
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
