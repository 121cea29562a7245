// The requests that a node can decode. Each module with requests adds its list, which `AnyHistoryRequest` joins.

package enum RequestTypes {
    package static let history: [any HistoryRequest.Type] = [
        SurveyRequest.self, CellsRequest.self, FlowSeriesRequest.self, PortsRequest.self, PortDigestRequest.self,
        DatagramsRequest.self, SampleRowsRequest.self, PinRequest.self, ArchiveListRequest.self, StorageRequest.self,
        FactPagesRequest.self, ReportedDevicesRequest.self, LAGChangesRequest.self, CoverageRequest.self,
        SubAgentStatusRequest.self, RetireSubAgentRequest.self, MissingDatabasesRequest.self, BackupRequest.self,
        PortNamesRequest.self,
    ]
}
