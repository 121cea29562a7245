// The HTTP client against Transport's server and faulty ones: complete and partial responses, connection reuse,
// deadlines.

import FairWaiting
import NIOCore
import OutboundHTTP
import Testing
@testable import Transport

private func failure(_ body: () async throws -> OutboundResponse) async -> OutboundError.Reason? {
    do {
        _ = try await body()
        return nil
    } catch {
        return (error as? OutboundError)?.reason
    }
}

extension OutboundResponse {
    var text: String { String(decoding: body, as: UTF8.self) }
}

extension OutboundHTTPClient {
    func send(
        _ url: String, method: String = "GET", bytesMax: Int = 1 << 20,
        _ change: (inout OutboundRequest) -> Void = { _ in }
    ) async throws(OutboundError) -> OutboundResponse {
        var request = OutboundRequest(url, method: method, timeout: 600, responseBytesMax: bytesMax)
        change(&request)
        return try await send(request)
    }
}

@Suite(.timeLimit(.minutes(15))) struct OutboundHTTPTests {
    private let client: OutboundHTTPClient

    init() throws { client = try OutboundHTTPClient(isDirect: true) }

    @Test func responsesOnOneConnection() async throws {
        try await withServer { server in
            let url = "http://127.0.0.1:\(server.port)"
            let hello = try await client.send(url + "/hello")
            #expect((hello.status, hello.text) == (200, "hello world\n"))
            #expect(hello.headers.contains { $0 == ("content-type", "text/plain") })
            #expect(try await client.send(url + "/nowhere").status == 404)
            #expect(try await client.send(url + "/none").status == 204)
            #expect(try await client.send(url + "/stream").text.hasSuffix("chunk 4\n"))
            let post = try await client.send(url + "/echo?a=%20", method: "POST") { request in
                request.headers = [("x-test", "yes"), ("Content-Length", "0")]
                request.body = Array("some".utf8)
            }
            #expect(post.text == "POST|/echo|a=%20|yes|host|some")
            #expect(try await client.send(url + "/echo", method: "PUT").text == "PUT|/echo|-|-|host|")
            let head = try await client.send(url + "/hello", method: "HEAD")
            #expect((head.status, head.body) == (200, []))
            #expect(server.counters.connectionsTotal == 1)
            #expect(server.counters.refused.values.allSatisfy { $0 == 0 })
            client.close()
        }
    }

    @Test func manyAtOnce() async throws {
        try await withServer { server in
            let url = "http://127.0.0.1:\(server.port)/megabytes?3"
            let sizes = try await withThrowingTaskGroup(of: Int.self) { group in
                for _ in 0..<20 { group.addTask { try await client.send(url, bytesMax: 3 << 20).body.count } }
                return try await group.reduce(into: []) { $0.append($1) }
            }
            #expect(sizes == Array(repeating: 3 << 20, count: 20))
            client.close()
        }
    }

    /// Neither slow webhooks nor a store's own watches may delay the renewal of a lease.
    @Test func directRequestsNeverQueue() async throws {
        let webhooks = try OutboundHTTPClient()
        try await ScriptedServer.run(.init("")) { silent in
            let hanging = [webhooks, client].flatMap { client in
                (0..<40).map { _ in Task { await failure { try await client.send(silent.url) } } }
            }
            #expect(try await comesTrue { silent.connections == 32 + 40 })
            try await ScriptedServer.run(.init("HTTP/1.1 204 X\r\n\r\n")) { server in
                let response = try await client.send(server.url)
                #expect(response.status == 204)
            }
            for task in hanging { task.cancel() }
            for task in hanging { #expect(await task.value == .cancelled) }
        }
    }

    @Test func directRequestsAreNotRedirected() async throws {
        try await ScriptedServer.run(.init("HTTP/1.1 307 X\r\nlocation: /other\r\ncontent-length: 0\r\n\r\n")) {
            server in
            let status = try await client.send(server.url).status
            #expect(status == 307)
        }
    }

    @Test func bytesSplitAtEveryOffset() async throws {
        let text = "HTTP/1.1 200 X\r\ntransfer-encoding: chunked\r\na: b\r\n\r\n3\r\nabc\r\n2;x=y\r\nde\r\n0\r\n\r\n"
        for offset in 1..<text.utf8.count {
            try await ScriptedServer.run(.init(text).split(at: offset)) { server in
                let response = try await client.send(server.url)
                #expect(
                    (response.status, response.headers.last?.value, response.text) == (200, "b", "abcde"), "\(offset)")
            }
        }
    }

    @Test(
        arguments: [
            ("HTTP/1.1 200 X\r\ncontent-length: 9\r\n\r\nshort", .other),
            ("HTTP/1.1 200 X\r\ntransfer-encoding: chunked\r\n\r\n5\r\nab", .other),
            ("HTTP/1.1 200", .other), ("", .other), ("nonsense\r\n\r\n", .other),
            ("HTTP/1.1 200 X\r\ncontent-length: 1001\r\n\r\n" + String(repeating: "x", count: 1001), .tooLarge),
            ("HTTP/1.1 200 X\r\n\r\n" + String(repeating: "x", count: 5000), .tooLarge),
        ] as [(String, OutboundError.Reason)])
    func invalidResponses(text: String, reason: OutboundError.Reason) async throws {
        try await ScriptedServer.run(.init(text, closes: true)) { server in
            #expect(await failure { try await client.send(server.url, bytesMax: 1000) } == reason)
        }
    }

    @Test func aResponseMayEndWithItsConnection() async throws {
        try await ScriptedServer.run(.init("HTTP/1.1 200 X\r\n\r\nall of it", closes: true)) { server in
            let response = try await client.send(server.url)
            #expect(response.text == "all of it")
        }
    }

    /// A response without a request must not be used for the next request.
    @Test func twoResponsesToOneRequest() async throws {
        let head = "HTTP/1.1 200 X\r\ncontent-length: 1\r\n\r\n"
        try await ScriptedServer.run(.init(head + "1" + head + "2")) { server in
            for _ in 0..<3 {
                let response = try await client.send(server.url)
                #expect(response.text == "1")
            }
        }
    }

    @Test func aSufficientPartEndsTheRequest() async throws {
        try await withServer { server in
            let part = try await client.send("http://127.0.0.1:\(server.port)/megabytes?1000000") {
                $0.isSufficient = { $0.count > 5000 }
            }
            #expect(part.status == 200 && part.body.count > 5000)
            await server.responder.cancelled.wait()
        }
    }

    @Test func deadline() async throws {
        try await ScriptedServer.run(.init("")) { server in
            #expect(await failure { try await client.send(server.url) { $0.timeout = 0.1 } } == .timeout)
        }
    }

    @Test func cancellationClosesTheConnection() async throws {
        try await withServer { server in
            let task = Task { await failure { try await client.send("http://127.0.0.1:\(server.port)/wait") } }
            await server.responder.waiting.arrived.wait()
            task.cancel()
            #expect(await task.value == .cancelled)
            await server.responder.cancelled.wait()
        }
    }

    @Test func requestsThatCannotBeSent() async throws {
        try await withServer { server in
            let rest = "127.0.0.1:\(server.port)/hello"
            for url in ["", rest, "gopher://" + rest, "http://\(rest)\r\nx: y", "http://\(rest) HTTP/1.1"] {
                #expect(await failure { try await client.send(url) } == .other, "\(url)")
            }
            #expect(
                await failure { try await client.send("http://" + rest) { $0.headers = [("x", "a\r\ny: b")] } }
                    == .other)
            for method in ["GET /other", "connect"] {
                #expect(await failure { try await client.send("http://" + rest, method: method) } == .other)
            }
            #expect(server.counters.connectionsTotal == 0)
        }
    }
}
