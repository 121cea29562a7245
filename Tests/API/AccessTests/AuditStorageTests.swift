// The audit log across restarts, failovers and store outages.

import HTTPRouter
import JSON
import Logging
import RecordStorage
import Supervision
import Synchronization
import Testing
import Transport

@testable import Access

@Suite struct AuditStorageTests {
    private final class Cluster: Sendable {
        let state = Mutex((values: [String: [UInt8]](), writes: 0, isDown: false, leader: 0, term: 0))

        var backend: RecordBackend {
            RecordBackend(
                keys: { _ in self.state.withLock { Array($0.values.keys) } },
                read: { key in self.state.withLock { $0.values[key] } },
                write: { try self.set($0, $1) }, delete: { try self.set($0, nil) })
        }

        func elect(_ node: Int) {
            state.withLock { state in
                state.leader = node
                state.term += 1
            }
        }

        private func set(_ key: String, _ value: [UInt8]?) throws {
            try state.withLock { state in
                if state.isDown { throw JobError("unavailable") }
                state.values[key] = value
                state.writes += 1
            }
        }
    }

    private struct Node {
        let log: AuditLog
        let storage: AuditStorage
        private let router: Router

        init(_ number: Int, of cluster: Cluster) throws {
            let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
            let policy = try AccessPolicy(
                AccessPolicy.Configuration(), accounts: AccountStore(.records(.none)), logger: logger)
            let leader = LeaderStatus { cluster.state.withLock { $0.leader == number ? $0.term : nil } }
            log = policy.audit
            storage = AuditStorage(log, in: cluster.backend, leader: leader, logger: logger)
            // The resource is the length of the latest query, which the log shows as that many letters.
            let length = Atomic(0)
            let route = Route(
                .put, "/{name}", needs: .write, group: "", summary: "", takesFilters: true, answer: .nothing,
                state: { _ in .string(String(repeating: "x", count: length.load(ordering: .relaxed))) },
                handler: { request in
                    length.store(request.http.query?.utf8.count ?? 0, ordering: .relaxed)
                    return HTTPResponse(status: request.http.path == "/failure" ? 500 : 204)
                })
            router = Router([route], access: policy, logger: logger)
        }

        func put(_ path: String, length: Int, as authentication: Caller.Authentication = .token) async {
            let caller = Caller(name: "alice", role: .write, authentication: authentication, address: "::1")
            _ = await router.dispatch(
                HTTPRequest(method: "PUT", path: path, query: String(repeating: "q", count: length)), as: caller)
        }
    }

    private let cluster = Cluster()

    @Test func entriesSurviveFailoversAndOutages() async throws {
        let first = try Node(0, of: cluster)
        let second = try Node(1, of: cluster)
        await first.put("/a", length: 1)
        try await first.storage.save(at: .zero)
        let original = first.log.entries.map(\.stored)
        cluster.state.withLock { $0.isDown = true }
        await first.put("/late", length: 2)
        await #expect(throws: JobError.self) { try await first.storage.save(at: .zero) }
        cluster.state.withLock { $0.isDown = false }

        cluster.elect(1)
        await #expect(throws: JobError.self) { try await first.storage.save(at: nil) }
        await second.put("/b", length: 1)
        try await second.storage.save(at: .zero)
        #expect(
            second.log.entries.map(\.path) == ["/b", "/a"] && second.log.entries.dropFirst().map(\.stored) == original)
        #expect(second.log.entries[0].id > first.log.entries[0].id)

        cluster.elect(0)
        try await first.storage.save(at: .zero)
        let restarted = try Node(0, of: cluster)
        try await restarted.storage.load()
        #expect(
            restarted.log.entries.map(\.path) == ["/late", "/b", "/a"]
                && restarted.log.entries.map(\.id) == first.log.entries.map(\.id))
    }

    @Test func scriptsWriteOncePerMinute() async throws {
        let node = try Node(0, of: cluster)
        for step in 1...13 {
            await node.put("/route", length: step, as: .script)
            try await node.storage.save(at: .seconds(10 * step))
        }
        #expect(cluster.state.withLock { $0.writes } == 3)
    }

    @Test func theStoreIsBounded() async throws {
        let node = try Node(0, of: cluster)
        for step in 0..<150 { await node.put("/\(step)", length: 4000 + step % 2) }
        try await node.storage.save(at: .zero)
        #expect((800_000...920_000).contains(cluster.state.withLock { $0.values.values.reduce(0) { $0 + $1.count } }))
        let restarted = try Node(0, of: cluster)
        try await restarted.storage.load()
        #expect(restarted.log.entries.first?.path == "/149")
    }

    @Test func changesOmitFailuresUsersAndValues() async throws {
        let node = try Node(0, of: cluster)
        await node.put("/a", length: 1)
        await node.put("/failure", length: 2)
        let time = try #require(node.log.entries.last?.timestamp)
        #expect(
            node.log.changes(in: 0..<Int64.max).map { $0.text(indent: 0) } == [
                #"{"time":\#(time),"method":"PUT","path":"/a"}"#
            ])
        #expect(node.log.changes(in: 0..<time * 1_000_000).isEmpty)
    }
}
