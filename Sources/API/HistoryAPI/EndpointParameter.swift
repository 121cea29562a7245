// The parameter `endpoint`, with which a label selector means the traffic from or to what it matches.

internal import APISupport
internal import Bytes
internal import Definitions
internal import Facts
internal import HTTPRouter
internal import JSON
internal import Labels
internal import Monitors
internal import NetworkModel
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
        var table = await monitor.table(withSharedAddressesDuring: interval) ?? current
        try await addPastAddresses(of: selector, during: interval, to: &table, request)
        let impliesEndpoint: Bool =
            try requested == nil && !request.isSet("dropped") && EndpointFilter.selectsAddresses(selector, in: table)
        guard let endpoint = impliesEndpoint ? .either : requested else { return nil }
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

    /// Adds the selected labels that rules gave to prefixes, VLANs and VNIs during the interval. The table only decides
    /// the form of the filter: the scan reads the labels of each time.
    private func addPastAddresses(
        of selector: LabelSelector, during interval: Range<Int64>, to table: inout LabelTable, _ request: RouteRequest
    ) async throws {
        let applied: [AppliedRule] = monitor.currentFacts()?.log.appliedRules ?? []
        let active: [JSONValue] = applied.filter { $0.periods.contains { $0.overlaps(interval) } }.map(\.rule)
        for condition in selector.conditions where !condition.values.matches(nil) {
            let rules: [LabelRule] = active.compactMap(condition.addressRule)
            guard !rules.isEmpty, let network = try await past(of: request, during: interval).network else { continue }
            let ofSwitches: [String?] = network.values(of: condition.name).devices.values.flatMap(\.device.values)
            guard !ofSwitches.contains(where: { condition.values.matches($0) }) else { continue }
            var prefixes: [AddressPrefix: LabelSet] = [:]
            for (prefix, labels) in table.prefixes.all { prefixes[prefix] = labels }
            for rule in rules {
                let value: String? = rule.labels[condition.name]
                for prefix in rule.prefixes { prefixes[prefix, default: [:]][condition.name] = value }
                for segment in rule.segments { table.segments[segment, default: [:]][condition.name] = value }
            }
            table.prefixes = PrefixLabels(prefixes)
        }
    }
}

extension LabelSelector.Condition {
    /// nil unless the rule gives a matching value to prefixes, VLANs or VNIs.
    fileprivate func addressRule(_ json: JSONValue) -> LabelRule? {
        guard let members = json.object, values.matches(members["labels"]?.object?[name]?.text) else { return nil }
        guard ["prefixes", "vlans", "vnis"].contains(where: { members[$0] != nil }) else { return nil }
        var warnings: [DefinitionWarning] = []
        return try? LabelRule(json: json, &warnings)
    }
}
