// The requests of this module that a node can decode.

package import History

extension RequestTypes {
    package static let billing: [any HistoryRequest.Type] = [
        UsageRowsRequest.self, UsageTalliesRequest.self, UsageSumRequest.self, ResumptionsRequest.self,
        LastCountersRequest.self, StoreGapsRequest.self, NamesakesRequest.self, SplitHourRequest.self,
        RepeatedPortsRequest.self,
    ]
}
