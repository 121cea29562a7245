// The parameter `endpoint`, with which a label selector means the traffic from or to what it matches.

internal import APISupport
internal import Definitions
internal import HTTPRouter
internal import Labels
internal import Monitors
internal import ResponseCodes

extension Route.Parameter {
    static let endpoint = Route.Parameter(
        "endpoint",
        "`source`, `destination` or `either`: the label selector chooses the traffic from or to its hosts, ports, "
            + "prefixes, VLANs and VNIs, instead of the ports that sample it. It is ignored if only transit ports match. "
            + "The default is `either` for the labels of prefixes, VLANs and VNIs, except with `dropped`.",
        example: "either")
}

extension LabelResolver {
    /// What replaces the selector; nil if the selector chooses the sampling ports.
    func endpointFilter(of request: RouteRequest, during interval: Range<Int64>) async throws
        -> (selection: EndpointFilter, endpoint: EndpointFilter.Endpoint)?
    {
        let requested: EndpointFilter.Endpoint? = try request.text(Route.Parameter.endpoint.name).map { text in
            if let endpoint = EndpointFilter.Endpoint(rawValue: text) { return endpoint }
            throw HTTPProblem.invalidParameter("endpoint", "endpoint=\(text): expected source, destination or either")
        }
        let selector = try request.labelSelector()
        guard !selector.isEmpty else { return nil }
        let current = try await self.table(for: request)
        let impliesEndpoint: Bool =
            try requested == nil && !request.isSet("dropped") && EndpointFilter.selectsAddresses(selector, in: current)
        guard let endpoint = impliesEndpoint ? .either : requested else { return nil }
        let table = await monitor.table(withSharedAddressesDuring: interval) ?? current
        let translation = EndpointFilter(selector, in: table)
        guard !translation.selectsOnlyTransit else {
            request.warnings.add(
                .noMatchingEndpoints,
                "the labels match no host, prefix, VLAN or VNI, so the result is all traffic that their ports sample")
            return nil
        }
        for warning in table.warnings(aboutLabels: selector.conditions.map(\.name)) { request.warnings.add(warning) }
        if endpoint != .source, translation.hasAmbiguousAddresses {
            request.warnings.add(
                .sharedAddress, "hosts in several VLANs share addresses, so traffic to them may be missing")
        }
        return (translation, endpoint)
    }
}
