// A scan of the ports with some types or names. Earlier releases refuse it, instead of ignoring the filter.

internal import Queries
internal import ShardEngine
internal import Wire

struct FilteredPortsRequest: HistoryRequest {
    let request: PortsRequest
    let filter: RowFilter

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

extension AgentProfile {
    /// - Parameter filter: has at least one condition.
    func interfaces(matching filter: RowFilter) -> Set<UInt32> {
        let each = filter.conditions.map { condition -> Set<UInt32> in
            func matches(_ text: String) -> Bool { condition.patterns.contains { $0.matches(.text(text)) } }
            switch HistoryMetricsQuery.Attribute(rawValue: condition.metric.name) {
            case .iftype: return Set(interfacesByType.filter { matches($0.key) }.values.joined())
            case .ifname: return Set(interfaceNames.entries.filter { matches($0.value) }.map(\.key))
            case nil: return []
            }
        }
        return each.dropFirst().reduce(each.first ?? []) { $0.intersection($1) }
    }
}
