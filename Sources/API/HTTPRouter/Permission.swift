// What a route requires of its caller. `Router` checks this after routing, so that the check and the handler cannot
// disagree about what a path means.

package struct Permission: Sendable {
    /// The role that a request needs as a rule; nil if the route needs no credentials.
    package let role: Role?
    /// For the API description: when a request needs `protect` instead.
    package let protectCondition: String?
    /// The role that a request needs instead of `role`, if any.
    private let exception: @Sendable (RouteRequest) -> Role?

    /// Probes and the login page.
    package static let noCredentials = Permission(nil)
    package static let read = Permission(.read)
    package static let write = Permission(.write)
    package static let protect = Permission(.protect)
    package static let admin = Permission(.admin)
    /// Scripts never have `admin`, but sFlow-RT's may forward samples.
    package static let adminOrScript = Permission(.admin) { $0.caller.script == nil ? nil : .protect }

    /// For changes that can affect what is announced to routers, depending on the server's state.
    package static func write(orProtectIf condition: String, _ test: @escaping @Sendable (RouteRequest) -> Bool)
        -> Permission
    {
        Permission(.write, condition) { test($0) ? .protect : nil }
    }

    /// For requests that look like queries but may act: callers without credentials need `permission` instead.
    package static func read(orIfAnonymous permission: Permission) -> Permission {
        Permission(.read) { $0.caller.authentication == .anonymous ? permission.role(for: $0) : nil }
    }

    private init(
        _ role: Role?, _ condition: String? = nil, exception: @escaping @Sendable (RouteRequest) -> Role? = { _ in nil }
    ) {
        self.role = role
        protectCondition = condition
        self.exception = exception
    }

    func role(for request: RouteRequest) -> Role? { exception(request) ?? role }
}
