// Gives requests about the past the labels, links and hosts of their time.

internal import Bytes
package import Facts
internal import History
package import HTTPRouter
package import Labels
package import Monitors

extension Route.Parameter {
    package static let labelTime = Route.Parameter(
        "labels", "`dated` (default) uses the labels, links and hosts of each time, and `current` those of today.",
        example: "current")
}

extension Route {
    /// Makes the keys of its queries read the dated facts.
    package func joiningFacts(of labels: LabelResolver) -> Route {
        var route = self
        route.handler = { [handler] request in
            guard try !request.usesCurrentLabels else { return try await handler(request) }
            let facts = RequestFacts(request: request, labels: labels)
            return try await HistoryCoordinator.$pastFacts.withValue(facts) { try await handler(request) }
        }
        return route
    }
}

private struct RequestFacts: PastFactSource {
    let request: RouteRequest
    let labels: LabelResolver

    func facts(for needs: FactNeeds, during interval: Range<Int64>) async throws -> PastFacts? {
        try await labels.past(of: request, during: interval).network?.facts(for: needs, request)
    }

    func portNames(of agent: IPAddress) -> [UInt32: Dated<[String]>] { labels.monitor?.portNames(of: agent) ?? [:] }
}

extension RouteRequest {
    fileprivate var usesCurrentLabels: Bool {
        get throws {
            switch text(Route.Parameter.labelTime.name) {
            case "current": true
            case "dated", nil: false
            case let other?: throw HTTPProblem.badRequest("labels=\(other): expected dated or current")
            }
        }
    }
}

extension LabelResolver {
    package func past(of request: RouteRequest, during interval: Range<Int64>) async throws -> LabelMonitor.Past {
        guard try !request.usesCurrentLabels, let monitor else { return .current }
        let past = await monitor.past(during: interval)
        if let warning = past.warning { request.warnings.add(warning) }
        return past
    }

    package func ports(of request: RouteRequest, in network: PastNetwork) async throws -> DatedSelection {
        let selector = try request.labelSelector()
        let ports = network.ports(matching: selector)
        try warn(about: selector, isEmpty: ports.ports.isEmpty, in: await table(for: request), request)
        return ports
    }
}

extension PastNetwork {
    /// They are sent with each scan, at about 50 bytes each.
    private static let changedHostsMax = 500_000

    fileprivate func facts(for needs: FactNeeds, _ request: RouteRequest) -> PastFacts {
        var facts = PastFacts()
        for name in needs.labels { facts.labels[name] = values(of: name) }
        if !needs.labels.isEmpty { facts.accessPorts = accessPorts }
        if needs.hostAddresses { facts.primaryAddresses = primaryAddresses }
        if needs.sharedAddresses { facts.sharedAddresses = sharedAddresses }
        if needs.links { facts.links = links }
        if facts.accessPorts.count + facts.primaryAddresses.count > Self.changedHostsMax {
            request.warnings.add("the current hosts are used, because more than \(Self.changedHostsMax) have changed")
            (facts.accessPorts, facts.primaryAddresses) = ([:], [:])
        }
        if needs.hostAddresses || needs.sharedAddresses, precedes(.hostsTruncated) {
            request.warnings.add("earlier hosts may be missing: the oldest were deleted at their size limit")
        }
        return facts
    }
}
