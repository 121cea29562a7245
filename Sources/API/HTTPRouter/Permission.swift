// What a route requires of its caller. `Router` checks this after routing, so that the check and the handler cannot
// disagree about what a path means.

package struct Permission: Sendable {
    /// The lowest role that any request needs; nil if the route needs no credentials.
    package let role: Role?
    /// For the API description: when a request needs `protect` instead.
    package let protectCondition: String?
    private let needsProtect: @Sendable (RouteRequest) -> Bool

    /// Probes and the login page.
    package static let noCredentials = Permission(nil)
    package static let read = Permission(.read)
    package static let write = Permission(.write)
    package static let protect = Permission(.protect)
    package static let admin = Permission(.admin)

    /// For changes that can affect what is announced to routers, depending on the server's state.
    package static func write(orProtectIf condition: String, _ test: @escaping @Sendable (RouteRequest) -> Bool)
        -> Permission
    {
        Permission(.write, condition, test)
    }

    private init(
        _ role: Role?, _ condition: String? = nil, _ test: @escaping @Sendable (RouteRequest) -> Bool = { _ in false }
    ) {
        self.role = role
        protectCondition = condition
        needsProtect = test
    }

    func role(for request: RouteRequest) -> Role? { needsProtect(request) ? .protect : role }
}
