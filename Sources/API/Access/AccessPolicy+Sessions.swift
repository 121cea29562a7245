// Begins, recognizes and ends the sessions of the console.

internal import Clocks
internal import HTTPRouter
internal import Transport

extension AccessPolicy {
    /// Unit: seconds since the Unix epoch.
    private var now: Int { Int(StateClock(.machine).now / 1_000_000_000) }

    /// - Returns: the value of its cookie.
    func beginSession(of user: Credential) async -> String {
        let cookie: String = SessionCookie.newValue(for: user)
        let session = Accounts.Session(user: user.name, expiry: now + SessionCookie.lifetimeSeconds)
        await accounts.setSession(SessionCookie.identifier(of: cookie, user: user), to: session)
        return cookie
    }

    func endSessions(of request: HTTPRequest) async {
        for session in await sessions(of: request) { await accounts.setSession(session.identifier, to: nil) }
    }

    func sessionUser(of request: HTTPRequest, for route: Route) async -> Credential? {
        // Links from other sites may open pages, but not the routes of applications, some of which act on a GET.
        guard route.isPage || request.headers["sec-fetch-site"] != "cross-site" else { return nil }
        return await sessions(of: request).first?.user
    }

    func user(redeeming code: String, _ request: HTTPRequest) throws(HTTPProblem) -> Credential {
        guard loginCode.redeem(code), let admin = users?.user(InitialCredential.adminPassword.accountName) else {
            throw unauthorized("the link has expired or was used already; log in with a password", request)
        }
        return admin
    }

    private func sessions(of request: HTTPRequest) async -> [(identifier: String, user: Credential)] {
        let cookies: [String] = SessionCookie.values(in: request.headers)
        let known = cookies.compactMap(session(of:))
        guard known.isEmpty, !cookies.isEmpty else { return known }
        // It may have begun at another coordinator a moment ago.
        await accounts.catchUp()
        return cookies.compactMap(session(of:))
    }

    private func session(of cookie: String) -> (identifier: String, user: Credential)? {
        guard let name = SessionCookie.userName(in: cookie), let user = users?.user(name) else { return nil }
        let identifier: String = SessionCookie.identifier(of: cookie, user: user)
        guard let session = accounts.session(identifier), now < session.expiry else { return nil }
        return (identifier, user)
    }
}
