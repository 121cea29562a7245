// What the queries of a request lack reaches its own response, and no other.

import APISupport
import HTTPRouter
import Logging
import NIOCore
import QueryScope
import Testing
import Transport

struct QueryContextTests {
    private func router(_ parameters: [Route.Parameter] = [], _ handler: @escaping Route.Handler) -> Router {
        let route = Route(
            .get, "/history/flows/json", needs: .read, group: "", summary: "", queryParameters: parameters,
            answer: .json(schema: "{}"), handler: handler)
        return Router([route.reportingCompleteness], access: NoAuthentication(), logger: Logger(label: "test"))
    }

    private func get(_ router: Router, query: String? = nil, headers: HTTPHeaderFields = [:]) async -> HTTPResponse {
        await router.respond(
            to: HTTPRequest(method: "GET", path: "/history/flows/json", query: query, headers: headers))
    }

    @Test(arguments: [false, true]) func wrongClocksSurviveOtherQueries(isLiveQueryFirst: Bool) async {
        let router = router { request in
            let queries = [(answered: 4, wrongClocks: 1), (answered: 3, wrongClocks: 0)]
            for query in isLiveQueryFirst ? queries : queries.reversed() {
                request.completeness.note(answered: query.answered, of: 4, warming: 0, wrongClocks: query.wrongClocks)
            }
            return .text("")
        }
        let headers = await get(router).headers
        #expect(headers["weir-shards"] == "3/4" && headers["weir-wrong-clocks"] == "1")
    }

    @Test func aClientNeverGetsTheResponseToAnotherCacheControl() async {
        let router = router { request in
            for _ in 0..<100 { await Task.yield() }
            var response = HTTPResponse.text("")
            response.headers.add("echo", request.http.headers["cache-control"] ?? "")
            return response
        }
        await withDiscardingTaskGroup { group in
            for index in 0..<200 {
                let directive = index.isMultiple(of: 2) ? "max-age=60" : "no-cache"
                group.addTask {
                    #expect(await get(router, headers: ["cache-control": directive]).headers["echo"] == directive)
                }
            }
        }
    }

    @Test func onlyARouteWithTheParameterTakesATimeOfLabels() async {
        #expect(await get(router([.labelTime]) { _ in .text("") }, query: "labels=current").status == 200)
        #expect(await get(router([.labelTime]) { _ in .text("") }, query: "labels=then").status == 400)
        #expect(await get(router { _ in .text("") }, query: "labels=current").status == 400)
    }
}
