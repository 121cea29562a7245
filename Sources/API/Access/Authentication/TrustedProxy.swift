// Single sign-on through a reverse proxy that authenticates people and names them in request headers.

package import Bytes
package import HTTPRouter
internal import Transport

package struct TrustedProxy: Sendable {
    private let addresses: [AddressPrefix]
    private let userHeader: String
    private let groupsHeader: String
    /// Only one: with any other, a user who may create the group `x|noc` would get the role of `noc`.
    private let groupsSeparator: Unicode.Scalar
    private let groupRoles: [(group: String, role: Role)]
    /// The role of users who are in none of these groups.
    private let defaultRole: Role?

    package init(
        addresses: [AddressPrefix], userHeader: String, groupsHeader: String, groupsSeparator: Unicode.Scalar? = nil,
        groupRoles: [(group: String, role: Role)], defaultRole: Role?
    ) {
        self.addresses = addresses
        self.userHeader = userHeader
        self.groupsHeader = groupsHeader
        let isAuthentik = groupsHeader.lowercased() == "x-authentik-groups"
        self.groupsSeparator = groupsSeparator ?? (isAuthentik ? "|" : ",")
        (self.groupRoles, self.defaultRole) = (groupRoles, defaultRole)
    }

    /// nil unless the request comes from the proxy and names a user.
    func caller(of request: HTTPRequest) throws(HTTPProblem) -> Caller? {
        let names = request.headers.values(userHeader).filter { !$0.isEmpty }
        guard isSource(of: request), let name = names.first else { return nil }
        // Two values mean that the proxy has appended its header to one from the client.
        guard names.count == 1, name.utf8.count <= 256, name.unicodeScalars.allSatisfy(\.isPrintable) else {
            throw .badRequest("invalid \(userHeader) header: the proxy must send exactly one user name")
        }
        let groups = Set(items(of: groupsHeader, in: request, separator: groupsSeparator))
        let role = groupRoles.filter { groups.contains($0.group) }.map(\.role).max() ?? defaultRole
        return Caller(name: name, role: role, authentication: .proxy, address: clientAddress(of: request))
    }

    /// The address that the proxy has appended to `X-Forwarded-For`; earlier ones come from the client.
    func clientAddress(of request: HTTPRequest) -> String? {
        guard isSource(of: request) else { return request.remoteAddress }
        return items(of: "x-forwarded-for", in: request).last.flatMap { IPAddress($0) }?.description
            ?? request.remoteAddress
    }

    func isSource(of request: HTTPRequest) -> Bool {
        guard let source = request.remoteAddress.flatMap({ IPAddress($0) }) else { return false }
        return addresses.contains { AddressPrefix(source, length: $0.length) == $0 }
    }

    private func items(of header: String, in request: HTTPRequest, separator: Unicode.Scalar = ",") -> [String] {
        // Scalars: a client could otherwise hide the comma that the proxy appends, by ending its own value with U+0600.
        let items = request.headers.values(header).flatMap { $0.unicodeScalars.split(separator: separator) }
        return items.map { $0.split(separator: " ").map { String($0) }.joined(separator: " ") }
    }
}
