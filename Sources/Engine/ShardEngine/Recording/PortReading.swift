// The port metrics that the history stores, read from the live table after each poll.

internal import Bytes
internal import SFlow

package struct PortReading: Sendable, BitwiseCopyable {
    package static let metrics = [
        "ifinoctets", "ifoutoctets", "ifinpkts", "ifoutpkts", "ifinutilization", "ifoututilization", "ifinerrors",
        "ifouterrors",
        "ifindiscards", "ifoutdiscards", "ifoperstatus", "ifadminstatus",
    ]

    package let ifIndex: UInt32
    /// Time since the previous poll; 0 for the first. Unit: nanoseconds.
    package let interval: Int64
    /// In the order of ``metrics``; NaN if absent. A status is 1 for up and 0 for down.
    package let values: SIMD16<Float>
    /// Whether the octet counters gave a rate for this interval. If not, the rates are those of an earlier one.
    var isMeasured = true

    /// Without the rates that are from an earlier interval.
    package var measuredValues: SIMD16<Float> {
        guard !isMeasured else { return values }
        var statuses = values
        for metric in 0..<PortReading.rateCount { statuses[metric] = .nan }
        return statuses
    }

    private static let rateCount = 10

    /// Per second; 0 if absent.
    var input: StreamReport.Traffic { StreamReport.Traffic(rate(2), rate(0)) }
    var output: StreamReport.Traffic { StreamReport.Traffic(rate(3), rate(1)) }

    private func rate(_ metric: Int) -> Double { values[metric].isFinite ? Double(values[metric]) : 0 }
}

/// The positions of these metrics in a row of the if_counters table.
struct PortColumns {
    private let table: StructureTable.Key
    private let numbers: [Int]

    init() {
        let columns = PortReading.metrics.map { Catalogue.standard.columns(named: $0)[0] }
        table = columns[0].table
        numbers = columns.map { column in
            switch Catalogue.standard.storage(of: column) {
            case .number(let index), .code(let index, _): index
            case .mac, .text: fatalError("BUG: a port metric is not a number")
            }
        }
    }

    /// nil unless the data source is an interface whose row was updated at this time.
    func reading(of source: Int, of agent: Agent, at arrival: Int64) -> PortReading? {
        guard case .numbered(let name) = agent.sources[source], name.isInterface, let index = agent.table(table),
            let row = agent.tables[index].row(ofSource: source), agent.tables[index].rows[row].arrival == arrival
        else { return nil }
        var values = SIMD16<Float>(repeating: .nan)
        let first = row * agent.tables[index].numberCount
        for metric in numbers.indices { values[metric] = Float(agent.tables[index].numbers[first + numbers[metric]]) }
        func isOutdated(_ metric: Int) -> Bool {
            agent.tables[index].unmeasuredNumbers >> numbers[metric] & 1 == 1 && !values[metric].isNaN
        }
        return PortReading(
            ifIndex: name.index, interval: agent.tables[index].rows[row].interval, values: values,
            isMeasured: !isOutdated(0) && !isOutdated(1))
    }
}
