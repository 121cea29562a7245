// Who makes a request, after authentication.

package struct Caller: Hashable, Sendable {
    package enum Authentication: String, Sendable {
        case anonymous, password, token, session, proxy, script
        /// A local process of the Unix user who runs the server.
        case owner
    }

    /// Weir sends this header field with every request that it makes on someone's behalf.
    package static let roleLimitHeader = "weir-role-limit"

    package var name: String
    /// nil if the caller may use only the routes that need no credentials.
    package var role: Role?
    package var authentication: Authentication
    /// The client's IP address; nil for a script.
    package var address: String?

    package init(name: String, role: Role?, authentication: Authentication, address: String? = nil) {
        self.name = name
        self.role = role
        self.authentication = authentication
        self.address = address
    }

    package static func anonymous(role: Role?, address: String?) -> Caller {
        Caller(name: "anonymous", role: role, authentication: .anonymous, address: address)
    }

    /// The name of the script that makes the request, if one does.
    package var script: String? { authentication == .script ? name : nil }

    package func has(_ needed: Role) -> Bool { role.map { $0 >= needed } ?? false }

    /// The highest role of a request with these values of `roleLimitHeader`, whatever its credentials.
    package static func roleLimit(_ values: [String]) -> Role {
        values.map { max(.write, Role(rawValue: $0) ?? .write) }.min() ?? .admin
    }

    package func limited(to highest: Role) -> Caller {
        var caller = self
        caller.role = role.map { min($0, highest) }
        return caller
    }
}
