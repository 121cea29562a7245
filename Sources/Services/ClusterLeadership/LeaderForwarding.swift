// Forwards to the leader the public requests that a following coordinator cannot serve. It runs after routing and the
// permission check, and decides by the route, not by the spelling of the path.

internal import ClusterRPC
package import Transport

package struct LeaderForwarding: Sendable {
    private let node: @Sendable () -> CoordinatorNode?
    private let election: ElectionMonitor
    private let leaderlessResponse: @Sendable (_ route: String, LeaderAbsence) -> HTTPResponse

    package init(
        node: @escaping @Sendable () -> CoordinatorNode?, election: ElectionMonitor,
        leaderlessResponse: @escaping @Sendable (_ route: String, LeaderAbsence) -> HTTPResponse
    ) {
        self.node = node
        self.election = election
        self.leaderlessResponse = leaderlessResponse
    }

    /// - Parameters:
    ///   - route: the path pattern of the request's route.
    ///   - caller: header fields that name the authenticated caller.
    ///   - usesLabels: whether it selects or groups by labels, which only the leader has.
    /// - Returns: nil if this coordinator serves the request itself.
    package func forward(_ request: HTTPRequest, route: String, caller: HTTPHeaderFields, usesLabels: Bool = false)
        async -> HTTPResponse?
    {
        guard !isLocal(route) else { return nil }
        let node = node()
        let isInformed = await node?.isInformed ?? false
        let isLeaderRequired = request.method != "GET" || needsLeader(route) || usesLabels || !isInformed
        // The leader has the stored counting rules and the names of hosts. Without it, they are inferred here.
        let query = request.query?.lowercased() ?? ""
        let usesMatch = query.split(separator: "&").contains { $0.hasPrefix("match=") }
        // The states of aggregate thresholds also depend on labels and ingest outages.
        let listsAggregates = route.hasPrefix("/triggered/") ? await node?.hasAggregateThresholds == true : false
        // Only the leader has the labels, links and hosts of the past.
        let target = request.path.lowercased() + query
        let joinsFacts =
            route.hasPrefix("/history/") && !route.hasPrefix("/history/capture/")
            && Self.factWords.contains { target.contains($0) }
        let usesCountingRules: Bool = Self.mayUseCountingRules(route, query: query)
        let isLeaderPreferred = usesCountingRules || joinsFacts || usesMatch || listsAggregates
        guard isLeaderRequired || isLeaderPreferred, await node?.leader == nil else { return nil }
        var client = await node?.leaderClient
        if client == nil, Self.isMonitoring(route, method: request.method) {
            if await node?.monitoringLeader != nil { return nil }
            client = await node?.storelessStandby?.leader
        }
        // An operator can always withdraw the mitigations that this coordinator advertises.
        let isLocalStop = isInformed && Self.isEmergencyStop(route, method: request.method)
        let failsWithoutLeader = isLeaderRequired && !isLocalStop
        guard let client else {
            guard failsWithoutLeader else { return nil }
            // Monitoring of the cluster reports its leader, and having none is a valid result.
            return route.hasPrefix("/prometheus/cluster/") ? nil : leaderlessResponse(route, election.absence())
        }
        let isDownload = ["/history/samples/", "/history/capture/", "/backup"].contains(where: route.hasPrefix)
        var headers = caller
        if isDownload { headers.add(ForwardedDownload.field, "true") }
        do {
            let deadline = ForwardedRequest.deadline
            let stream = try await client.open(
                ClusterPath.forward, headers: headers, sending: ForwardedRequest(request), within: deadline)
            stream.finish()
            guard let answer: ForwardedResponse = try await stream.receive(within: deadline) else {
                throw PeerError(.closed, "no response")
            }
            if election.store.state == .available { election.noteWorkingLeader() }
            if request.method != "GET" { await node?.catchUp(with: answer.definitionsVersion) }
            return isDownload ? ForwardedDownload.response(beginningWith: answer, on: stream) : answer.response
        } catch {
            return failsWithoutLeader ? leaderlessResponse(route, election.absence(forwardingError: "\(error)")) : nil
        }
    }

    /// Whether a leader serves a request without its store: the results of monitoring, and the emergency stop.
    static func isMonitoring(_ path: String, method: String) -> Bool {
        if isEmergencyStop(path, method: method) { return true }
        let prefixes = [
            "/incidents/", "/alerts/", "/fabric/", "/prometheus/fabric/", "/inventory/", "/topology/discovered/",
            "/jobs/", "/job/", "/prometheus/jobs/", "/protection/attacks", "/protection/measures",
            "/protection/mitigations", "/prometheus/protection/",
        ]
        return method == "GET" && prefixes.contains(where: path.hasPrefix)
    }

    private static func isEmergencyStop(_ path: String, method: String) -> Bool {
        method == "DELETE" && ["/protection/mitigations/json", "/protection/measures/json"].contains(path)
    }

    /// - Parameter query: in lower case.
    private static func mayUseCountingRules(_ route: String, query: String) -> Bool {
        if query.contains("aggmode=dedup") || query.contains("aggmode=direction") { return true }
        let namesMode: Bool = query.split(separator: "&").contains { $0.hasPrefix("aggmode=") && $0 != "aggmode=" }
        return !namesMode
            && ["/history/flows/", "/history/samples/", "/history/compare/"].contains(where: route.hasPrefix)
    }

    /// A request that reads dated facts or names has one of these in its URL.
    private static let factWords = [
        "/usage/", "label", "host", "link", "node", "ifname", "edge", "core", "topology", "layout=rows", "sum:",
        "sum%3a",
    ]

    /// Whether a coordinator can serve the route without knowing anything about the cluster.
    private func isLocal(_ route: String) -> Bool {
        let routes: [String] = [
            "/", "/api", "/api-docs", "/version", "/login", "/logout", "/session/json", "/users/json",
            "/cluster/security/json",
        ]
        let prefixes: [String] = ["/html/", "/api/", "/manual"]
        return routes.contains(route) || prefixes.contains { route.hasPrefix($0) }
    }

    /// Whether only the leader has the data of a GET route.
    private func needsLeader(_ route: String) -> Bool {
        // Scrapes below /app and top prefixes define flows, which only the leader may do. Only the leader detects
        // attacks.
        let prefixes = [
            "/history/compare/", "/history/labels/", "/setup/", "/views/", "/view/",
            "/events/", "/flows/", "/cluster/", "/analyzer/", "/prometheus/analyzer/", "/prometheus/cluster/",
            "/audit/", "/warnings/", "/backup",
            "/jobs/", "/job/", "/prometheus/jobs/",
            "/bgp/topprefixes", "/bgp/topnetworks", "/protection/attacks", "/protection/measures",
            "/protection/mitigations",
            "/prometheus/protection/", "/scripts/", "/script/", "/forwarding/", "/tenant/", "/snmp/",
            "/alerts/", "/notification/", "/incidents/", "/inventory/", "/workload/", "/workloads/",
            "/fabric/", "/prometheus/fabric/", "/topology/discovered/", "/netbox/",
            "/definitions/", "/label/", "/labels/", "/prometheus/labels/",
        ]
        // Scripts run beside the leader; the pages of their applications are everywhere.
        return prefixes.contains(where: route.hasPrefix) || route.hasPrefix("/app/") && !route.contains("/html")
    }
}
