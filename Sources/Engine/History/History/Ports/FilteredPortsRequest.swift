// A scan of the ports that a filter selects. Earlier releases refuse it, instead of ignoring the filter.

internal import QueryScope
internal import Wire

struct FilteredPortsRequest: HistoryRequest {
    let request: PortsRequest
    let filter: PortFilter

    static let number: UInt8 = 23
    static let protocolVersion = 6

    var namedAgents: AgentSelector? { request.namedAgents }

    func respond(_ context: ScanContext) -> Scanned<PortScan> { request.respond(context, filter: filter) }
}

extension FilteredPortsRequest {
    func encode(into writer: inout WireWriter) {
        writer.write(request)
        writer.write(filter)
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(request: try reader.value(), filter: try reader.value())
    }
}
