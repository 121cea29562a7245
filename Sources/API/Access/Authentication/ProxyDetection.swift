// Recognizes requests that a reverse proxy has relayed. They arrive over loopback, but their client can be anywhere.
//
// A client can add these signs and cannot remove them, so they are only ever a reason to grant less.

internal import HTTPRouter
internal import Transport

enum ProxyDetection {
    private static let headerPrefixes = [
        "via", "forwarded", "x-forwarded", "x-real-ip", "x-original-", "x-client-ip", "x-cluster-client-ip",
        "client-ip", "true-client-ip",
        "cdn-loop", "cf-connecting-ip", "fastly-client-ip", "x-envoy-", "x-varnish", "x-auth-request-", "x-arr-",
        "tailscale-",
    ]

    /// What shows that the request was relayed; nil if nothing does.
    static func evidence(in request: HTTPRequest) -> String? {
        if let name = forwardingHeader(in: request) { return "it has the header \(name)" }
        // By default nginx 1.22 adds no header and names the upstream address as the host, but it sends HTTP/1.0.
        if request.version == .http10 { return "it uses HTTP/1.0" }
        // This also stops a page whose owner has pointed its name at this machine (DNS rebinding).
        return hasLocalHost(request) ? nil : "its Host header is not localhost"
    }

    static func forwardingHeader(in request: HTTPRequest) -> String? {
        request.headers.fields.map(\.name).first { headerPrefixes.contains(where: $0.lowercased().hasPrefix) }
    }

    static func hasLocalHost(_ request: HTTPRequest) -> Bool {
        guard let name = request.headers["host"].map(PageGuard.hostName) else { return false }
        return PageGuard.isLoopback(name) || name.hasSuffix(".localhost")
    }
}
