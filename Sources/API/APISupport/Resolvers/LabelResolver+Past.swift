// Resolves the label selector of a request about the past.

package import Facts
package import HTTPRouter
package import Labels
package import Monitors
internal import TrafficQueries

extension LabelResolver {
    package func past(of request: RouteRequest, during interval: Range<Int64>) async throws -> LabelMonitor.Past {
        guard try request.factTime == .dated else { return .current }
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

    /// nil if the current labels apply, or if the request reads none.
    /// - Parameters:
    ///   - interval: nil for the present.
    ///   - names: the labels that will be read besides the selector's.
    package func datedScope(of request: RouteRequest, during interval: Range<Int64>?, reading names: [String] = [])
        async throws -> DatedScope?
    {
        let selector: LabelSelector = try request.labelSelector()
        let all: Set<String> = Set(selector.conditions.map(\.name) + names)
        guard let interval, !all.isEmpty else { return nil }
        guard let network = try await past(of: request, during: interval).network else { return nil }
        var facts = PastFacts()
        for name in all { facts.labels[name] = network.values(of: name) }
        facts.accessPorts = network.accessPorts
        facts.sharedAddresses = network.sharedAddresses
        let selection: DatedSelection = selector.isEmpty ? DatedSelection() : try await ports(of: request, in: network)
        return DatedScope(
            selector, during: interval, selection: selection, facts: facts, current: latestTable ?? LabelTable(),
            moves: network.moves)
    }

    /// What the selector has matched at any time of an interval.
    /// - Parameter interval: nil for the present.
    package func scope(of request: RouteRequest, during interval: Range<Int64>?) async throws -> LabelScope {
        if let dated = try await datedScope(of: request, during: interval) { return dated.atAnyTime }
        return try await scope(of: request)
    }
}
