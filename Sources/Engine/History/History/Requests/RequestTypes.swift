// The requests that a node can decode. Each module with requests adds its list, which `AnyHistoryRequest` joins.

package enum RequestTypes {
    package static let history: [any HistoryRequest.Type] = [
        ArchiveListRequest.self, StorageRequest.self, FactPagesRequest.self, ReportedDevicesRequest.self,
        CoverageRequest.self, SubAgentStatusRequest.self, RetireSubAgentRequest.self, FilteredPortsRequest.self,
        PortDigestRequest.self,
        SurveyRequest.self, FlowTotalsRequest.self, FlowSeriesRequest.self, PortsRequest.self, DatagramsRequest.self,
        PinRequest.self, CellsRequest.self, SampleRowsRequest.self, RestoredDatagramsRequest.self,
        PayloadTiersRequest.self, LAGChangesRequest.self, MissingDatabasesRequest.self,
    ]
}
