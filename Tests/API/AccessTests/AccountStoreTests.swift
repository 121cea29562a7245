// Stored accounts and sessions, also while their store fails.

import Bytes
import HTTPRouter
import Logging
import RecordStorage
import Synchronization
import Testing
import Transport

@testable import Access

@Suite struct AccountStoreTests {
    private final class Disk: Sendable {
        struct Outage: Error {}

        let bytes = Mutex<[UInt8]?>(nil)
        let isDown = Mutex(false)

        var backend: RecordBackend {
            RecordBackend { _ in
                []
            } read: { [self] _ in
                if isDown.withLock({ $0 }) { throw Outage() }
                return bytes.withLock { $0 }
            } write: { [self] _, value in
                bytes.withLock { $0 = value }
            } delete: { _ in
            }
        }
    }

    private let disk = Disk()

    /// As after a restart.
    private func newPolicy() async throws -> AccessPolicy {
        let accounts = AccountStore(.records(disk.backend))
        try await accounts.storeUnstored()
        return try AccessPolicy(AccessPolicy.Configuration(), accounts: accounts, logger: Logger(label: "test"))
    }

    private func addUser(to policy: AccessPolicy) async throws -> Credential {
        let user: Credential = try quickUser("a.b é", password: "p")
        try await policy.accounts.update { try $0.set(.user, named: user.name, to: user) }
        return user
    }

    private func request(_ cookie: String) -> HTTPRequest {
        HTTPRequest(method: "GET", path: "/", headers: ["cookie": "weir_session=\(cookie)"])
    }

    private func isValid(_ cookie: String, at policy: AccessPolicy) async -> Bool {
        let route = Route(.get, "/", needs: .read, group: "", summary: "", answer: .nothing) { _ in
            HTTPResponse(status: 204)
        }
        return await policy.sessionUser(of: request(cookie), for: route) != nil
    }

    @Test func aSessionLastsUntilALogoutOrANewPassword() async throws {
        let policy = try await newPolicy()
        let user = try await addUser(to: policy)
        let first: String = await policy.beginSession(of: user)
        let second: String = await policy.beginSession(of: user)
        #expect(await isValid(first, at: try newPolicy()))
        #expect(await !isValid(first + "0", at: policy))
        let stored = String(decoding: disk.bytes.withLock { $0 } ?? [], as: UTF8.self)
        #expect(!stored.contains(first.suffix(32)))

        try await policy.endSessions(of: request(first))
        #expect(await !isValid(first, at: try newPolicy()))
        #expect(await isValid(second, at: policy))
        _ = try await addUser(to: policy)
        #expect(await !isValid(second, at: policy))
    }

    @Test func aSessionExpires() async throws {
        let policy = try await newPolicy()
        let user = try await addUser(to: policy)
        let cookie: String = SessionCookie.newValue(for: user)
        let session = Accounts.Session(user: user.name, expiry: 1)
        await policy.accounts.addSession(SessionCookie.identifier(of: cookie, user: user), session)
        #expect(await !isValid(cookie, at: policy))
    }

    @Test func loginsAndLogoutsDuringAnOutageAreStoredLater() async throws {
        let policy = try await newPolicy()
        let user = try await addUser(to: policy)
        let old: String = await policy.beginSession(of: user)
        disk.isDown.withLock { $0 = true }
        let new: String = await policy.beginSession(of: user)
        for _ in 1...2 {
            await #expect(throws: Disk.Outage.self) { try await policy.endSessions(of: request(old)) }
        }
        try await policy.endSessions(of: request(SessionCookie.newValue(for: user)))
        #expect(await isValid(new, at: policy))
        #expect(await !isValid(old, at: policy))

        disk.isDown.withLock { $0 = false }
        try await policy.accounts.storeUnstored()
        #expect(await isValid(new, at: try newPolicy()))
        #expect(await !isValid(old, at: try newPolicy()))
    }

    @Test func damagedAccountsAreNotOverwritten() async {
        let damaged: [UInt8] = Array(#"{"version":1"#.utf8)
        disk.bytes.withLock { $0 = damaged }
        await #expect(throws: Credential.Invalid.self) { try await newPolicy() }
        #expect(disk.bytes.withLock { $0 } == damaged)
    }

    @Test func oneUsersLoginsEndOnlyTheirOwnSessions() {
        var accounts = Accounts()
        accounts.setSession("other", to: Accounts.Session(user: "bob", expiry: 1))
        for number in 1...100 { accounts.setSession("\(number)", to: Accounts.Session(user: "eve", expiry: number)) }
        #expect(Set(accounts.sessions.keys) == Set((51...100).map { "\($0)" } + ["other"]))
    }

    @Test func aLoginCodeWorksOnceAndBriefly() {
        let codes = LoginCode()
        let now: ContinuousClock.Instant = .now
        #expect(!codes.redeem("", now: now))
        let code: String = codes.issue(now: now)
        #expect(!codes.redeem("x", now: now))
        #expect(!codes.redeem(code, now: now + .seconds(15 * 60)))
        #expect(codes.redeem(code, now: now))
        #expect(!codes.redeem(code, now: now))
    }
}
