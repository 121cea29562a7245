// Reads the port metrics that the history stores from the live table, after each poll.

internal import AgentRecords
internal import MetricCatalogue
internal import SFlow

/// The positions of these metrics in a row of the if_counters table.
struct PortColumns {
    private let table: StructureTable.Key
    private let numbers: [Int]
    /// By metric: the bit of the counter that it depends on most.
    private let counters: [UInt64]
    private let octetSteps: [CompiledStructure.NumberStep]

    private static let summedPortsMax: Int = 1_024
    private static let countersOfFormulas = [
        "ifinpkts": "ifinucastpkts", "ifoutpkts": "ifoutucastpkts", "ifinutilization": "ifinoctets",
        "ifoututilization": "ifoutoctets",
    ]

    init() {
        func number(of name: String) -> Int {
            switch Catalogue.standard.storage(of: Catalogue.standard.columns(named: name)[0]) {
            case .number(let index), .code(let index, _): index
            case .mac, .text: fatalError("BUG: a port metric is not a number")
            }
        }
        table = Catalogue.standard.columns(named: PortReading.metrics[0])[0].table
        numbers = PortReading.metrics.map(number)
        counters = PortReading.metrics.map { 1 << number(of: PortColumns.countersOfFormulas[$0] ?? $0) }
        let steps = Catalogue.standard.structures[Int(table.structure.index)].numberSteps
        octetSteps = numbers.prefix(2).flatMap { number in steps.filter { $0.number == number } }
    }

    /// nil unless the data source is an interface whose row was updated at this time.
    func reading(of source: Int, of agent: Agent, at arrival: Int64) -> PortReading? {
        guard case .numbered(let name) = agent.sources[source], name.isInterface, let index = agent.table(table) else {
            return nil
        }
        return reading(of: source, ifIndex: name.index, in: &agent.tables[index], at: arrival)
    }

    /// The sums over all ports; nil for so many that adding them at each poll would take too long.
    func octetRates(of agent: Agent) -> (input: Double, output: Double)? {
        guard let index = agent.table(table), agent.tables[index].rows.count <= PortColumns.summedPortsMax else {
            return nil
        }
        func sum(_ metric: Int) -> Double {
            agent.tables[index].rows.indices.reduce(0) {
                $0 + Double.maximum(0, agent.tables[index].numbers[$1, numbers[metric]])
            }
        }
        return (sum(0), sum(1))
    }

    private func reading(of source: Int, ifIndex: UInt32, in table: inout StructureTable, at arrival: Int64)
        -> PortReading?
    {
        guard let row = table.row(ofSource: source), table.rows[row].arrival == arrival else { return nil }
        var values = SIMD16<Float>(repeating: .nan)
        for metric in numbers.indices { values[metric] = Float(table.numbers[row, numbers[metric]]) }
        let outdated = table.unmeasuredNumbers
        var unmeasured: UInt16 = 0
        for metric in counters.indices where outdated & counters[metric] != 0 { unmeasured |= 1 << metric }
        var reading = PortReading(
            ifIndex: ifIndex, interval: table.rows[row].interval, values: values,
            unmeasured: unmeasured)
        let measured = reading.measuredValues
        if reading.interval > 0, measured[0].isFinite, measured[1].isFinite {
            reading.octets = SIMD2(
                table.counter(octetSteps[0], in: row), table.counter(octetSteps[1], in: row)
            )
        }
        reading.followsGap = !exchange(&table.rows[row].hasMeasuredOctets, with: reading.octets != nil)
        return reading
    }
}
