// A query for the volume, the 95th percentile and the growth of ports, and its result.

package import Bytes
package import History
package import Labels
package import QueryScope
package import Wire

package struct UsageQuery: Sendable {
    /// Ports rank by the larger of their two directions.
    package enum Ranking: String, CaseIterable, Sendable { case p95, mean, peak, bytes, utilization, growth }

    /// What a sum needs to know about its ports. They have the addresses and ifIndexes of their time.
    package struct Facts: Sendable {
        /// nil if no label selects them.
        let selection: DatedSelection?
        let selectsOnlyByLabels: Bool
        let lags: DatedLAGs
        /// Whether each port of an agent existed; nil where that is unknown.
        let presence: @Sendable (IPAddress) -> PortTimelines<Bool?>

        package init(
            selection: DatedSelection?, selectsOnlyByLabels: Bool, lags: DatedLAGs,
            presence: @escaping @Sendable (IPAddress) -> PortTimelines<Bool?>
        ) {
            self.selection = selection
            self.selectsOnlyByLabels = selectsOnlyByLabels
            self.lags = lags
            self.presence = presence
        }
    }

    package var agents: AgentSelector
    /// Unit: nanoseconds since the Unix epoch.
    package let interval: Range<Int64>
    package var filter = PortFilter.none
    package var ranking = Ranking.p95
    package var count = 100
    /// Whether the rates of all ports are added before the figures are computed.
    package var isSum = false
    /// Divides the selected ports into sums, each with a row in this order. No port is in two groups at once.
    package var groups: [DatedSelection]?
    /// Without them, groups have current ports, and a LAG counts besides its members.
    package var facts: Facts?
    package var listsPeriods = false
    /// Adds the figures of each step. Unit: nanoseconds.
    package var step: Int64?

    package static let countMax = 10_000
    static let daysMax: Int64 = 732
    static let lengthMax = daysMax * 24 * PortHour.length
    /// Limit for the steps of all rows together.
    package static let pointsMax = 100_000

    package init(agents: AgentSelector, interval: Range<Int64>) {
        self.agents = agents
        self.interval = interval
    }
}

/// Rates are in bit/s, and nil if they are unknown.
package struct UsageFigures: Equatable, Sendable {
    package struct Direction: Equatable, Sendable {
        package var bytes: Double?
        package var mean: Double?, p95: Double?, peak: Double?
        /// The 95th percentile in percent of the speed at each time. A sum has the largest total speed of its ports
        /// with traffic.
        package var utilization: Double?
        /// The mean of the interval's second half minus that of the first.
        package var growth: Double?

        package subscript(figure: UsageQuery.Ranking) -> Double? {
            switch figure {
            case .p95: p95
            case .mean: mean
            case .peak: peak
            case .bytes: bytes
            case .utilization: utilization
            case .growth: growth
            }
        }
    }

    package var input = Direction(), output = Direction()
    /// The share of the interval for which rates are known, and that for which the volume is.
    package var coverage = 0.0, volumeCoverage = 0.0
}

package struct UsageRow: Equatable, Sendable {
    /// nil for a sum.
    var port: PortID?
    /// The port's own name at the last of its times.
    package var interfaceName: String?
    /// The figures of the entire interval, followed by those of the steps.
    var figures: [UsageFigures]
    /// For a sum: the largest number of ports that it had at one time.
    package var portCount: Int?
    package var details = UsageDetails()

    package var agent: IPAddress? { port?.agent }
    package var ifIndex: UInt32? { port?.ifIndex }
    package var total: UsageFigures { figures[0] }
    package var steps: [UsageFigures] { Array(figures.dropFirst()) }
}

package struct PortUsage: Sendable {
    package var rows: [UsageRow] = []
    /// Whether more ports match than were requested. At `UsageQuery.countMax`, whether they may.
    package var omitsRows: Bool = false
    /// Whether a single agent had too many ports.
    package var isTruncated = false
    package var gaps: [HistoryGap] = []
}

/// Which rows a result has.
struct UsageRanking: Sendable {
    let figure: UsageQuery.Ranking
    let count: Int
    /// For nominations, because an unknown figure is no upper bound.
    var putsUnknownFirst = false

    /// Whether a port's figure never exceeds that of the best part of its history.
    var isBoundedByParts: Bool { [.p95, .mean, .peak].contains(figure) }

    func value(of row: UsageRow) -> Double { larger(figure, row.total) }

    func rank(_ port: PortID, by total: UsageFigures) -> RankedPort {
        RankedPort(port: port, rank: larger(figure, total), mean: larger(.mean, total))
    }

    private func larger(_ figure: UsageQuery.Ranking, _ total: UsageFigures) -> Double {
        let unknown: Double = putsUnknownFirst ? .infinity : -.infinity
        return max(total.input[figure] ?? unknown, total.output[figure] ?? unknown)
    }

    func top(_ rows: [UsageRow]) -> [UsageRow] {
        let ranked = rows.enumerated().compactMap { index, row in row.port.map { (rank($0, by: row.total), index) } }
        return ranked.smallest(count, by: <).map { _, index in rows[index] }
    }
}

// MARK: Messages

extension UsageFigures.Direction: WireCodable {
    package func encode(into writer: inout WireWriter) {
        for figure in [bytes, mean, p95, peak, utilization, growth] { writer.write(figure) }
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(
            bytes: try reader.value(), mean: try reader.value(), p95: try reader.value(), peak: try reader.value(),
            utilization: try reader.value(), growth: try reader.value())
    }
}

extension UsageFigures: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(input)
        writer.write(output)
        writer.write(coverage)
        writer.write(volumeCoverage)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(input: try reader.value(), output: try reader.value(), coverage: try reader.finiteNumber())
        volumeCoverage = try reader.value()
        guard (0...1).contains(volumeCoverage) else { throw reader.fault(.badValue) }
    }
}

extension UsageRow: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(port)
        writer.write(figures)
        writer.write(details)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(port: try reader.value(), figures: try reader.value())
        details = try reader.value()
        guard !figures.isEmpty else { throw reader.fault(.badValue) }
    }
}

extension UsageRanking: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(figure.rawValue)
        writer.write(count)
        writer.write(putsUnknownFirst)
    }

    init(from reader: inout WireReader) throws(WireError) {
        guard let figure = UsageQuery.Ranking(rawValue: try reader.text()) else { throw reader.fault(.badValue) }
        self.init(
            figure: figure, count: try reader.integer(in: 0...UsageQuery.countMax), putsUnknownFirst: try reader.value()
        )
    }
}
