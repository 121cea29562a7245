// The codes of errors and warnings, as the router writes them into headers.

import JSON
import Logging
import ResponseCodes
import Testing
import Transport

@testable import HTTPRouter

@Suite struct ResponseCodeTests {
    private func headers(of handler: @escaping Route.Handler) async -> HTTPHeaderFields {
        let route = Route(
            .get, "/x", needs: .read, group: "", summary: "", answer: .text(example: ""), handler: handler)
        let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        let router = Router([route], access: NoAuthentication(), logger: logger)
        return await router.respond(to: HTTPRequest(method: "GET", path: "/x")).headers
    }

    private func headers(with warnings: [ResponseWarning]) async -> HTTPHeaderFields {
        await headers { request in
            warnings.forEach(request.warnings.add)
            return .text("")
        }
    }

    @Test func eachWarningHasItsCodeInTheSameOrder() async {
        let gaps = ResponseWarning(.gaps, "first", ["count": 2])
        let headers = await headers(with: [gaps, ResponseWarning(.nothingFound, "second", ["totalMax": nil]), gaps])
        #expect(headers.values("warning") == [#"299 weir "first""#, #"299 weir "second""#])
        #expect(headers.values("weir-warning") == [#"{"code":"gaps","count":2}"#, #"{"code":"nothing_found"}"#])
        #expect(headers["weir-error"] == nil)
    }

    @Test(arguments: ["\r\nset-cookie: a=b", #"","code":"gaps"#, "Zürich 🙂\u{7F}", #"\"}, {"#, "12"])
    func textStaysText(name: String) async throws {
        let headers = await headers(with: [ResponseWarning(.unknownLabel, "text", ["name": name])])
        let header = try #require(headers["weir-warning"])
        #expect(header.utf8.allSatisfy { (0x20...0x7E).contains($0) })
        let parsed = try RelaxedJSON.parse(Array(header.utf8), sizeMax: .max).object
        #expect(parsed?["code"] == .string("unknown_label"))
        #expect(parsed?["name"] == .string(name))
    }

    @Test func longParametersAreOmittedAndTheHeadStaysSmall() async {
        let long = String(repeating: "x", count: 1_000)
        let warning = ResponseWarning(.unmatchedPorts, "text", ["node": long, "port": "swp1"])
        #expect(await headers(with: [warning])["weir-warning"] == #"{"code":"unmatched_ports","port":"swp1"}"#)

        let many = (0..<20).map { ResponseWarning(.unknownLabel, "\($0)\(long)", ["name": String(long.prefix(94))]) }
        let headers = await headers(with: many)
        #expect(headers.values("weir-warning").map(\.count) == Array(repeating: 128, count: 8))
        #expect(headers.fields.reduce(0) { $0 + "\($1.name): \($1.value)\r\n".utf8.count } < 3_900)
    }

    @Test(arguments: [(400, "invalid_request"), (404, "not_found"), (418, "invalid_request"), (429, "busy")])
    func theStatusGivesTheDefaultCode(status: Int, code: String) async {
        #expect(await headers { _ in throw HTTPProblem(status, "text") }["weir-error"] == #"{"code":"\#(code)"}"#)
    }

    @Test func errorsHaveParametersAndUnexpectedOnesHaveACode() async {
        struct Unexpected: Error {}
        let invalid = await headers { _ in throw HTTPProblem.invalidParameter("n", "text") }
        #expect(invalid["weir-error"] == #"{"code":"invalid_parameter","parameter":"n"}"#)
        #expect(await headers { _ in throw Unexpected() }["weir-error"] == #"{"code":"internal_error"}"#)
    }
}
