// Routes of applications: which there are, how their scripts are, their pages, and what their scripts answer.

internal import DataFiles
internal import Glibc
package import HTTPRouter
internal import JSON
internal import NIOCore
internal import ScriptRuntime
internal import Transport
internal import YAML

package enum ApplicationRoutes {
    /// - Parameter indent: spaces per level in JSON answers.
    package static func routes(_ service: ApplicationService, indent: Int) -> [Route] {
        [applications(service, indent), scripts(service, indent), status(service)]
            + pages(service) + answers(service)
    }

    /// The server itself has some paths of well-known applications. Where such an application is installed, its own
    /// scripts answer there.
    /// - Parameter applications: a router with ``routes(_:indent:)``.
    package static func deferring(_ routes: [Route], to applications: Router, _ service: ApplicationService) -> [Route]
    {
        routes.map { route in
            let segments = route.path.split(separator: "/")
            guard segments.first == "app", let name = segments.dropFirst().first.map(String.init) else { return route }
            var deferring = route
            deferring.handler = { request in
                guard service.folder(name) != nil else { return try await route.handler(request) }
                return await applications.dispatch(request.http, as: request.caller).response
            }
            return deferring
        }
    }

    private static let group = "Applications"
    private static let name = Route.Parameter("app", "Name of the application.", example: "browse-flows")

    // MARK: What there is

    private static func applications(_ service: ApplicationService, _ indent: Int) -> Route {
        Route(
            .get, "/apps/json", needs: .read, group: group, summary: "List installed applications",
            details:
                "`entry` is the start page under `/app/NAME` and `api` links to the application's API explorer. "
                + "`version`, `author` and `description` come from the header comments of its scripts.",
            answer: .json(schema: #"{"type":"object","additionalProperties":{"type":"object"}}"#)
        ) { _ in
            let folders = service.folders
            return .json(indent: indent) { json in
                json.object { json in
                    for folder in folders {
                        json.member(folder.name) { json in
                            json.object { json in
                                if folder.hasPages { json.member("entry", "/html/") }
                                if folder.hasDescription { json.member("api", "/api/") }
                                json.member("scripts") { json in
                                    json.array { json in
                                        for script in folder.scripts { json.element { $0.string(script) } }
                                    }
                                }
                                for name in ["version", "author", "description"] {
                                    if let text = folder.header[name] { json.member(name, text) }
                                }
                            }
                        }
                    }
                }
            }
        }
    }

    private static func scripts(_ service: ApplicationService, _ indent: Int) -> Route {
        Route(
            .get, "/scripts/json", needs: .read, group: group, summary: "Get the status of all scripts",
            details:
                """
                An object keyed by `APPLICATION~FILE`. `alive` is true while a script runs. For a stopped script, \
                `gracefulExit` means \
                that it completed normally and `error` is the reason for a failure. `fault` is the last exception in a \
                handler, and \
                `messages` holds the most recent log messages.
                """,
            answer: .json(schema: #"{"type":"object","additionalProperties":{"type":"object"}}"#)
        ) { _ in
            let hosts = service.hosts()
            return .json(indent: indent) { json in
                json.object { json in for host in hosts { json.member(host.name) { write(host.state, &$0) } } }
            }
        }
    }

    private static func write(_ state: ScriptState, _ json: inout JSONWriter) {
        let usage = state.process.flatMap(ProcessUsage.init)
        json.object { json in
            json.member("alive", state.isAlive)
            json.member("gracefulExit", state.phase == .done)
            if let error = state.error { json.member("error", error) }
            if let fault = state.fault { json.member("fault", fault) }
            json.member("faults", state.faults)
            json.member("restarts", state.restarts)
            json.member("cpuMs", usage?.cpuMilliseconds ?? 0)
            json.member("memoryBytes", usage?.bytes ?? 0)
            json.member("flowsReceived", state.flowsReceived)
            json.member("flowsLost", state.flowsLost)
            json.member("eventsReceived", state.eventsReceived)
            json.member("eventsLost", state.eventsLost)
            json.member("requestsReceived", state.requestsReceived)
            json.member("requestsLost", state.requestsLost)
            json.member("messages") { json in
                json.array { json in
                    for line in state.lines {
                        json.element { json in
                            json.object { json in
                                json.member("timestamp", line.milliseconds)
                                json.member("level", line.level)
                                json.member("text", line.text)
                            }
                        }
                    }
                }
            }
        }
    }

    private static func status(_ service: ApplicationService) -> Route {
        Route(
            .get, "/app/{app}/status", needs: .read, group: group, summary: "Check the health of an application",
            pathParameters: [name], answer: .text(example: "OK"),
            problems: [404: "the application is not installed", 503: "one of the application's scripts has failed"]
        ) { request in
            let folder = try folder(request, service)
            let isHealthy = !service.hosts(of: folder.name).contains { [.failed, .waiting].contains($0.state.phase) }
            guard isHealthy else {
                return HTTPResponse(
                    status: 503, headers: ["content-type": "text/plain"],
                    body: .bytes(ByteBuffer(string: "UNAVAILABLE\n")))
            }
            return .text("OK\n")
        }
    }

    private static func folder(_ request: RouteRequest, _ service: ApplicationService) throws -> ApplicationFolder {
        guard let folder = service.folder(request.parameter("app")) else {
            throw HTTPProblem.notFound("application '\(request.parameter("app"))' is not installed; see /apps/json")
        }
        return folder
    }

    // MARK: Pages

    private static func pages(_ service: ApplicationService) -> [Route] {
        let file = Route.Parameter(
            "path", "A file in the application's `html` directory. For a directory, its `index.html`.",
            example: "index.html")
        let files = ApplicationPages(hosts: service.configuration.pageHosts)
        return [
            Route(
                .get, "/app/{app}/html/{path*}", needs: .read, group: group, summary: "Get a page of an application",
                pathParameters: [name, file],
                answer: .html,
                problems: [
                    302: "redirect to the equivalent built-in page, if browse-flows or browse-metrics is not installed",
                    404: "application or file not found",
                ]
            ) { request in
                let application = request.parameter("app")
                let path = request.parameter("path")
                if service.folder(application) == nil, path.isEmpty || path == "index.html",
                    let target = LegacyRedirects.target(of: application, query: request.http.query)
                {
                    return HTTPResponse(status: 302, headers: ["location": target, "cache-control": "no-cache"])
                }
                return try await files.answer(request, in: try folder(request, service))
            },
            Route(
                .get, "/app/{app}/api/api.yml", needs: .read, group: group,
                summary: "Get the OpenAPI document of an application",
                details: "The application's `api.yml`.", pathParameters: [name],
                answer: .text(example: "openapi: 3.0.1"),
                problems: [404: "the application is not installed or has no OpenAPI document"]
            ) { request in
                .text(String(decoding: try apiDocument(request, service), as: UTF8.self))
            },
            Route(
                .get, "/app/{app}/api/json", needs: .read, group: group,
                summary: "Get the OpenAPI document of an application as JSON",
                pathParameters: [name], answer: .json(schema: "{}"),
                problems: [
                    404: "the application is not installed or has no OpenAPI document",
                    500: "its `api.yml` is not valid YAML",
                ]
            ) { request in
                do {
                    let document = try YAMLReader.parse(try apiDocument(request, service))
                    return HTTPResponse(
                        status: 200, headers: ["content-type": "application/json", "cache-control": "no-cache"],
                        body: .bytes(ByteBuffer(bytes: document.bytes(indent: 0))))
                } catch let error as YAMLReader.SyntaxError {
                    throw HTTPProblem(500, "api.yml, \(error)")
                }
            },
            redirect("/app/{app}", to: { "./\($0)/html/" }), redirect("/app/{app}/", to: { _ in "./html/" }),
            redirect("/app/{app}/html", to: { _ in "./html/" }),
            redirect(
                "/app/{app}/api/", summary: "Redirect to the application's API explorer",
                to: { "../../../api/?app=\($0)" }),
        ]
    }

    private static func apiDocument(_ request: RouteRequest, _ service: ApplicationService) throws -> [UInt8] {
        let folder = try folder(request, service)
        guard let text = try? Descriptor.file(path: folder.path + "/api.yml").readAll(sizeMax: 4 << 20) else {
            throw HTTPProblem.notFound("application \(folder.name) has no api.yml")
        }
        return text
    }

    private static func redirect(
        _ path: String, summary: String = "Redirect to the application's start page",
        to target: @escaping @Sendable (String) -> String
    ) -> Route {
        Route(.get, path, needs: .read, group: group, summary: summary, pathParameters: [name], answer: .redirect) {
            // As it stands in the request: still encoded.
            let name = $0.http.path.split(separator: "/").dropFirst().first.map(String.init) ?? ""
            return HTTPResponse(status: 302, headers: ["location": target(name), "cache-control": "no-cache"])
        }
    }

    // MARK: Scripts

    private static func answers(_ service: ApplicationService) -> [Route] {
        let file = Route.Parameter("script", "File name of the script.", example: "top.js")
        let rest = Route.Parameter(
            "path", "Path passed to the script; the last segment is `json` or `txt`.", example: "flows/json")
        return [Route.Method.get, .put, .post, .delete].flatMap { method in
            [
                Route(
                    method, "/app/{app}/scripts/{script}/{path*}",
                    needs: permission(method, service) { "\($0.parameter("app"))~\($0.parameter("script"))" },
                    group: group,
                    summary: "Send a request to a script",
                    details: "The request is passed to the handler that the script registered with `setHttpHandler`.",
                    pathParameters: [name, file, rest], takesFilters: true, answer: .json(schema: "{}"),
                    problems: [
                        404: "script not found, or the script reported not_found", 503: "the script is not running",
                    ]
                ) { request in
                    try await send(
                        "\(try folder(request, service).name)~\(request.parameter("script"))", request, service)
                },
                Route(
                    method, "/script/{script}/{path*}", needs: permission(method, service) { $0.parameter("script") },
                    group: group,
                    summary: "Send a request to a script (alternative path)",
                    pathParameters: [
                        Route.Parameter("script", "`APPLICATION~FILE`.", example: "browse-flows~top.js"), rest,
                    ],
                    takesFilters: true, answer: .json(schema: "{}"),
                    problems: [404: "script not found, or the script reported not_found"]
                ) { request in
                    try await send(request.parameter("script"), request, service)
                },
            ]
        }
    }

    private static func permission(
        _ method: Route.Method, _ service: ApplicationService, script: @escaping @Sendable (RouteRequest) -> String
    ) -> Permission {
        let change: Permission = .write(orProtectIf: "the script has used BGP") { service.hasUsedBGP(script($0)) }
        return method == .get ? .read(orIfAnonymous: change) : change
    }

    private static func send(_ name: String, _ request: RouteRequest, _ service: ApplicationService) async throws
        -> HTTPResponse
    {
        // A script that calls itself while it is loading would wait for itself.
        let isOwnRequest = request.caller.authentication == .script && request.caller.name == name
        guard let host = isOwnRequest ? service.host(name) : try await service.loadedHost(name) else {
            throw HTTPProblem.notFound("unknown script \(name); see /scripts/json")
        }
        let target = request.parameter("path") + (request.http.query.map { "?" + $0 } ?? "")
        // Some applications act on a GET, and a script may not have used BGP yet: it must not lend its role to the
        // caller.
        let isRestricted = !request.caller.has(.protect)
        let answer = try await host.send(
            request.http.method, target, Array(buffer: request.http.body), isRestricted: isRestricted)
        guard answer.status < 400 else {
            throw HTTPProblem(answer.status, String(decoding: answer.body, as: UTF8.self))
        }
        var headers: HTTPHeaderFields = ["cache-control": "no-cache, no-store"]
        // A script may make it from what a client sent: no line of it becomes another header field.
        let isType = !answer.type.isEmpty && answer.type.utf8.allSatisfy { (0x20...0x7E).contains($0) }
        if isType { headers.add("content-type", answer.type) }
        return HTTPResponse(
            status: answer.status, headers: headers,
            body: answer.status == 204 ? .empty : .bytes(ByteBuffer(bytes: answer.body)))
    }
}

/// What a process has used, by /proc.
private struct ProcessUsage {
    let cpuMilliseconds: Int
    let bytes: Int

    init?(_ process: Int32) {
        guard let status = try? Descriptor.file(path: "/proc/\(process)/stat").readAll(sizeMax: 4096) else {
            return nil
        }
        // The second field is the program's name in parentheses, which may have blanks (proc(5)).
        let fields = String(decoding: status, as: UTF8.self).split(separator: ")").last?.split(separator: " ") ?? []
        guard fields.count > 21, let user = Int(fields[11]), let system = Int(fields[12]), let pages = Int(fields[21])
        else { return nil }
        cpuMilliseconds = (user + system) * 1000 / sysconf(Int32(_SC_CLK_TCK))
        bytes = pages * sysconf(Int32(_SC_PAGESIZE))
    }
}
