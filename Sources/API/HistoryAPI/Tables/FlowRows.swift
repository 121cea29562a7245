// The result of a flow query with one row per time and flow. Grafana needs the rows in order of time.

internal import AgentRecords
internal import APISupport
internal import Bytes
internal import FlowLanguage
internal import History
internal import QueryScope
internal import Timestamps

struct FlowRows {
    private struct Series {
        let flow: HistoryFlow
        var components: [PackedKey.Component?]
        var names: [String?]
        var title = "other"
        var isOther = true
    }

    private let keys: [String]
    private let keysAreText: [Bool]
    /// The positions of the keys whose values are hosts or switches.
    private let namedKeys: [Int]
    private let listsPorts: Bool
    /// Whether each flow has one row, with a statistic of its steps and the error of that.
    private let hasErrors: Bool
    private let times: [Int64]
    private var series: [Series] = []

    private static let figures = ["series", "other", "rate", "total"], portColumns = ["agent", "dataSource"]
    private static let errorColumns: [String] = ["error", "upperBound"]
    private static let hostKeys = ["ip", "ip6"].flatMap { [$0 + "source", $0 + "destination"] } + ["hostaddress"]

    /// - Parameter lookUp: returns the names of the addresses that have one.
    init(
        _ result: HistoryFlows, _ query: HistoryFlowsQuery, hasErrors: Bool,
        names lookUp: (Set<IPAddress>) async -> [IPAddress: String]
    ) async {
        let interval = query.interval
        listsPorts = query.mode == .ports
        self.hasErrors = hasErrors
        let fixed = ["time"] + Self.figures + (listsPorts ? Self.portColumns : [])
        let keys = KeyColumnNames.of(query.definition.keys, besides: fixed + (hasErrors ? Self.errorColumns : []))
        self.keys = keys
        keysAreText = (try? CompiledFlow(query.definition, environment: FlowEnvironment(seed: 0)))?.keysAreText ?? []
        namedKeys = keys.indices.filter { index in
            let stem = String(keys[index].prefix { $0 != "." && $0 != ":" })
            return keys[index] == "agent" || Self.hostKeys.contains(stem) || EndKey(name: stem)?.field.isAddress == true
        }
        times = Array(
            stride(from: interval.lowerBound, to: interval.upperBound, by: result.step.map(Int.init) ?? interval.count))
        let names = await lookUp(Set(result.flows.flatMap(\.components).compactMap(\.address)))
        series = result.flows.map { makeSeries($0, names) }
        if let other = result.other, !result.isTotalUnknown {
            series.append(Series(flow: other, components: keys.map { _ in nil }, names: keys.map { _ in nil }))
        }
    }

    private func makeSeries(_ flow: HistoryFlow, _ known: [IPAddress: String]) -> Series {
        let present = flow.components
        let components = keys.indices.map { present.dropFirst($0).first }
        let names = components.map { $0?.address.flatMap { known[$0] } }
        // The address stays in the title, because a host can have several.
        var parts = zip(present, names).map { value, name in name.map { "\($0) (\(value))" } ?? "\(value)" }
        if listsPorts, let place = flow.place { parts.append("\(place.agent)/\(place.source)") }
        let title = parts.isEmpty ? "total" : parts.joined(separator: ", ")
        return Series(flow: flow, components: components, names: names, title: title, isOther: false)
    }

    func table(as format: TableType) -> TableWriter {
        let described = keys + namedKeys.map { keys[$0] + "_name" } + (listsPorts ? Self.portColumns : [])
        let figures: [String] = Self.figures + (hasErrors ? Self.errorColumns : [])
        var table = TableWriter(format, columns: ["time"] + described + figures)
        for (step, time) in times.map({ Timestamp.text($0) }).enumerated() {
            for one in series where step < one.flow.points.count {
                let isRate = !one.flow.stepTotals.isEmpty
                table.cell(time)
                for (index, component) in one.components.enumerated() {
                    table.cell(key: component, isText: keysAreText.dropFirst(index).first ?? false)
                }
                for index in namedKeys { table.cell(name: one.names[index]) }
                if listsPorts {
                    table.cell(one.flow.place?.agent.description)
                    table.cell(one.flow.place?.source.description)
                }
                table.cell(name: one.title)
                table.cell(one.isOther)
                table.cell(isRate ? one.flow.points[step] : nil)
                table.cell(isRate ? one.flow.total(ofStep: step) : one.flow.points[step])
                if hasErrors { for number in [one.flow.error, one.flow.upperBound] { table.cell(number) } }
            }
        }
        return table
    }
}

extension HistoryFlow {
    /// Samples always count, but their absence is no zero where the rate is unknown.
    fileprivate func total(ofStep step: Int) -> Double? {
        points[step] == nil && stepTotals[step] == 0 ? nil : stepTotals[step]
    }
}

extension PackedKey.Component {
    fileprivate var address: IPAddress? { if case .address(let address) = self { address } else { nil } }
}
