// Begins, recognizes and ends the sessions of the console.

internal import Clocks
internal import HTTPRouter
internal import Supervision
internal import Transport

extension AccessPolicy {
    /// Unit: seconds since the Unix epoch.
    private var now: Int { Int(StateClock(.machine).now / 1_000_000_000) }

    /// - Returns: the value of its cookie.
    func beginSession(of user: Credential) async -> String {
        let cookie: String = SessionCookie.newValue(for: user)
        let session = Accounts.Session(user: user.name, expiry: now + SessionCookie.lifetimeSeconds)
        await accounts.addSession(SessionCookie.identifier(of: cookie, user: user), session)
        return cookie
    }

    /// Throws unless they have ended for good.
    func endSessions(of request: HTTPRequest) async throws {
        let cookies: [String] = SessionCookie.values(in: request.headers)
        guard !cookies.isEmpty else { return }
        // It may have begun at another coordinator a moment ago.
        if cookies.compactMap(validUser(of:)).isEmpty { await accounts.catchUp() }
        guard accounts.current != nil else { throw JobError("the store cannot be read") }
        let identifiers: [String] = cookies.compactMap { cookie in
            claimedUser(of: cookie).map { SessionCookie.identifier(of: cookie, user: $0) }
        }
        try await accounts.removeSessions(identifiers)
    }

    func sessionUser(of request: HTTPRequest, for route: Route) async -> Credential? {
        // Links from other sites may open pages, but not the routes of applications, some of which act on a GET.
        guard route.isPage || !isMarkedAsForeign(request) else { return nil }
        let cookies: [String] = SessionCookie.values(in: request.headers)
        guard !cookies.isEmpty else { return nil }
        if let user = cookies.compactMap(validUser(of:)).first { return user }
        // It may have begun at another coordinator a moment ago.
        await accounts.catchUp()
        return cookies.compactMap(validUser(of:)).first
    }

    func user(redeeming code: String, _ request: HTTPRequest) throws(HTTPProblem) -> Credential {
        guard loginCode.redeem(code), let admin = users?.user(InitialCredential.adminPassword.accountName) else {
            throw unauthorized("the link has expired or was used already; log in with a password", request)
        }
        return admin
    }

    private func claimedUser(of cookie: String) -> Credential? {
        SessionCookie.userName(in: cookie).flatMap { users?.user($0) }
    }

    /// nil unless the cookie is that of a current session.
    private func validUser(of cookie: String) -> Credential? {
        guard let user = claimedUser(of: cookie) else { return nil }
        guard let session = accounts.session(SessionCookie.identifier(of: cookie, user: user)) else { return nil }
        return now < session.expiry ? user : nil
    }
}
