// Routes for attacks, their mitigations and operators' decisions.

package import ActiveDefinitions
internal import APISupport
internal import DataFiles
internal import Definitions
package import HTTPRouter
internal import JSON
internal import Protection
package import ProtectionService
internal import Transport

extension Route {
    /// A copy that defines the ``TrafficFlows`` before it serves a request that names one.
    package func providingTrafficFlows(of protector: Protector) -> Route {
        guard method == .get, !pathParameters.isEmpty else { return self }
        var route = self
        route.handler = { [handler, pathParameters] request in
            let isNamed = pathParameters.contains { one in
                TrafficFlows.names.contains { request.parameter(one.name).contains($0) }
            }
            if isNamed { await protector.provideTrafficFlows() }
            return try await handler(request)
        }
        return route
    }
}

package enum ProtectionRoutes {
    package static func routes(_ protector: Protector, _ service: DefinitionService, indent: Int) -> [Route] {
        [
            attacks(protector, indent), attack(protector, indent), decision(.mitigate, protector, service),
            decision(.ignore, protector, service),
        ]
            + mitigationPaths.flatMap { [mitigations(at: $0, protector, indent), emergencyStop(at: $0, service)] }
    }

    private static let attackPath = "/protection/attacks/{name}/json"
    /// The second is an alias.
    private static let mitigationPaths = ["/protection/mitigations/json", "/protection/measures/json"]
    private static let name = Route.Parameter("name", "Name of the attack.", example: "ntp_203.0.113.7")
    private static let absent = "no current attack has this name"
    private static var notFound: HTTPProblem { .notFound("\(absent); /protection/attacks/json lists them") }

    private static func attacks(_ protector: Protector, _ indent: Int) -> Route {
        Route(
            .get, "/protection/attacks/json", needs: .read, group: "Protection", summary: "Current and past attacks",
            details: """
                `attacks` are current and `past` have ended, the latest first. Rates are in packets/s and bits/s, \
                times in milliseconds. \
                `state` is `watching` (no mitigation is wanted), `waiting` (for approval, or for the announcement), \
                `active` (`routers` were \
                sent the `mitigations`), `failed` or `impossible` (see `reason`). `usual` is the traffic of the same \
                kind before the attack, \
                which a rule drops as well. `moments` have time, packets/s and bits/s for each second. `senders` and \
                `ports` are the largest. \
                `actions` is the history of the mitigation. `stale` lists withdrawn mitigations that routers may still \
                apply, and until when. `error` is the 95 % sampling error of a rate, and an attack's `warning` says \
                what the samples cannot show about its mitigation. `perAgent` is true if thresholds apply to each of \
                several agents separately, because there is no topology and the history is disabled. `atLeast` is \
                true if an attack is so new that its rates may be much higher. \
                If a page omits attacks, `count` and `pastCount` are their totals. \
                `tunnels` are those that mitigations spare, with the `state` `declared`, `established` or \
                `provisional`. An attack inside one has it as `tunnel`, and a `warning` that routers cannot match it.
                """,
            queryParameters: Route.Parameter.paging(searching: "the name, target or group"),
            answer: .json(
                schema: #"{"type":"object","properties":{"attacks":{"type":"array"},"past":{"type":"array"}}}"#)
        ) { request in
            let page = try request.page()
            let report = await protector.report
            return .json(indent: indent) { $0.report(report, page) }
        }
    }

    private static func attack(_ protector: Protector, _ indent: Int) -> Route {
        Route(
            .get, attackPath, needs: .read, group: "Protection", summary: "One current attack", pathParameters: [name],
            answer: .json(schema: #"{"type":"object"}"#), problems: [404: absent]
        ) { request in
            let name = request.parameter("name")
            guard let entry = await protector.report.attacks.first(where: { $0.attack.key.name == name }) else {
                throw notFound
            }
            return .json(indent: indent) { $0.attack(entry.attack, entry) }
        }
    }

    private static func decision(_ decision: Attack.Decision, _ protector: Protector, _ service: DefinitionService)
        -> Route
    {
        let isIgnoring = decision == .ignore
        return Route(
            isIgnoring ? .delete : .post, attackPath, needs: .protect, group: "Protection",
            summary: isIgnoring ? "Ignore an attack and withdraw its mitigation" : "Mitigate an attack",
            details: isIgnoring
                ? "Applies until the attack ends, also after a restart or failover." : "The request has no body.",
            pathParameters: [name], answer: .nothing, problems: [404: absent, 500: "the decision cannot be stored"],
            state: { request in
                service.active.protectionState.ignoredAttacks.contains(request.parameter("name"))
                    ? .string("ignored") : .null
            }
        ) { request in
            do {
                guard try await protector.decide(decision, about: request.parameter("name")) else { throw notFound }
            } catch let error as StoreError {
                throw HTTPProblem(notKept: error)
            }
            return HTTPResponse(status: 204)
        }
    }

    private static func mitigations(at path: String, _ protector: Protector, _ indent: Int) -> Route {
        Route(
            .get, path, needs: .read, group: "Protection", summary: "The rules and routes against current attacks",
            details: "By their names below `/bgp`. `state` says for each neighbor whether it was sent.",
            answer: .json(schema: #"{"type":"object","additionalProperties":{"type":"object"}}"#)
        ) { _ in
            let defined = await protector.report.attacks.flatMap(\.status.mitigations).filter { $0.states != nil }
            return .json(indent: indent) { json in
                json.object { json in for one in defined { json.member(one.mitigation.name) { $0.mitigation(one) } } }
            }
        }
    }

    private static func emergencyStop(at path: String, _ service: DefinitionService) -> Route {
        Route(
            .delete, path, needs: .protect, group: "Protection", summary: "Emergency stop: withdraw all mitigations",
            details: "Sets the mode to `watch` until a PUT of the protection settings has another mode.",
            answer: .nothing,
            problems: [500: "the change cannot be stored"],
            state: { _ in service.active.audited(.protection, name: "") }
        ) { _ in
            do {
                if let reason = try await service.stopMitigation() { throw HTTPProblem(503, reason) }
            } catch let error as StoreError {
                throw HTTPProblem(notKept: error)
            }
            return HTTPResponse(status: 204)
        }
    }
}
