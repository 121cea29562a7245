// Requests that a browser sends for pages of other sites. Without this check, any page could change definitions through
// the browser of a person who can reach the port. Two headers that pages cannot forge identify such requests: Origin
// (Fetch Standard) and Host (RFC 9110, section 7.2). Other programs send no Origin and are not affected.

internal import Bytes
package import Transport

/// Refuses what pages of other sites must not do, and passes all other requests on.
package struct PageGuard: HTTPResponder {
    private let responder: any HTTPResponder
    /// Value of `Access-Control-Allow-Origin`: the site whose pages may do what the server's own may; nil for none.
    private let allowedOrigin: String?
    /// Whether the server listens on a loopback address only. A foreign host name then means that its owner has pointed
    /// it at this machine (DNS rebinding), which gives their page all answers.
    private let isLocal: Bool
    /// The name under which users reach the server, which a reverse proxy may pass on.
    private let externalHost: String?

    package init(
        _ responder: any HTTPResponder, allowedOrigin: String?, listeningOn address: String?, externalURL: String?
    ) {
        self.responder = responder
        self.allowedOrigin = allowedOrigin
        isLocal = address.map(PageGuard.isLoopback) ?? false
        externalHost = externalURL.map { PageGuard.hostName(PageGuard.parts(of: $0).authority) }
    }

    package func respond(to request: HTTPRequest) async -> HTTPResponse {
        if let refusal = refusal(of: request) { return refusal.response }
        return await responder.respond(to: request)
    }

    private func refusal(of request: HTTPRequest) -> HTTPProblem? {
        guard allowedOrigin != "*" else { return nil }
        if isLocal, let host = request.headers["host"], !isOwn(host: host) {
            return HTTPProblem(
                421,
                "this server listens on loopback only and does not accept the host name \(host): use localhost "
                    + "or, behind a reverse proxy, set --http-external-url https://\(host)")
        }
        guard !["GET", "HEAD", "OPTIONS"].contains(request.method) else { return nil }
        return request.headers.values("origin").first { !isOwn(origin: $0, request.headers) }.map { origin in
            HTTPProblem(
                403,
                "cross-origin changes from \(origin) are not allowed: allow the origin with --http-cors "
                    + "\(origin) or, behind a reverse proxy, forward the original Host header")
        }
    }

    private func isOwn(origin: String, _ headers: HTTPHeaderFields) -> Bool {
        if origin.lowercased() == allowedOrigin?.lowercased() || headers["sec-fetch-site"] == "same-origin" {
            return true
        }
        // X-Forwarded-Host is safe, too: a browser asks the server before it lets a foreign page set it.
        let hosts = [headers["host"], headers["x-forwarded-host"]].compactMap { $0?.lowercased() }
        let (scheme, authority) = PageGuard.parts(of: origin)
        let port = scheme == "https" ? ":443" : ":80"
        return !authority.isEmpty && hosts.contains { $0 == authority || $0 == authority + port }
    }

    /// Addresses and names without a dot are always accepted: nobody else can point them here.
    private func isOwn(host: String) -> Bool {
        let host = host.lowercased()
        let name = PageGuard.hostName(host)
        let last = name.split(separator: ".").last ?? ""
        return host.hasPrefix("[") || !name.contains(".") || last == "localhost" || last.allSatisfy(\.isWholeNumber)
            || name == externalHost || allowedOrigin.map { PageGuard.parts(of: $0).authority == host } ?? false
    }

    /// Scheme and authority of an origin such as `https://host:1`, both empty for `null`.
    package static func parts(of origin: String) -> (scheme: String, authority: String) {
        let parts = origin.lowercased().split(separator: "://", maxSplits: 1)
        return parts.count == 2 ? (String(parts[0]), String(parts[1])) : ("", "")
    }

    /// The name or address in `HOST[:PORT][/PATH]`, in lower case and without brackets.
    package static func hostName(_ authority: String) -> String {
        let text = authority.lowercased().unicodeScalars
        return String(
            text.first == "[" ? text.dropFirst().prefix { $0 != "]" } : text.prefix { $0 != ":" && $0 != "/" })
    }

    package static func isLoopback(_ host: String) -> Bool {
        guard let address = IPAddress(host)?.description else { return host.lowercased() == "localhost" }
        return address.hasPrefix("127.") || address == "::1"
    }
}
