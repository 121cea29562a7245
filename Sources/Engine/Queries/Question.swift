// All questions to a shard host as one value, which starts a message to a worker.

package import Wire

package enum Question: Sendable {
    case measure(MetricQuery)
    case rows(RowQuery)
    case flows(ActiveFlowsQuery)
    case gathered(any GatheredQuery)
    case text(TextQuery)

    /// All queries with a single round.
    package static let gathered: [any GatheredQuery.Type] = [
        ExceededQuery.self, LAGOverlapQuery.self, LAGExcessQuery.self,
        AgentQuery.self, DataSourceQuery.self, MetricArrivalQuery.self, FlowLocationQuery.self, KeyArrivalQuery.self,
        ShardStatisticsQuery.self,
        PortQuery.self, HostQuery.self, AgentSharingQuery.self, DropQuery.self, TriggeredQuery.self, PollingQuery.self,
        FloodSampleQuery.self,
        TenantPortQuery.self, NamingQuery.self, InterfaceQuery.self,
        FabricQuery.self, DeviceQuery.self, PortSeriesQuery.self, PortChangesQuery.self,
        MatchCountQuery<DataSourceQuery>.self, MatchCountQuery<PortQuery>.self, HostSearchQuery.self,
        AgentCensusQuery.self, RateFindingQuery.self,
    ]
}

extension Question: WireCodable {
    /// Numbers of the other questions, in addition to those of ``gathered``.
    private enum Number { static let measure: UInt8 = 0, rows: UInt8 = 1, flows: UInt8 = 5, text: UInt8 = 20 }

    package func encode(into writer: inout WireWriter) {
        switch self {
        case .measure(let query): writer.write(Number.measure, query)
        case .rows(let query): writer.write(Number.rows, query)
        case .flows(let query): writer.write(Number.flows, query)
        case .gathered(let query): writer.write(type(of: query).number, query)
        case .text(let query): writer.write(Number.text, query)
        }
    }

    package init(from reader: inout WireReader) throws(WireError) {
        let number = try reader.byte()
        switch number {
        case Number.measure: self = .measure(try reader.value())
        case Number.rows: self = .rows(try reader.value())
        case Number.flows: self = .flows(try reader.value())
        case Number.text: self = .text(try reader.value())
        default:
            guard let query = Question.gathered.first(where: { $0.number == number }) else { throw reader.fault(.badValue) }
            self = .gathered(try query.init(from: &reader))
        }
    }
}

extension WireWriter {
    fileprivate mutating func write(_ number: UInt8, _ query: some WireCodable) {
        write(byte: number)
        write(query)
    }
}
