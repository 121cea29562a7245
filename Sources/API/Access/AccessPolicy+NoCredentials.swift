// The role of requests without credentials: those of the server's own Unix user, and those that settings admit.

internal import Bytes
internal import HTTPRouter
internal import Transport

extension AccessPolicy {
    func callerWithoutCredentials(_ request: HTTPRequest, for route: Route, address: String?) -> Caller {
        if configuration.usersPath == nil, request.isFromOwnUser, objectionToOwner(request, for: route) == nil {
            return Caller(name: "owner", role: .admin, authentication: .owner, address: address)
        }
        // `anonymous.write` is for scripts. A browser in such a network acts for any page that it shows.
        if BrowserDetection.evidence(in: request) != nil {
            return .anonymous(role: anonymousRole(of: nil, isRelayed: false), address: address)
        }
        // Only a trusted proxy's word for the client's address counts.
        let hasClientAddress: Bool = address != request.remoteAddress
        let hasProxy: Bool = ProxyDetection.forwardingHeader(in: request) != nil || request.version == .http10
        return .anonymous(role: anonymousRole(of: address, isRelayed: hasProxy && !hasClientAddress), address: address)
    }

    /// - Parameter isRelayed: whether the address is that of a proxy, whose client may be in any network.
    func anonymousRole(of address: String?, isRelayed: Bool) -> Role? {
        let networks: [AddressPrefix] = configuration.anonymousWriters.filter { !isRelayed || $0.length == 0 }
        if let client = address.flatMap({ IPAddress($0) }),
            networks.contains(where: { AddressPrefix(client, length: $0.length) == $0 })
        {
            return .write
        }
        return configuration.allowsAnonymousRead ? .read : nil
    }

    /// Why a request from a process of the server's user may be made on someone else's behalf; nil if nothing says so.
    func objectionToOwner(_ request: HTTPRequest, for route: Route) -> String? {
        if configuration.proxy?.isSource(of: request) == true { return "it comes from the sign-on proxy's address" }
        if isFromOtherSite(request), !opensPage(request, route) { return "a page of another site has sent it" }
        return ProxyDetection.evidence(in: request)
    }

    private func isFromOtherSite(_ request: HTTPRequest) -> Bool {
        if isMarkedAsForeign(request) { return true }
        guard let origin = request.headers["origin"]?.lowercased(), !isFromAllowedOrigin(request) else { return false }
        return PageGuard.parts(of: origin).authority != request.headers["host"]?.lowercased()
    }

    /// Another port or a sibling domain is another site here, although browsers call it `same-site`.
    func isMarkedAsForeign(_ request: HTTPRequest) -> Bool {
        guard !isFromAllowedOrigin(request) else { return false }
        return ["cross-site", "same-site"].contains(request.headers["sec-fetch-site"])
    }

    private func isFromAllowedOrigin(_ request: HTTPRequest) -> Bool {
        guard let origin = request.headers["origin"] else { return false }
        return origin.lowercased() == configuration.allowedOrigin?.lowercased()
    }

    /// A link may open a page, but a frame may not: the site around it could trick the user into clicking.
    private func opensPage(_ request: HTTPRequest, _ route: Route) -> Bool {
        route.isPage && request.headers["sec-fetch-dest"] == "document"
    }
}
