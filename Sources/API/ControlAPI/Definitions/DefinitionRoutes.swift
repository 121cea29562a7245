// Routes for users' definitions: flows, thresholds, groups, maps, and the topology. The named kinds share one set of routes;
// the topology, of which there is only one, has its own.

package import ActiveDefinitions
internal import APISupport
internal import BGP
package import BGPSpeaker
internal import Bytes
internal import DataFiles
internal import Definitions
package import HTTPRouter
internal import JSON
internal import LabelAPI
package import Membership
package import MetricCatalogue
package import Monitors
internal import NIOCore
package import Notifications
package import QueryScope
internal import ResponseCodes
internal import Transport

package enum DefinitionRoutes {
    package struct Configuration: Sendable {
        /// Spaces per level in JSON answers.
        package var indent: Int
        /// Largest request body; by default the transport's limit. Unit: bytes.
        package var bodyBytesMax: Int
        /// Largest request body with a group, a map or a topology. Unit: bytes.
        package var listBytesMax: Int
        /// Names of counter metrics.
        package var catalogue = Catalogue.standard
        /// Names that agents have sent and that no table has: custom metrics for thresholds, otherwise fields of custom flows.
        package var seen: @Sendable (_ forThresholds: Bool, Completeness?) async -> Set<String> = { _, _ in [] }
        /// nil when BGP is off.
        package var speaker: Speaker?
        /// Has the delivery statistics of notification destinations.
        package var notifier: Notifier?
        package var labels: LabelMonitor?
        /// Knows the names that switches report.
        package var fabric: FabricMonitor?
        package var forwarding: @Sendable () -> [ForwardingStatistics] = { [] }

        package init(
            indent: Int = 1, bodyBytesMax: Int = 4 << 20, listBytesMax: Int = DefinitionRoutes.listBytesMax
        ) {
            self.indent = indent
            self.bodyBytesMax = bodyBytesMax
            self.listBytesMax = listBytesMax
        }

        func warnings(about definition: Definition, in set: DefinitionSet) -> [DefinitionWarning] {
            let ofNames = set.warnings(about: definition, counters: catalogue.names) {
                !catalogue.columns(named: MetricName($0, in: catalogue).name).isEmpty
            }
            let ineffective = definition.ineffectiveParts(at: DefinitionService.now)
            return ofNames + ineffective.map { DefinitionWarning($0, isRefusal: false) }
        }

        func warn(aboutNamesIn new: DefinitionSet, changedSince old: DefinitionSet, _ request: RouteRequest) async {
            for text in await fabric?.warnings(aboutNamesIn: new, changedSince: old) ?? [] { request.warnings.add(.nameChange, text) }
        }

        fileprivate func bytesMax(of kind: DefinitionKind) -> Int {
            if kind == .topology { return DefinitionRoutes.topologyBytesMax }
            return kind.hasLongLists ? listBytesMax : bodyBytesMax
        }
    }

    /// Sufficient for two million prefixes (`DefinitionLimits.groupPrefixes`). Unit: bytes.
    package static let listBytesMax = 60 << 20
    /// Sufficient for 250,000 links whose ends have names of 70 characters.
    fileprivate static let topologyBytesMax = 124 << 20
    /// Size of a request that is parsed within a few milliseconds.
    fileprivate static let quickBytes = 256 << 10
    private static let longPaths = DefinitionKind.allCases.filter(\.hasLongLists).map { $0.path + "/" } + ["/workloads/"]

    /// Largest request body at this path; nil where the general limit applies. Unit: bytes.
    package static func longBodyBytes(path: String) -> Int? {
        if path == DefinitionKind.topology.path + "/json" || path.hasPrefix("/definitions/") { return topologyBytesMax }
        return longPaths.contains { path.hasPrefix($0) } ? listBytesMax : nil
    }

    package static func routes(_ service: DefinitionService, _ configuration: Configuration) -> [Route] {
        DefinitionKind.allCases.flatMap { kind in
            let resource = DefinitionResource(kind: kind, service: service, configuration: configuration)
            let several = kind.comesFromSFlowRT ? [] : [resource.several(.put), resource.several(.post)]
            return kind.isOnlyOne ? resource.onlyOne : [resource.list] + several + resource.named
        } + DocumentRoutes(service: service, configuration: configuration).routes
    }
}

/// The routes of one kind.
private struct DefinitionResource: Sendable {
    let kind: DefinitionKind
    let service: DefinitionService
    let configuration: DefinitionRoutes.Configuration

    /// nil for other kinds than label rules.
    private var ruleMonitor: LabelMonitor? { kind == .label ? configuration.labels : nil }

    private func ruleChange(of request: RouteRequest) async throws -> RuleChange? {
        guard let ruleMonitor else { return nil }
        await ruleMonitor.loadFacts()
        return try RuleChange(request, ruleMonitor)
    }

    // MARK: Routes

    var list: Route {
        Route(
            .get, "\(kind.path)/json", needs: .read, group: kind.group, summary: "List all \(kind.noun)s",
            details: kind == .tenant ? "The number of forwarded samples by tenant name." : "An object keyed by name.",
            answer: .json(schema: #"{"type":"object","additionalProperties":\#(kind == .tenant ? #"{"type":"integer"}"# : kind.schema)}"#)
        ) { _ in
            return json(await shownAll())
        }
    }

    var named: [Route] { [get(named: true), put(.put, named: true), put(.post, named: true), delete(named: true)] }

    var onlyOne: [Route] { [get(named: false), put(.put, named: false), put(.post, named: false), delete(named: false)] }

    private func get(named: Bool) -> Route {
        route(
            .get, named: named, summary: "Get the \(kind.noun)", details: kind.details,
            queryParameters: kind == .topology ? TopologyPage.parameters : [], answer: .json(schema: kind.schema)
        ) { request in
            let set = await service.current,
                name = kind == .neighbor ? set.neighborName(request.parameter("name")) : request.parameter("name")
            guard let definition = set.json(of: kind, name: name) else {
                throw HTTPProblem.notFound("\(kind.noun) not found; see \(kind.path)/json")
            }
            let shown = await withState(definition, name: name, in: set)
            guard kind == .topology else { return json(shown) }
            guard let page = try TopologyPage(of: shown, request) else {
                return TopologyPage.isTooLargeToIndent(shown) ? .json(indent: 0) { $0.value(shown) } : json(shown)
            }
            return json(.object(page.document)).counting(page.count)
        }
    }

    private func put(_ method: Route.Method, named: Bool) -> Route {
        route(
            method, named: named, summary: method == .put ? "Create or replace the \(kind.noun)" : "Equivalent to PUT",
            details: "The definition is active when the response is sent. An identical existing definition is left unchanged. "
                + kind.details
                + " Unquoted member names and single-quoted strings are accepted, and the content type is ignored. A probable "
                + "misspelling is rejected with a suggestion; other unknown members and references to undefined names are "
                + "reported in a `Warning` header.",
            queryParameters: putParameters, requestSchema: kind.schema, answer: .nothing
        ) { request in
            let name = request.parameter("name"), definition = try await definition(in: request)
            if let neighbor = definition.value as? NeighborDefinition, request.text("keep") == "true",
                service.active.neighbors.contains(where: { key, existing in
                    // A script must not take over a neighbor with settings that only an operator makes.
                    let isOperators = request.caller.script != nil && (existing.system != nil || existing.password != nil)
                    return existing.address == neighbor.address
                        && (key != name || isOperators && service.active.isUserDefined(kind, name: key))
                })
            {
                return HTTPResponse(status: 204)
            }
            if let names = await ownSwitchNames() {
                _ = try await answering { try names.check(definition, named: name, replacing: service.active) }
            }
            let change = try await ruleChange(of: request)
            let response = try await service.change(.put(name: name, definition).by(request.caller.script))
            try await change?.finish(named: [name])
            return response
        }
    }

    /// Only for what has to be in force at once: a thousand rules against an attack, say.
    func several(_ method: Route.Method) -> Route {
        route(
            method, named: false, summary: method == .put ? "Create or replace several \(kind.noun)s" : "Equivalent to PUT",
            details: "An object keyed by name, applied atomically. Definitions that it does not name are left unchanged.",
            queryParameters: timeParameters, requestSchema: #"{"type":"object","additionalProperties":\#(kind.schema)}"#, answer: .nothing
        ) { request in
            var document = JSONObject()
            try rejectLargeArray(in: request)
            document.set(kind.member, try request.json(bytesMax: configuration.bytesMax(of: kind)))
            let change = try await ruleChange(of: request)
            let members = document[kind.member]?.object?.members ?? []
            let response = try await answering {
                try await rejectNamesOfOtherSwitches(in: members)
                try await service.apply(DefinitionDocument(json: .object(document)), by: request.caller.script)
            }
            for member in members { warn(about: DefinitionID(kind, name: member.name), request) }
            try await change?.finish(named: members.map(\.name))
            return response
        }
    }

    /// nil for other kinds than assigned names.
    private func ownSwitchNames() async -> OwnSwitchNames? { kind == .assignedName ? await configuration.fabric?.ownSwitchNames() : nil }

    private func rejectNamesOfOtherSwitches(in members: [JSONObject.Member]) async throws {
        guard let names = await ownSwitchNames() else { return }
        for member in members {
            // Applying the document reports an invalid body.
            guard let definition = try? Definition(kind, json: member.value) else { continue }
            try names.check(definition, of: DefinitionID(kind, name: member.name), replacing: service.active)
        }
    }

    /// For one of several definitions that a request has set.
    private func warn(about id: DefinitionID, _ request: RouteRequest) {
        let ineffective = service.active.definition(of: kind, name: id.name)?.ineffectiveParts(at: DefinitionService.now)
        for error in ineffective ?? [] {
            request.warnings.add(ResponseWarning(suspecting: id.locating(error)))
        }
    }

    /// No definition is an array, but exports are, and parsing one takes several times its size in memory.
    private func rejectLargeArray(in request: RouteRequest) throws {
        let body = request.http.body.readableBytesView
        guard body.count > DefinitionRoutes.quickBytes else { return }
        guard RelaxedJSON.opening(of: Array(body.prefix(DefinitionRoutes.quickBytes))) == .array([]) else { return }
        throw HTTPProblem.badRequest("expected an object, found an array")
    }

    private func delete(named: Bool) -> Route {
        route(
            .delete, named: named, summary: "Delete the \(kind.noun)", details: "Succeeds even if the definition does not exist.",
            queryParameters: timeParameters, answer: .nothing
        ) { request in
            let change = try await ruleChange(of: request)
            let response = try await service.change(.delete(kind, name: request.parameter("name")))
            try await change?.finish(named: [request.parameter("name")])
            return response
        }
    }

    private var putParameters: [Route.Parameter] {
        switch kind {
        case .neighbor: [DefinitionResource.keep]
        case .notification: [DefinitionResource.keepSecrets]
        default: timeParameters
        }
    }

    private var timeParameters: [Route.Parameter] { kind == .label ? RuleChange.parameters : [] }

    private static let keepSecrets = Route.Parameter(
        "keepSecrets", "With `true`, a body without `url` retains the stored URL, and the key or password unless it has one.",
        example: "true")
    private static let keep = Route.Parameter(
        "keep", "`true` keeps an existing neighbor that has this address under another name; intended for scripts.", example: "true")

    private func route(
        _ method: Route.Method, named: Bool, summary: String, details: String, queryParameters: [Route.Parameter] = [],
        requestSchema: String? = nil,
        answer: Route.Answer, handler: @escaping Route.Handler
    ) -> Route {
        let problems: [Int: String] =
            method == .get
            ? (named ? [404: "definition not found"] : [:])
            : [
                400: "invalid name or definition; see the message for details", 403: "changes are not allowed",
                413: "the definition exceeds \(configuration.bytesMax(of: kind)) bytes",
                500: "the change could not be persisted and is not active; the message says if it may have been stored anyway",
                507: "insufficient storage; the change is not active",
            ]
        return Route(
            method, named ? "\(kind.path)/{name}/json" : "\(kind.path)/json",
            needs: method == .get ? .read : kind.permissionToChange(service), group: kind.group,
            summary: summary, details: details,
            pathParameters: named ? [Route.Parameter("name", "Name of the \(kind.noun).", example: kind.example)] : [],
            queryParameters: queryParameters, requestSchema: requestSchema, answer: answer, problems: problems,
            state: { audited($0, named: named) },
            handler: [.assignedName, .label].contains(kind) && method != .get ? warningAboutNames(handler) : handler)
    }

    private func warningAboutNames(_ handler: @escaping Route.Handler) -> Route.Handler {
        { request in
            let old = await service.current
            let response = try await handler(request)
            await configuration.warn(aboutNamesIn: service.current, changedSince: old, request)
            return response
        }
    }

    private func audited(_ request: RouteRequest, named: Bool) -> JSONValue {
        let set = service.active
        guard !named, !kind.isOnlyOne else { return set.audited(kind, name: request.parameter("name")) }
        do { try rejectLargeArray(in: request) } catch { return .object(JSONObject()) }
        let members = (try? request.json(bytesMax: configuration.bytesMax(of: kind)))?.object?.members ?? []
        return .object(members.reduce(into: JSONObject()) { $0.set($1.name, set.audited(kind, name: $1.name)) })
    }

    // MARK: Requests and answers

    private func definition(in request: RouteRequest) async throws -> Definition {
        var (definition, warnings) = try await read(request)
        warnings += configuration.warnings(about: definition, in: await service.current)
        let seen = warnings.contains { $0.missing != nil } ? await configuration.seen(kind == .threshold, request.completeness) : []
        if let refusal = warnings.refusal(knowing: seen) { throw HTTPProblem(refusing: refusal) }
        for warning in warnings where !(warning.missing.map(seen.contains) ?? false) {
            request.warnings.add(ResponseWarning(suspecting: warning.error))
        }
        for warning in configuration.labels?.latest?.table.warnings(about: definition) ?? [] { request.warnings.add(warning) }
        if kind.needsBGP, configuration.speaker == nil {
            request.warnings.add(.bgpDisabled, "BGP is disabled: start the server with --bgp-start")
        }
        return definition
    }

    private func read(_ request: RouteRequest) async throws -> (Definition, [DefinitionWarning]) {
        let body = request.http.body
        guard body.readableBytesView.contains(where: { $0 > UInt8(ascii: " ") }) else {
            throw HTTPProblem(400, "the request body is empty: expected the \(kind.noun) as JSON", code: .invalidJSON)
        }
        let bytesMax = configuration.bytesMax(of: kind)
        guard body.readableBytes <= bytesMax else {
            throw HTTPProblem(413, "the request body exceeds \(bytesMax) bytes")
        }
        try rejectLargeArray(in: request)
        do {
            let text = body.getBytes(at: body.readerIndex, length: body.readableBytes) ?? []
            let current = service.active
            let name = kind.isOnlyOne ? "" : request.parameter("name")
            let edited = kind == .notification && request.text("keepSecrets") == "true" ? current.notifications[name] : nil
            let read = { @Sendable [kind] in
                if text.count > DefinitionRoutes.quickBytes {
                    try current.checkLists(of: kind, named: name, listedCount: RelaxedJSON.listedCount(text))
                }
                let json = kind.restForm(of: try StrictJSON.parse(text, sizeMax: bytesMax))
                var warnings: [DefinitionWarning] = []
                return (try Definition(kind, json: edited?.addingSecrets(to: json) ?? json, &warnings), warnings)
            }
            // Parsing a long request takes up to a second, so do not block other requests.
            return try text.count > DefinitionRoutes.quickBytes ? await onFileThread(read) : read()
        } catch let error as JSONSyntaxError {
            throw HTTPProblem(400, error.description, code: .invalidJSON)
        } catch let error as DefinitionError {
            throw HTTPProblem(refusing: error)
        }
    }

    /// Adds the member `state` for kinds whose service reports one.
    private func withState(_ definition: JSONValue, name: String, in set: DefinitionSet) async -> JSONValue {
        switch kind {
        case .neighbor, .route, .rule, .source:
            return await RoutingState(speaker: configuration.speaker).add(to: definition, kind, name: name, in: set)
        case .forwarding, .tenant: return ForwardingJSON.add(configuration.forwarding(), to: definition, kind, name: name)
        case .notification:
            var shown = definition.object ?? JSONObject()
            var state = (configuration.notifier?.statistics[name] ?? Notifier.Statistics()).json.object ?? JSONObject()
            if case .syslog("udp", _, _)? = set.notifications[name]?.address { state.set("unconfirmed", .bool(true)) }
            shown.set("state", .object(state))
            return .object(shown)
        case .label:
            var shown = definition.object ?? JSONObject()
            if let outcome = await ruleMonitor?.outcome(ofRule: name) { shown.set("state", outcome.json) }
            return .object(shown)
        default: return definition
        }
    }

    /// All definitions of the kind by name.
    private func shownAll() async -> JSONValue {
        let set = await service.current
        if kind == .tenant { return ForwardingJSON.tenants(configuration.forwarding(), in: set) }
        var shown = JSONObject()
        for member in set.json(of: kind).object?.members ?? [] {
            shown.set(member.name, await withState(member.value, name: member.name, in: set))
        }
        return .object(shown)
    }

    private func json(_ value: JSONValue) -> HTTPResponse {
        .json(indent: configuration.indent) { $0.value(value) }
    }
}
