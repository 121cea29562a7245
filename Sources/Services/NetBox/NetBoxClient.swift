// Reads lists from NetBox's REST API.
//
// Each page is requested by the last ID of the one before. With offsets, a deletion during the read would hide another
// object. The URL in `next` is never used and redirects are not followed, so the token goes only to the configured
// origin, and a reverse proxy needs no special configuration.

internal import Clocks
internal import DataFiles
internal import JSON
internal import OutboundHTTP
internal import Supervision

package struct NetBoxClient: Sendable {
    /// How a read waits before it requests a failed page again.
    struct Backoff: Sendable {
        let clock: JobClock
        let delayMax: Duration
    }

    /// A failure that may be over at the next attempt, as when NetBox restarts behind its proxy.
    private struct TransientError: Error, CustomStringConvertible {
        let description: String
        var retryAfter = Duration.zero
    }

    private let apiURL: String
    private let token: @Sendable () throws -> String?
    private let http: OutboundHTTPClient

    /// NetBox's default for `MAX_PAGE_SIZE`.
    private static let pageSize = 1_000
    private static let pageBytesMax = 32 << 20
    private static let pageSeconds = 120.0
    private static let objectsMax = 2_000_000
    private static let transientStatuses: Set = [408, 429, 500, 502, 503, 504]
    private static let retryDelaySeconds = [1, 2, 4, 8, 16]
    private static let retryAfterSecondsMax = 60
    /// No retry of a page begins later, so that an unresponsive NetBox is reported after its second timeout.
    private static let retryPeriod = Duration.seconds(pageSeconds * 1.5)

    /// - Parameters:
    ///   - url: without a final slash.
    ///   - token: called for each list, so that the token can be replaced.
    package init(url: String, authoritiesFile: String?, token: @escaping @Sendable () throws -> String?) throws {
        apiURL = url.hasSuffix("/api") ? url : url + "/api"
        self.token = token
        http = try OutboundHTTPClient(authoritiesFile: authoritiesFile)
    }

    /// For messages.
    var origin: String { OutboundRequest.origin(of: apiURL) }

    /// Visits all objects of a list, or throws.
    func read(_ list: String, query: String, _ backoff: Backoff, visit: (_ id: Int, JSONValue) throws -> Void)
        async throws
    {
        let token = try await onFileThread(token)
        var lastID = 0
        var count = 0
        do {
            while count <= Self.objectsMax {
                let target = "\(list)/?\(query)&ordering=id&limit=\(Self.pageSize)&id__gt=\(lastID)"
                let page = try await get(target, token, retryingWith: backoff)
                guard case .array(let objects)? = page["results"], let remaining = page["count"]?.integer else {
                    throw JobError("the response is not a list of NetBox; check the URL")
                }
                for object in objects {
                    guard let id = object["id"]?.integer, id > lastID else {
                        throw JobError("the objects are not in the order of their IDs")
                    }
                    lastID = id
                    try visit(id, object)
                }
                guard objects.count < remaining else { return }
                guard !objects.isEmpty, page["next"] != nil else { throw JobError("the list is incomplete") }
                count += objects.count
            }
            throw JobError("more than \(Self.objectsMax) objects")
        } catch {
            throw JobError("/api/\(list)/: \(error)")
        }
    }

    private func get(_ target: String, _ token: String?, retryingWith backoff: Backoff) async throws -> JSONValue {
        let deadline = backoff.clock.elapsed() + Self.retryPeriod
        for seconds in Self.retryDelaySeconds {
            do {
                return try await get(target, token)
            } catch let error as TransientError {
                let delay = max(min(.seconds(seconds), backoff.delayMax), error.retryAfter)
                guard backoff.clock.elapsed() + delay < deadline else { throw error }
                await backoff.clock.sleep(delay)
                try Task.checkCancellation()
            }
        }
        return try await get(target, token)
    }

    private func get(_ target: String, _ token: String?) async throws -> JSONValue {
        var request = OutboundRequest(
            "\(apiURL)/\(target)", method: "GET", timeout: Self.pageSeconds, responseBytesMax: Self.pageBytesMax)
        request.followsRedirects = false
        request.headers = [("Accept", "application/json")]
        // Both versions of NetBox's tokens work with this scheme.
        if let token { request.headers.append(("Authorization", "Token \(token)")) }
        let response: OutboundResponse
        do throws(OutboundError) {
            response = try await http.send(request)
        } catch {
            guard error.reason == .timeout || error.reason == .other else { throw error }
            throw TransientError(description: error.description)
        }
        if Self.transientStatuses.contains(response.status) {
            throw TransientError(description: "status \(response.status)", retryAfter: Self.retryAfter(in: response))
        }
        guard response.status == 200 else { throw Self.error(status: response.status) }
        // A syntax error would cite the body, which may repeat the request's headers.
        guard let json = try? RelaxedJSON.parse(response.body, sizeMax: Self.pageBytesMax) else {
            throw JobError("the response is not valid JSON")
        }
        return json
    }

    private static func retryAfter(in response: OutboundResponse) -> Duration {
        let field = response.headers.first { $0.name.lowercased() == "retry-after" }
        let seconds = field.flatMap { Int($0.value) } ?? 0
        return .seconds(min(max(0, seconds), retryAfterSecondsMax))
    }

    private static func error(status: Int) -> JobError {
        switch status {
        case 300..<400: JobError("status \(status); redirects are not followed, so set --netbox to the final URL")
        case 401, 403: JobError("status \(status); --netbox-token-file needs a valid token that may view this list")
        case 404: JobError("status 404; check the URL")
        default: JobError("status \(status)")
        }
    }
}

extension JSONValue {
    subscript(name: String) -> JSONValue? { object?[name].flatMap { $0 == .null ? nil : $0 } }

    var integer: Int? { if case .number(let number) = self { Int(exactly: number) } else { nil } }
    var elements: [JSONValue] { if case .array(let elements) = self { elements } else { [] } }
}
