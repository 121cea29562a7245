// Rate limits and the cache of verified passwords.

import Testing

@testable import Access

@Suite struct PasswordVerifierTests {
    private let verifier = PasswordVerifier()
    private let users: UsersFile

    init() throws { users = try usersFile(quickUser("alice", password: "right")) }

    private func verify(
        _ password: String, of name: String = "alice", from client: String = "192.0.2.1", at now: Double = 0
    ) async
        -> PasswordVerifier.Verdict
    {
        await verifier.verify(password, of: name, in: users, client: client, now: now)
    }

    @Test func theCacheDoesNotConfirmGuessesWhileThrottled() async {
        #expect(await verify("right") == .valid)
        for guess in 0..<LoginThrottle.failuresPerUser { #expect(await verify("\(guess)") == .invalid) }
        #expect(await verify("right", at: 20) == .throttled(seconds: 40))
        #expect(await verify("right", from: "192.0.2.2", at: 20) == .valid)
        #expect(await verify("right", at: 60) == .valid)
    }

    @Test func concurrentGuessesCannotExceedTheLimit() async {
        let verdicts = await withTaskGroup { group in
            for guess in 0..<100 { group.addTask { await verify("\(guess)", from: "2001:db8::\(guess)") } }
            return await group.reduce(into: []) { $0.append($1) }
        }
        #expect(verdicts.count { $0 == .invalid } == LoginThrottle.failuresPerUser)
    }

    @Test func concurrentRequestsOfOneUserAreNotThrottled() async {
        await withTaskGroup { group in for _ in 0..<200 { group.addTask { #expect(await verify("right") == .valid) } } }
    }

    @Test func tryingManyNamesIsLimitedToo() async {
        #expect(await verify("right") == .valid)
        var invalid = 0
        for number in 0..<5000 where await verify("right", of: "user\(number)") == .invalid { invalid += 1 }
        #expect(invalid == LoginThrottle.failuresPerClient)
        #expect(await verify("right") == .valid, "a verified user at the same address, as behind NAT")
    }

    @Test func aThrottledClientCannotGuessAgainstTheCache() async {
        #expect(await verify("right") == .valid)
        for number in 0..<LoginThrottle.failuresPerClient { _ = await verify("x", of: "user\(number)") }
        for guess in 0..<LoginThrottle.failuresPerUser { #expect(await verify("\(guess)") == .throttled(seconds: 60)) }
        #expect(await verify("right") == .throttled(seconds: 60))
    }

    @Test func concurrentNamesCannotExceedTheLimit() async {
        let verdicts = await withTaskGroup { group in
            for number in 0..<1500 { group.addTask { await verify("x", of: "user\(number)") } }
            return await group.reduce(into: []) { $0.append($1) }
        }
        #expect(verdicts.count { $0 == .invalid } == LoginThrottle.failuresPerClient)
        #expect(await verify("right", from: "192.0.2.2") == .valid)
    }

    @Test func manyUsersAtOneAddressLogInAtOnce() async throws {
        let names = (0..<LoginThrottle.attemptsPerClient).map { "user\($0)" }
        let users = try UsersFile(
            Array(try names.map { try quickUser($0, password: $0).line }.joined(separator: "\n").utf8))
        await withTaskGroup { group in
            for name in names {
                group.addTask {
                    #expect(await verifier.verify(name, of: name, in: users, client: "192.0.2.1", now: 0) == .valid)
                }
            }
        }
    }

    @Test func aChangedPasswordIsNotServedFromTheCache() async throws {
        #expect(await verify("right") == .valid)
        let changed = try usersFile(quickUser("alice", password: "new"))
        #expect(await verifier.verify("right", of: "alice", in: changed, client: "192.0.2.1", now: 0) == .invalid)
        #expect(await verifier.verify("new\0x", of: "alice", in: changed, client: "192.0.2.1", now: 0) == .invalid)
    }

    @Test func aFullTableStillLimits() {
        var throttle = LoginThrottle()
        for number in 0..<LoginThrottle.clientsMax + LoginThrottle.failuresPerUser {
            throttle.addAttempts(1, client: "10.0.\(number / 256).\(number % 256)", user: "alice", now: 0)
        }
        #expect(throttle.delay(client: "192.0.2.1", user: "alice", now: 1) == 59)
        #expect(throttle.delay(client: "192.0.2.1", user: "alice", now: 60) == nil)
    }
}
