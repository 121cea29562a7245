// How routes report what a result may lack or repeat.

package import HTTPRouter
package import JSON
package import QueryScope
internal import ResponseCodes
package import TrafficQueries
package import Transport

extension RouteRequest {
    /// - Parameter uncertainty: nil for other aggregation modes than `dedup`.
    package func reporting(_ uncertainty: CountingUncertainty?, in response: HTTPResponse) -> HTTPResponse {
        warn(about: uncertainty?.caveats ?? [])
        return response.stating(uncertainty)
    }

    package func warn(about caveats: [Caveat]) {
        for caveat in caveats { warnings.add(caveat.warning) }
    }
}

extension HTTPResponse {
    package func stating(_ uncertainty: CountingUncertainty?) -> HTTPResponse {
        var response = self
        if let uncertainty { response.headers.add("weir-unknown-share", "\(uncertainty.unknownShare)") }
        return response
    }
}

extension JSONWriter {
    package mutating func member(range: ClosedRange<Double>?) {
        if let range {
            member("range", points: [range.lowerBound, range.upperBound.isFinite ? range.upperBound : nil])
        }
    }
}
