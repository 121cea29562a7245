// The audit log, and callers of forwarded requests.

import Bytes
import HTTPRouter
import InMemoryLogging
import JSON
import Logging
import RecordStorage
import NIOCore
import Synchronization
import Testing
import Transport

@testable import Access

@Suite struct AuditTests {
    private final class Resource: Sendable {
        let value = Mutex(JSONValue.null)
    }

    private let log = InMemoryLogHandler()
    private let operatorCaller = Caller(name: "alice", role: .admin, authentication: .token)

    private func policy() throws -> AccessPolicy {
        try AccessPolicy(
            AccessPolicy.Configuration(), accounts: AccountStore(.records(.none)),
            logger: Logger(label: "test") { [log] _ in log })
    }

    /// A router with one resource at two paths, whose value is the query of the last request.
    private func router(_ policy: AccessPolicy) -> Router {
        let resource = Resource()
        let routes = [("/flow/{name}", Permission.write), ("/bgp/{name}", .protect)].map { path, permission in
            Route(
                .put, path, needs: permission, group: "", summary: "", takesFilters: true, answer: .nothing,
                state: { _ in resource.value.withLock { $0 } },
                handler: { request in
                    await Task.yield()
                    resource.value.withLock { $0 = .string(request.http.query ?? "") }
                    return HTTPResponse(status: 204)
                })
        }
        return Router(routes, access: policy, logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
    }

    @Test func concurrentChangesFormAChain() async throws {
        let policy = try policy()
        let router = router(policy)
        await withTaskGroup { group in
            for number in 0..<200 {
                group.addTask {
                    _ = await router.dispatch(
                        HTTPRequest(method: "PUT", path: "/flow/a", query: "\(number)"), as: operatorCaller)
                }
            }
        }
        let entries = policy.audit.entries
        #expect(entries.count == 200 && entries.map(\.previous) == entries.dropFirst().map(\.current) + ["null"])
    }

    @Test func manyChangesDoNotPushOutOneToRouters() async throws {
        let policy = try policy()
        let router = router(policy)
        let script = Caller(name: "s", role: .protect, authentication: .script)
        _ = await router.dispatch(HTTPRequest(method: "PUT", path: "/bgp/blackhole", query: "x"), as: operatorCaller)
        for number in 0..<2 * AuditLog.entriesMax {
            _ = await router.dispatch(
                HTTPRequest(method: "PUT", path: "/flow/a", query: "a\(number)"), as: operatorCaller)
            _ = await router.dispatch(HTTPRequest(method: "PUT", path: "/bgp/a", query: "b\(number)"), as: script)
        }
        #expect(
            policy.audit.entries.count == 2 * AuditLog.entriesMax + 1
                && policy.audit.entries.last?.path == "/bgp/blackhole")
    }

    @Test func textStaysOnItsLineAndIsBounded() async throws {
        let policy = try policy()
        let long = String(repeating: "x", count: AuditLog.valueBytesMax)
        let caller = Caller(name: "a\nAudit user=b", role: .write, authentication: .script)
        _ = await router(policy).dispatch(
            HTTPRequest(method: "PUT", path: "/flow/a\r\n\u{2028}", query: long), as: caller)
        let entry = try #require(policy.audit.entries.first)
        let logged = try #require(log.entries.last).metadata.values.map(\.description)
        #expect(entry.current == #""omitted: \#(long.count + 2) bytes""#)
        #expect(logged.contains("a?Audit user=b") && logged.contains("/flow/a???"))
    }

    @Test func forwardedCallers() throws {
        func role(_ headers: HTTPHeaderFields) throws -> Role? {
            try policy().caller(ofForwarded: headers, follower: nil).role
        }
        #expect(try role([:]) == nil)
        #expect(try role(AccessPolicy.forwardingHeaders(for: .anonymous(role: .write, address: "192.0.2.1"))) == nil)

        let caller = Caller(name: "zoë 100%", role: .write, authentication: .session, address: "2001:db8::1")
        let headers = AccessPolicy.forwardingHeaders(for: caller)
        #expect(try policy().caller(ofForwarded: headers, follower: nil) == caller)
    }
}
