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
        if let field = request.headers.fields.first(where: {
            headerPrefixes.contains(where: $0.name.lowercased().hasPrefix)
        }) {
            return "it has the header \(field.name)"
        }
        // By default nginx 1.22 adds no header and names the upstream address as the host, but it sends HTTP/1.0.
        if request.version == .http10 { return "it uses HTTP/1.0" }
        guard let name = request.headers["host"].map(PageGuard.hostName), !PageGuard.isLoopback(name),
            !name.hasSuffix(".localhost")
        else { return nil }
        return "its host is \(name), not localhost"
    }
}
