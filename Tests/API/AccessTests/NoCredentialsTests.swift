// The role of requests without credentials.

import Bytes
import HTTPRouter
import Logging
import RecordStorage
import Testing
import Transport

@testable import Access

@Suite struct NoCredentialsTests {
    private func role(
        _ headers: HTTPHeaderFields, version: HTTPRequest.Version = .http1, isFromOwnUser: Bool = true,
        from address: String = "127.0.0.1", answer: Route.Answer = .nothing,
        configure: (inout AccessPolicy.Configuration) -> Void = { _ in }
    ) async throws -> Role? {
        var configuration = AccessPolicy.Configuration()
        configure(&configuration)
        let policy = try AccessPolicy(
            configuration, accounts: AccountStore(.records(.none)), logger: Logger(label: "test"))
        let route = Route(.get, "/", needs: .read, group: "", summary: "", answer: answer) { _ in
            HTTPResponse(status: 204)
        }
        var request = HTTPRequest(method: "GET", path: "/", headers: headers, version: version, remoteAddress: address)
        request.isFromOwnUser = isFromOwnUser
        return try await policy.identify(request, for: route).role
    }

    @Test(arguments: [
        "localhost", "LOCALHOST:8008", "weir.localhost:8008", "127.0.0.1:8008", "127.0.1.1", "[::1]:8008",
    ])
    func directClients(host: String) async throws {
        #expect(try await role(["host": host, "x-requested-with": "weir"]) == .admin)
        #expect(try await role(["host": host], version: .http2) == .admin)
        #expect(try await role(["host": host], isFromOwnUser: false) == nil)
    }

    @Test(arguments: [
        "Via", "Forwarded", "X-Forwarded-For", "x-forwarded-proto", "X-Real-IP", "CF-Connecting-IP", "X-Envoy-Internal",
    ])
    func headersOfProxies(name: String) async throws {
        for value in ["127.0.0.1", ""] { #expect(try await role(["host": "localhost", name: value]) == nil) }
    }

    @Test(arguments: [
        "weir.example.com", "upstream", "192.0.2.1:8008", "[2001:db8::1]", "127.0.0.1.example.com", "localhost.example",
        "",
    ])
    func otherHosts(host: String) async throws { #expect(try await role(["host": host]) == nil) }

    @Test func http10OrNoHost() async throws {
        #expect(try await role(["host": "127.0.0.1:8008"], version: .http10) == nil)
        #expect(try await role([:]) == nil)
    }

    @Test(arguments: ["cross-site", "same-site"]) func otherSitesMayOnlyLinkToPages(site: String) async throws {
        let link: HTTPHeaderFields = ["host": "localhost", "sec-fetch-site": site, "sec-fetch-dest": "document"]
        let frame: HTTPHeaderFields = ["host": "localhost", "sec-fetch-site": site, "sec-fetch-dest": "iframe"]
        #expect(try await role(link, answer: .html) == .admin)
        #expect(try await role(link) == nil)
        #expect(try await role(frame, answer: .html) == nil)
    }

    @Test func origins() async throws {
        let other: HTTPHeaderFields = ["host": "localhost:8008", "origin": "http://localhost:3000"]
        #expect(try await role(["host": "localhost:8008", "origin": "http://localhost:8008"]) == .admin)
        #expect(try await role(other) == nil)
        #expect(try await role(other) { $0.allowedOrigin = "*" } == nil)
        #expect(try await role(other) { $0.allowedOrigin = "http://localhost:3000" } == .admin)
    }

    @Test func webhooksAndScriptsAreLimited() async throws {
        for (limit, expected) in [("write", Role.write), ("protect", .protect), ("admin", .admin), ("x", .write)] {
            #expect(try await role(["host": "localhost", "weir-role-limit": limit]) == expected)
        }
    }

    @Test func namedNetworksAdmitScriptsAndNoBrowsers() async throws {
        let network: AddressPrefix = try #require(AddressPrefix("192.0.2.0/24"))
        func role(_ headers: HTTPHeaderFields, allowsRead: Bool = false) async throws -> Role? {
            try await self.role(headers, isFromOwnUser: false, from: "192.0.2.5") {
                $0.anonymousWriters = [network]
                $0.allowsAnonymousRead = allowsRead
            }
        }
        let scripts: [HTTPHeaderFields] = [
            ["host": "any.example", "user-agent": "python-requests/2.28.1", "accept-encoding": "gzip, deflate"],
            ["host": "any.example", "user-agent": "node", "accept-language": "*", "sec-fetch-mode": "cors"],
            ["host": "any.example", "user-agent": "Mozilla/5.0 (Windows NT 10.0; en-US) WindowsPowerShell/5.1"],
        ]
        for headers in scripts { #expect(try await role(headers) == .write) }
        let browsers: [HTTPHeaderFields] = [
            ["host": "rebound.example", "accept-language": "en-US,en;q=0.5"],
            ["host": "rebound.example", "user-agent": "node", "accept-language": "*"],
            ["host": "rebound.example", "user-agent": "curl/8.0", "accept-language": ""],
            ["host": "192.0.2.1:8008", "user-agent": "Mozilla/5.0 (X11) AppleWebKit/537.36 (KHTML, like Gecko)"],
            ["host": "rebound.example", "sec-fetch-mode": "cors", "sec-fetch-site": "same-origin"],
        ]
        for headers in browsers {
            #expect(try await role(headers) == nil)
            #expect(try await role(headers, allowsRead: true) == .read)
        }
    }

    @Test func namedNetworks() async throws {
        func role(_ network: String, from address: String, _ headers: HTTPHeaderFields = [:]) async throws -> Role? {
            let prefix: AddressPrefix = try #require(AddressPrefix(network))
            return try await self.role(headers, isFromOwnUser: false, from: address) { $0.anonymousWriters = [prefix] }
        }
        #expect(try await role("192.0.2.0/24", from: "192.0.2.5") == .write)
        #expect(try await role("192.0.2.0/24", from: "198.51.100.5") == nil)
        #expect(try await role("192.0.2.0/24", from: "2001:db8::1") == nil)
        #expect(try await role("192.0.2.0/24", from: "198.51.100.5", ["x-forwarded-for": "192.0.2.5"]) == nil)
        #expect(try await role("192.0.2.0/24", from: "192.0.2.5", ["x-forwarded-for": "198.51.100.5"]) == nil)
        #expect(try await role("192.0.2.0/24", from: "192.0.2.5", ["origin": "http://rebound.example"]) == nil)
        #expect(try await role("192.0.2.0/24", from: "192.0.2.5", ["sec-fetch-site": "cross-site"]) == nil)
        let loopback: AddressPrefix = try #require(AddressPrefix("127.0.0.1/32"))
        #expect(try await self.role([:], version: .http10) { $0.anonymousWriters = [loopback] } == nil)
        #expect(try await role("0.0.0.0/0", from: "192.0.2.5", ["x-forwarded-for": "198.51.100.5"]) == .write)
    }
}
