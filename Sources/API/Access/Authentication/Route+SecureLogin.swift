// Sends browsers on other machines to the login page's https address, so that no password is sent in clear text.

package import HTTPRouter
internal import Transport

extension Route {
    /// Any other route than the login page is unchanged.
    package var securingLoginPage: Route {
        guard path == "/html/login.html" else { return self }
        var securing: Route = self
        securing.handler = { [handler] request in
            guard let location = Route.secureLocation(for: request.http) else { return try await handler(request) }
            return HTTPResponse(status: 302, headers: ["location": location, "cache-control": "no-store"])
        }
        return securing
    }

    private static func secureLocation(for request: HTTPRequest) -> String? {
        guard request.connection?.isTLS == false, !ProxyDetection.hasLocalHost(request) else { return nil }
        // A proxy's port is not this one, and TLS is its business.
        guard ProxyDetection.forwardingHeader(in: request) == nil, request.version != .http10 else { return nil }
        // Browsers send this field only to secure origins, so a proxy without forwarding headers has terminated TLS.
        guard request.headers["sec-fetch-mode"] == nil, let host = request.headers["host"] else { return nil }
        let hasPort: Bool = host.contains(":") && !host.hasSuffix("]")
        return "https://\(host)\(hasPort ? "" : ":80")\(request.path)\(request.query.map { "?" + $0 } ?? "")"
    }
}
