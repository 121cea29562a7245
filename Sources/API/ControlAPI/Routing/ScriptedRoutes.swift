// What scripts tell one router: the paths of sFlow-RT. Each route and rule is an ordinary definition for that neighbour
// alone, which goes with the session: scripts announce everything anew when there is another one.

package import ActiveDefinitions
internal import APISupport
internal import BGP
internal import BGPSpeaker
internal import Bytes
internal import Definitions
package import HTTPRouter
internal import JSON
internal import Transport

package enum ScriptedRoutes {
    package static func routes(_ service: DefinitionService, _ configuration: DefinitionRoutes.Configuration) -> [Route]
    {
        let scripted = Scripted(service: service, configuration: configuration)
        return scripted.prefixes + [scripted.batch] + scripted.rules
    }

    static func name(_ neighbor: String, _ prefix: AddressPrefix) -> String {
        "\(neighbor)_\(prefix.address)_\(prefix.length)"
    }
}

private struct Scripted: Sendable {
    let service: DefinitionService
    let configuration: DefinitionRoutes.Configuration
    /// One per neighbor, so that two requests cannot both take its last free slot.
    let locks = ResourceLocks()

    private static let router = Route.Parameter("router", "Name or address of a neighbor.", example: "edge1")
    private static let details =
        """
        For compatibility with sFlow-RT scripts. Creates a regular definition that is deleted when the session ends. \
        Status 403 means \
        that the neighbor has no established session or does not accept it.
        """
    private static let noNeighbor = "neighbor not found"
    private static let putProblems = [
        400: "invalid request; see the message for details",
        403: "changes are not allowed, or the neighbor has no established session or does not accept the change",
        404: noNeighbor,
    ]

    // MARK: Routes

    var prefixes: [Route] {
        let path = "/bgp/routepusher/{router}/{address}/{bits}/json"
        let place = [
            Scripted.router, Route.Parameter("address", "Network address of the prefix.", example: "203.0.113.7"),
            Route.Parameter("bits", "Prefix length.", example: "32"),
        ]
        return [
            list(
                "/bgp/routepusher/{router}/json", of: .route, "List the prefixes that scripts advertise to a neighbor",
                #"{"type":"string"}"#
            ) {
                neighbor in
                .array(own(.route, neighbor).compactMap { $0["prefix"] })
            },
            Route(
                .get, path, needs: .read, group: "BGP", summary: "Get a route advertised by a script",
                pathParameters: place,
                answer: .json(schema: DefinitionKind.route.schema), problems: [404: "route not found"]
            ) { request in
                let neighbor = try neighbor(request)
                let name = ScriptedRoutes.name(neighbor, try prefix(request))
                let set = service.active
                guard let route = set.json(of: .route, name: name) else {
                    throw HTTPProblem.notFound("route not found")
                }
                let shown = await RoutingState(speaker: configuration.speaker).add(
                    to: route, .route, name: name, in: set)
                return .json(indent: configuration.indent) { $0.value(shown) }
            },
            change(.put, path, "Advertise a route to one neighbor", place, DefinitionKind.route.schema, put: putRoute),
            change(.post, path, "Equivalent to PUT", place, DefinitionKind.route.schema, put: putRoute),
            change(.delete, path, "Withdraw a route advertised by a script", place, nil) { request, neighbor in
                try await remove(.route, ScriptedRoutes.name(neighbor, try prefix(request)))
            },
        ]
    }

    private func putRoute(_ request: RouteRequest, _ neighbor: String) async throws -> HTTPResponse {
        let prefix = try prefix(request)
        var route = try body(of: request)
        // As it was written, so that host bits are rejected instead of cleared.
        route.set("prefix", .string("\(request.parameter("address"))/\(prefix.length)"))
        return try await put(.route, ScriptedRoutes.name(neighbor, prefix), route, neighbor, by: request.caller.script)
    }

    private func prefix(_ request: RouteRequest) throws -> AddressPrefix {
        let text = "\(request.parameter("address"))/\(request.parameter("bits"))"
        guard let prefix = AddressPrefix(text) else {
            throw HTTPProblem.badRequest("invalid prefix \(text); expected a prefix such as 203.0.113.0/24")
        }
        return prefix
    }

    var batch: Route {
        Route(
            .put, "/bgp/routepusher/{router}/json", needs: .protect, group: "BGP",
            summary: "Advertise several routes to one neighbor",
            details: Scripted.details
                + " The routes are accepted or refused together. `room` is the number of routes that can still be "
                + "added. `reserved` lists where other definitions may take precedence, as IP version, first octet or "
                + "hextet in decimal, and prefix length.",
            pathParameters: [Scripted.router],
            requestSchema: #"{"type":"array","items":\#(DefinitionKind.route.schema)}"#,
            answer: .json(schema: RouteBatch.responseSchema), problems: Scripted.putProblems,
            state: { _ in
                .string("\(service.active.routes.count) routes, definitions version \(service.active.version)")
            },
            handler: { request in
                let neighbor = try neighbor(request)
                let batch = try RouteBatch(request.json(bytesMax: configuration.bodyBytesMax), neighbor: neighbor)
                let response = try await withSession(of: neighbor) {
                    try await put(batch, neighbor, $0, by: request.caller.script)
                }
                return .json(indent: configuration.indent) { $0.value(response) }
            })
    }

    private func put(_ batch: RouteBatch, _ neighbor: String, _ speaker: Speaker, by script: String?) async throws
        -> JSONValue
    {
        if let missing = batch.families.subtracting(await speaker.families(of: neighbor)).first {
            throw HTTPProblem(403, "the neighbor has not negotiated \(missing.rawValue)")
        }
        let existing = service.active.routes
        let room = await speaker.exportSet(of: neighbor)?.routeRoom ?? 0
        let newCount = batch.routes.members.count { existing[$0.name] == nil }
        guard newCount <= max(0, room) else {
            throw HTTPProblem(
                403,
                """
                \(neighbor) has room for only \(max(0, room)) more routes; raise maxRoutes in \
                /bgp/neighbor/\(neighbor)/json
                """
            )
        }
        _ = try await answering { try await service.apply(DefinitionDocument(json: batch.document), by: script) }
        let set = service.active
        return RouteBatch.response(
            room: min(
                room - newCount, (script == nil ? set.definitionsMax : DefinitionLimits.scriptRoutes) - set.routes.count
            ),
            others: set.prefixes(advertisedTo: neighbor))
    }

    // MARK: Rules

    var rules: [Route] {
        let path = "/bgp/flowspec/{router}/json"
        let schema = DefinitionKind.rule.schema
        return [
            list(path, of: .rule, "List the FlowSpec rules that scripts advertise to a neighbor", schema) { neighbor in
                .array(own(.rule, neighbor).map { .object($0) })
            },
            change(.put, path, "Advertise a FlowSpec rule to one neighbor", [Scripted.router], schema, put: putRule),
            change(.post, path, "Equivalent to PUT", [Scripted.router], schema, put: putRule),
            change(.delete, path, "Withdraw the FlowSpec rule with this `match`", [Scripted.router], schema) {
                request, neighbor in
                try await remove(.rule, try ruleName(request, neighbor))
            },
        ]
    }

    private func putRule(_ request: RouteRequest, _ neighbor: String) async throws -> HTTPResponse {
        let rule = try body(of: request)
        return try await put(.rule, try Scripted.name(neighbor, rule), rule, neighbor, by: request.caller.script)
    }

    private func ruleName(_ request: RouteRequest, _ neighbor: String) throws -> String {
        var rule = try body(of: request)
        if rule["then"] == nil { rule.set("then", Scripted.anything) }
        return try Scripted.name(neighbor, rule)
    }

    /// What a rule does that is taken back does not matter.
    private static let anything = {
        var actions = JSONObject()
        actions.set("traffic-action", .string("none"))
        return JSONValue.object(actions)
    }()

    /// A name made of the rule's `match`, so that a later rule replaces an earlier one with the same `match`.
    private static func name(_ neighbor: String, _ rule: JSONObject) throws -> String {
        guard let offer = try definition(.rule, rule).offer else { return neighbor }
        return "\(neighbor)_\(offer.announcement.nlri.digest)"
    }

    // MARK: Both

    private func list(
        _ path: String, of kind: DefinitionKind, _ summary: String, _ schema: String,
        _ found: @escaping @Sendable (String) -> JSONValue
    ) -> Route {
        Route(
            .get, path, needs: .read, group: "BGP", summary: summary, pathParameters: [Scripted.router],
            queryParameters: [Route.Parameter("count", "`true` returns only their number.", example: "true")],
            answer: .json(schema: #"{"type":"array","items":\#(schema)}"#), problems: [404: Scripted.noNeighbor]
        ) { request in
            let neighbor = try neighbor(request)
            let count = service.active.sessionBoundCount(of: kind, neighbor: neighbor)
            let answer = request.text("count") == "true" ? .number(Double(count)) : found(neighbor)
            return .json(indent: configuration.indent) { $0.value(answer) }
        }
    }

    private func change(
        _ method: Route.Method, _ path: String, _ summary: String, _ place: [Route.Parameter], _ schema: String?,
        put: @escaping @Sendable (RouteRequest, String) async throws -> HTTPResponse
    ) -> Route {
        let problems =
            method == .delete
            ? [400: "invalid request", 403: "changes are not allowed", 404: "route, rule or neighbor not found"]
            : Scripted.putProblems
        return Route(
            method, path, needs: .protect, group: "BGP", summary: summary, details: Scripted.details,
            pathParameters: place,
            requestSchema: schema,
            answer: .nothing, problems: problems, state: { (try? audited($0)) ?? .null },
            handler: { try await put($0, try neighbor($0)) })
    }

    private func audited(_ request: RouteRequest) throws -> JSONValue {
        let neighbor = try neighbor(request)
        let set = service.active
        guard request.parameter("address").isEmpty else {
            return set.audited(.route, name: ScriptedRoutes.name(neighbor, try prefix(request)))
        }
        return set.audited(.rule, name: try ruleName(request, neighbor))
    }

    private func neighbor(_ request: RouteRequest) throws -> String {
        let set = service.active
        let text = request.parameter("router")
        let name = set.neighborName(text)
        guard set.neighbors[name] != nil else {
            throw HTTPProblem.notFound("unknown neighbor \(text); see /bgp/neighbor/json")
        }
        return name
    }

    private func body(of request: RouteRequest) throws -> JSONObject {
        let json = try request.json(bytesMax: configuration.bodyBytesMax)
        guard let object = json.object else { throw HTTPProblem.badRequest("expected an object, found \(json.kind)") }
        return object
    }

    private static func definition(_ kind: DefinitionKind, _ body: JSONObject) throws -> Definition {
        do throws(DefinitionError) {
            return try Definition(kind, json: .object(body))
        } catch {
            throw HTTPProblem.badRequest(error.description)
        }
    }

    /// Definitions of scripts for a neighbour, without what they all say.
    private func own(_ kind: DefinitionKind, _ neighbor: String) -> [JSONObject] {
        let set = service.active
        return set.names(of: kind).compactMap { set.json(of: kind, name: $0)?.object }
            .filter { $0["whileUp"] != nil && $0["neighbors"] == .array([.string(neighbor)]) }
            .map { $0.without("whileUp").without("neighbors") }
    }

    /// Runs one change at a time for a neighbor that has a session.
    private func withSession<Result>(of neighbor: String, _ body: (Speaker) async throws -> Result) async throws
        -> Result
    {
        guard let speaker = configuration.speaker, await speaker.connected.contains(neighbor) else {
            throw HTTPProblem(403, "\(neighbor) has no established session; see /bgp/neighbor/\(neighbor)/json")
        }
        await locks.lock([neighbor])
        let result: Swift.Result<Result, any Error>
        do { result = .success(try await body(speaker)) } catch { result = .failure(error) }
        await locks.unlock([neighbor])
        return try result.get()
    }

    private func put(_ kind: DefinitionKind, _ name: String, _ body: JSONObject, _ neighbor: String, by script: String?)
        async throws
        -> HTTPResponse
    {
        try await withSession(of: neighbor) { speaker in
            let definition = try Scripted.definition(kind, body.bound(toSessionOf: neighbor))
            // Beyond the limit the new one might displace another that was accepted.
            if let nlri = definition.offer?.announcement.nlri,
                let why = await speaker.exportSet(of: neighbor)?.refusal(ofAdding: nlri)
            {
                throw HTTPProblem(
                    403, "\(why); raise \(kind == .rule ? "maxRules" : "maxRoutes") in /bgp/neighbor/\(neighbor)/json")
            }
            let answer = try await service.change(.put(name: name, definition).by(script))
            guard let offer = service.active.offer(of: kind, name: name),
                case .refused(let why)? = await speaker.states(of: offer)[neighbor]
            else { return answer }
            _ = try await service.change(.delete(kind, name: name))
            throw HTTPProblem(403, why)
        }
    }

    private func remove(_ kind: DefinitionKind, _ name: String) async throws -> HTTPResponse {
        guard service.active.json(of: kind, name: name) != nil else {
            throw HTTPProblem.notFound("not found: nothing was withdrawn")
        }
        return try await service.change(.delete(kind, name: name))
    }
}
