// The route that tries protection settings against the history.

internal import APISupport
internal import Definitions
internal import History
package import HTTPRouter
internal import JSON
internal import NIOCore
internal import Protection
internal import ProtectionService
internal import QueryDistribution
internal import QueryScope
internal import ResponseCodes
package import TrafficQueries
internal import Transport

package enum ProtectionTrialRoute {
    /// Unit: bytes of datagrams; more are read at a coarser tier.
    private static let trialBytesMax = 128 << 20

    package static func route(_ traffic: TrafficService, indent: Int) -> Route {
        Route(
            .post, "/history/protection/json", needs: .read, group: HistoryParameters.group,
            summary: "Try protection settings against the history",
            details: """
                Runs DDoS detection over a past interval with the settings in the body, which has the form of \
                `/protection/json`; without a \
                body, with the active settings. Nothing is changed, notified or advertised. `attacks` have the form of \
                those in \
                `/protection/attacks/json`, with the `mitigations` that would have been proposed first. Where `oneIn` \
                exceeds 1, short and \
                small attacks may be missed.
                """,
            queryParameters: HistoryParameters.interval + [HistoryParameters.exact],
            requestSchema: #"{"type":"object"}"#,
            answer: .json(schema: #"{"type":"object"}"#),
            problems: Route.historyProblems
        ) { request in
            let set = traffic.definitions()
            let interval = try request.interval(now: traffic.now)
            let policy = set.trialPolicy(of: try settings(in: request) ?? set.protection)
            let isExact = try request.isSet("exact")
            guard policy.groups.contains(where: { !$0.prefixes.isEmpty }) else {
                throw HTTPProblem.badRequest(
                    #"the settings protect no prefix: add one, as in {"groups":{"web":{"prefixes":["192.0.2.0/24"]}}}"#)
            }
            return try await readingHistory {
                let reader: TrafficReader = traffic.reader(for: request)
                let pages = try await reader.history.datagrams(
                    of: .all, in: interval, needsPayload: false, bytesMax: isExact ? nil : trialBytesMax)
                let trial = try await ProtectionTrial.run(
                    policy, topology: set.topology, tunnels: set.protectionState.tunnels, over: pages, in: interval
                ) { try await reader.entryPorts(in: $0) }
                let oneIn = await pages.oneIn
                let gaps = await pages.gaps
                return .json(indent: indent) { json in
                    json.object { json in
                        json.members(interval: interval)
                        json.member("oneIn", oneIn)
                        json.member("attacks", objects: trial.findings) { json, finding in
                            json.members(of: finding.attack, nil)
                            json.member("mitigations") { json in
                                json.array { json in
                                    for one in finding.mitigations { json.element { $0.mitigation(one) } }
                                }
                            }
                            if let reason = finding.reason { json.member("reason", reason) }
                        }
                        json.member("truncated", trial.isTruncated)
                        json.member(gaps: gaps)
                    }
                }
            }
        }
    }

    private static func settings(in request: RouteRequest) throws -> ProtectionDefinition? {
        guard request.http.body.readableBytes > 0 else { return nil }
        let json = DefinitionKind.protection.restForm(of: try request.json(bytesMax: 1 << 20))
        var warnings: [DefinitionWarning] = []
        let settings: ProtectionDefinition
        do { settings = try ProtectionDefinition(json: json, &warnings) } catch {
            throw HTTPProblem(refusing: error)
        }
        if let refusal = warnings.refusal() { throw HTTPProblem(refusing: refusal) }
        for warning in warnings { request.warnings.add(ResponseWarning(suspecting: warning.error)) }
        return settings
    }
}
