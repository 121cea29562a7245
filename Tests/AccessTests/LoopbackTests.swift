// The role of requests without credentials on a loopback listener.

import HTTPRouter
import Logging
import Testing
import Transport

@testable import Access

@Suite struct LoopbackTests {
    private func role(_ headers: HTTPHeaderFields, version: HTTPRequest.Version = .http1) async throws -> Role? {
        var configuration = AccessPolicy.Configuration()
        configuration.isLoopbackOnly = true
        let policy = try AccessPolicy(configuration, sessionKey: SessionKey(store: nil), logger: Logger(label: "test"))
        let route = Route(.put, "/", needs: .protect, group: "", summary: "", answer: .nothing) { _ in
            HTTPResponse(status: 204)
        }
        return try await policy.identify(
            HTTPRequest(method: "PUT", path: "/", headers: headers, version: version), for: route
        ).role
    }

    @Test(arguments: [
        "localhost", "LOCALHOST:8008", "weir.localhost:8008", "127.0.0.1:8008", "127.0.1.1", "[::1]:8008",
    ])
    func directClients(host: String) async throws {
        #expect(try await role(["host": host, "x-requested-with": "weir"]) == .admin)
        #expect(try await role(["host": host], version: .http2) == .admin)
    }

    @Test(arguments: [
        "Via", "Forwarded", "X-Forwarded-For", "x-forwarded-proto", "X-Real-IP", "CF-Connecting-IP", "X-Envoy-Internal",
    ])
    func headersOfProxies(name: String) async throws {
        for value in ["127.0.0.1", ""] { #expect(try await role(["host": "localhost", name: value]) == .write) }
    }

    @Test(arguments: [
        "weir.example.com", "upstream", "192.0.2.1:8008", "[2001:db8::1]", "127.0.0.1.example.com", "localhost.example",
        "",
    ])
    func otherHosts(host: String) async throws { #expect(try await role(["host": host]) == .write) }

    @Test func http10() async throws {
        for headers: HTTPHeaderFields in [["host": "127.0.0.1:8008"], [:]] {
            #expect(try await role(headers, version: .http10) == .write)
        }
    }
}
