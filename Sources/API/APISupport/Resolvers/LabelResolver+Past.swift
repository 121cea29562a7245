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
}
