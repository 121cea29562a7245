// The caller of a request that a follower forwards to the leading coordinator. The follower has authenticated it and
// names it in header fields of the stream, so credentials never cross the cluster network. The leader checks the
// permission again, because only the leader knows the current definitions and scripts.

internal import Bytes
package import HTTPRouter
package import Transport

extension AccessPolicy {
    private static let user = "weir-user", role = "weir-role", authentication = "weir-authentication",
        client = "weir-client"

    package static func forwardingHeaders(for caller: Caller) -> HTTPHeaderFields {
        [
            user: PercentCoding.encode(caller.name), role: caller.role?.rawValue ?? "none",
            authentication: caller.authentication.rawValue, client: caller.address ?? "",
        ]
    }

    /// - Parameter follower: the address of the coordinator that has forwarded the request.
    package func caller(ofForwarded headers: HTTPHeaderFields, follower: String?) -> Caller {
        guard let name = headers[AccessPolicy.user].flatMap({ PercentCoding.decode($0) }),
            let authentication = headers[AccessPolicy.authentication].flatMap(Caller.Authentication.init)
        else { return .anonymous(role: nil, address: follower) }
        let address = headers[AccessPolicy.client].flatMap { $0.isEmpty ? nil : $0 }
        let forwardedRole = headers[AccessPolicy.role].flatMap(Role.init)
        // A follower with outdated settings must not open the leader to everybody.
        if authentication == .anonymous {
            let ownRole = anonymousRole(of: address, isRelayed: false)
            return .anonymous(role: ownRole.flatMap { own in forwardedRole.map { min($0, own) } }, address: address)
        }
        return Caller(name: name, role: forwardedRole, authentication: authentication, address: address)
    }
}
