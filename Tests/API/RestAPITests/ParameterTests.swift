// Weir's own routes refuse a query that they would otherwise misread, and those of sFlow-RT accept it.

import APISupport
import Logging
import Testing
import Transport

@testable import HTTPRouter

@Suite struct ParameterTests {
    private static let parameters: [Route.Parameter] = [
        Route.Parameter("agent", "", isRepeatable: true, allowsEmpty: false), Route.Parameter("filter", ""), .label,
    ]

    private func get(_ query: String, at path: String = "/own/json", answer: Route.Answer = .nothing) async
        -> HTTPResponse
    {
        let route = Route(
            .get, path, needs: .read, group: "", summary: "", queryParameters: Self.parameters, answer: answer
        ) { _ in
            HTTPResponse(status: 204)
        }
        let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        let router = Router([route], access: NoAuthentication(), logger: logger)
        return await router.respond(to: HTTPRequest(method: "GET", path: path, query: query))
    }

    @Test(arguments: [
        ("agents=a", "agents"), ("lable.site=a", "lable.site"), ("filter=a&filter=a", "filter"), ("agent=", "agent"),
        ("agent=a&agent", "agent"), ("agent=,+", "agent"),
    ])
    func refused(query: String, name: String) async {
        let code: String = #"{"code":"invalid_parameter","parameter":"\#(name)"}"#
        #expect(await get(query).headers["weir-error"] == code)
        #expect(await get(query, answer: .file).headers["weir-error"] == code)
        #expect(await get(query, at: "/agents/json").status == 204)
        #expect(await get(query, answer: .html).status == 204)
    }

    @Test(arguments: ["", "agent=a&agent=b", "filter=", "label.site=", "label.site=a&label.site=b", "_=1700000000000"])
    func accepted(query: String) async {
        let response: HTTPResponse = await get(query)
        #expect(response.status == 204)
        #expect(response.headers["warning"] == nil)
    }

    @Test(arguments: [
        ("Agent", "; did you mean agent?"), ("labels.site", "; did you mean label.site?"),
        ("ifnme", "; did you mean ifname?"),
        ("site", "; valid parameters: agent, filter"),
    ])
    func suggestions(name: String, hint: String) {
        let problem = HTTPProblem.unknownParameter(name, among: Self.parameters, filters: ["ifname"])
        #expect(problem.message == "unknown parameter '\(name)'\(hint)")
    }

    @Test func epochSeconds() throws {
        func time(_ text: String, now: Int64 = 1_800_000_000_000) throws -> Int64? {
            let request = try RouteRequest(
                HTTPRequest(method: "GET", path: "/", query: "from=\(text)"),
                caller: .anonymous(role: nil, address: nil),
                parameters: [:], warnings: ResponseWarnings())
            return try request.time("from", now: now)
        }
        #expect(try time("1700000000") == 1_700_000_000_000)
        #expect(try time("1700000000.25") == 1_700_000_000_250)
        #expect(try time("1700000000000") == 1_700_000_000_000)
        #expect(try time("1") == 1)
        #expect(try time("1700000000", now: 1_800_000_000) == 1_700_000_000, "the clock of a capture is in 1970")
    }
}
