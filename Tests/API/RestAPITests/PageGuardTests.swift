// Which requests of browsers are those of foreign pages.

import NIOCore
import Testing
import Transport

@testable import HTTPRouter

@Suite struct PageGuardTests {
    private struct Everything: HTTPResponder {
        func respond(to request: HTTPRequest) async -> HTTPResponse { HTTPResponse(status: 204) }
    }

    private func status(
        _ headers: HTTPHeaderFields, method: String = "POST", cors: String? = nil, address: String? = nil,
        externalURL: String? = nil
    ) async -> Int {
        let pages = PageGuard(Everything(), allowedOrigin: cors, listeningOn: address, externalURL: externalURL)
        return await pages.respond(to: HTTPRequest(method: method, path: "/flow/x/json", headers: headers)).status
    }

    @Test(arguments: ["POST", "PUT", "DELETE", "PATCH"]) func changesOfForeignPages(method: String) async {
        for origin in [
            "http://evil.example", "http://weir:8009", "http://weir", "null", "", "weir:8008",
            "http://weir:8008.evil.example",
        ] {
            #expect(await status(["host": "weir:8008", "origin": origin], method: method) == 403, "\(origin)")
        }
        #expect(await status(["host": "weir:8008"], method: method) == 204, "a program")
        #expect(await status([:], method: method) == 204, "a program that speaks HTTP/1.0")
        #expect(await status(["host": "weir:8008", "origin": "http://Weir:8008"], method: method) == 204)
    }

    @Test(arguments: ["GET", "HEAD", "OPTIONS"]) func asking(method: String) async {
        #expect(await status(["host": "weir:8008", "origin": "http://evil.example"], method: method) == 204)
    }

    @Test func ownPagesBehindProxies() async {
        let origin = "https://weir.example"
        #expect(await status(["host": "weir.example", "origin": origin]) == 204)
        #expect(await status(["host": "weir.example:443", "origin": origin]) == 204)
        #expect(await status(["host": "weir.example:80", "origin": origin]) == 403)
        #expect(await status(["host": "10.0.0.1:8008", "x-forwarded-host": "weir.example", "origin": origin]) == 204)
        #expect(await status(["host": "10.0.0.1:8008", "sec-fetch-site": "same-origin", "origin": origin]) == 204)
        #expect(await status(["host": "10.0.0.1:8008", "sec-fetch-site": "same-site", "origin": origin]) == 403)
    }

    @Test func allowedOrigins() async {
        let headers: HTTPHeaderFields = ["host": "weir:8008", "origin": "https://tools.example"]
        #expect(await status(headers, cors: "*") == 204)
        #expect(await status(headers, cors: "https://tools.example") == 204)
        #expect(await status(headers, cors: "https://other.example") == 403)
        #expect(await status(["host": "weir:8008", "origin": "null"], cors: "https://tools.example") == 403)
    }

    @Test(arguments: ["localhost", "127.0.0.1", "::1"]) func namesOfTheMachineItself(address: String) async {
        for host in ["localhost:8008", "weir.localhost", "127.0.0.1:8008", "[::1]:8008", "10.0.0.1", "weir", ""] {
            #expect(await status(["host": host], method: "GET", address: address) == 204, "\(host)")
        }
        #expect(await status([:], method: "GET", address: address) == 204)
        #expect(await status(["host": "evil.example:8008"], method: "GET", address: address) == 421)
        #expect(await status(["host": "127.0.0.1.evil.example"], method: "GET", address: address) == 421)
        #expect(
            await status(["host": "weir.example"], method: "GET", cors: "https://weir.example", address: address) == 204
        )
        #expect(await status(["host": "weir.example"], method: "GET", cors: "*", address: address) == 204)
    }

    @Test(arguments: ["https://Weir.example", "http://weir.example:4180/", "https://weir.example/a:b"])
    func theExternalHost(url: String) async {
        for (host, expected) in [("weir.example", 204), ("weir.example:4180", 204), ("weir.example.evil.example", 421)]
        {
            #expect(await status(["host": host], address: "127.0.0.1", externalURL: url) == expected, "\(host)")
        }
    }

    @Test(arguments: [nil, "10.0.0.1", "weir.example"]) func namesOfServersForAll(address: String?) async {
        #expect(await status(["host": "weir.example:8008"], method: "GET", address: address) == 204)
    }
}
