// The rows of a usage query with their names and warnings, as JSON and as CSV.

internal import APISupport
internal import Billing
internal import Bytes
internal import Facts
internal import History
internal import JSON
internal import Labels
internal import Monitors
internal import ResponseCodes
internal import Timestamps
internal import TrafficQueries

struct UsageReport {
    struct Row {
        let usage: UsageRow
        /// The value of the label, or the name of the switch.
        let name: String?
        let portName: String?
        var warnings: [ResponseWarning]
    }

    let query: UsageQuery
    let result: PortUsage
    let caveats: [Caveat]
    private(set) var rows: [Row]
    private(set) var omitsRows: Bool
    private let label: String?

    /// The polls of the last seconds are always missing.
    static let completeCoverage = 0.98
    private static let figures: [UsageQuery.Ranking] = [.bytes, .mean, .p95, .peak, .utilization, .growth]

    /// - Parameter count: the number of groups.
    init(
        _ result: PortUsage, _ selection: UsageSelection, count: Int, assignedNames: AssignedNameTable,
        currentName: (IPAddress) -> String?
    ) {
        self.result = result
        omitsRows = result.omitsRows
        query = selection.query
        label = selection.label
        let agents = Set(result.rows.compactMap { $0.details.lastPort?.agent ?? $0.agent })
        let switchNames = Dictionary(
            uniqueKeysWithValues: agents.map { ($0, selection.past.network?.name(of: $0) ?? currentName($0)) }
        ).compactMapValues(\.self)
        let pastNames: [IPAddress: AssignedNames] = agents.reduce(into: [:]) { names, agent in
            names[agent] = selection.past.network?.assignedNames(of: agent) ?? assignedNames[agent]
        }
        let caveats = Self.caveats(of: result, in: selection.query.interval)
        self.caveats = caveats
        let hasSums = selection.query.isSum || selection.label != nil
        let sumWarnings: [ResponseWarning] = hasSums ? caveats.map(\.warning) : []
        let common = sumWarnings + [selection.past.warning].compactMap(\.self)
        rows = result.rows.enumerated().map { index, row in
            let name =
                selection.label == nil
                ? (row.details.lastPort?.agent ?? row.agent).map { switchNames[$0] ?? $0.description }
                : selection.values[index]
            // A port of a breakdown counts only for some of the time.
            let coverage = selection.query.listsPeriods ? [] : row.total.coverageWarnings
            let found = row.details.warnings.all
            let portName = Self.portName(of: row, past: pastNames, current: assignedNames)
            return Row(usage: row, name: name, portName: portName, warnings: found + coverage + common)
        }
        if label != nil { rankGroups(count: count) }
    }

    /// The name at the end of the interval. A port that had none then has its current one.
    private static func portName(of row: UsageRow, past: [IPAddress: AssignedNames], current: AssignedNameTable)
        -> String?
    {
        let ownName: String? = row.interfaceName
        guard let agent = row.agent, let ifIndex = row.ifIndex else { return ownName }
        let assigned: String? = past[row.details.lastPort?.agent ?? agent]?.name(ofPort: ifIndex, ownNames: [ownName])
        return assigned ?? ownName ?? current[agent]?.name(ofPort: ifIndex, ownNames: [])
    }

    /// Coverage describes only the ports that were found, so it does not show those of a missing shard.
    private static func caveats(of result: PortUsage, in interval: Range<Int64>) -> [Caveat] {
        let partialShare = result.gaps.partialSeconds * 1e9 / Double(interval.count)
        return partialShare > 1 - UsageFigures.billableCoverage ? [.missingShards] : []
    }

    private mutating func rankGroups(count: Int) {
        // The ports of such a group did not exist in the interval, or are not among the selected ones.
        rows.removeAll { [query] in
            query.facts != nil && $0.usage.total.volumeCoverage == 0 && $0.usage.details.warnings.isEmpty
        }
        let spellings = Dictionary(grouping: rows.indices) { rows[$0].name?.lowercased() }
        for index in spellings.values.filter({ $0.count > 1 }).joined() {
            rows[index].warnings.append(
                ResponseWarning(.similarLabelValue, "another value of the label differs only in case"))
        }
        let ranking = query.ranking
        func rank(_ row: Row) -> Double {
            max(row.usage.total.input[ranking] ?? -.infinity, row.usage.total.output[ranking] ?? -.infinity)
        }
        omitsRows = rows.count > count
        rows = Array(rows.ordered { (rank($1), $0.name ?? "") < (rank($0), $1.name ?? "") }.prefix(count))
    }

    private var steps: [Range<Int64>] {
        let interval = query.interval
        guard let step = query.step, step < interval.count else { return [interval] }
        return stride(from: interval.lowerBound, to: interval.upperBound, by: Int(step)).map {
            $0..<min($0 + step, interval.upperBound)
        }
    }

    // MARK: Tables

    /// Scripts may count columns, so new ones go to the end.
    static func columns(label: String? = nil, listsPeriods: Bool = false) -> [String] {
        let figures = ["in", "out"].flatMap { direction in Self.figures.map { "\(direction).\($0.rawValue)" } }
        var columns = ["from", "to"] + (label.map { [$0, "ports"] } ?? ["agent", "dataSource", "ifname"])
        columns += figures + ["coverage", "volumeCoverage", "warnings"]
        if label == nil { columns.append("switch") }
        return listsPeriods ? columns + ["periods"] : columns
    }

    func fileName(selector: [(name: String, value: String)], type: TableType) -> UsageFileName {
        UsageFileName(
            rows: label ?? (query.isSum ? "sum" : "ports"), selector: selector, interval: query.interval, type: type)
    }

    func table(as format: TableType, isByTime: Bool) -> TableWriter {
        var columns = Self.columns(label: label, listsPeriods: query.listsPeriods)
        if isByTime { columns[0] = "time" }
        var table = TableWriter(format, columns: columns)
        let times = steps.map(Self.bounds)
        let notes = rows.map(notes)
        let figures = rows.map { query.step == nil ? [$0.usage.total] : Array($0.usage.steps) }
        TableWriter.forEachRow(series: rows.count, steps: times.count, isByTime: isByTime) { index, step in
            guard let figures = figures[index].dropFirst(step).first else { return }
            for text in times[step] { table.cell(text) }
            writeSubject(of: rows[index], to: &table)
            for figure in Self.figures { table.cell(figures.input[figure]) }
            for figure in Self.figures { table.cell(figures.output[figure]) }
            table.cell(figures.coverage)
            table.cell(figures.volumeCoverage)
            for text in notes[index] { table.cell(text) }
        }
        return table
    }

    private func writeSubject(of row: Row, to table: inout TableWriter) {
        if label == nil {
            table.cell(row.usage.agent?.description)
            table.cell(row.usage.ifIndex?.description)
            table.cell(name: row.portName)
        } else {
            table.cell(name: row.name)
            table.cell(row.usage.portCount.map(Double.init))
        }
    }

    private func notes(about row: Row) -> [String?] {
        let periods = row.usage.details.periods.ranges.map { Self.bounds(of: $0).joined(separator: "/") }
        var notes: [String?] = [row.warnings.map(\.text).joined(separator: "; ")]
        if label == nil { notes.append(row.name) }
        if query.listsPeriods { notes.append(periods.joined(separator: " ")) }
        return notes
    }

    private static func bounds(of interval: Range<Int64>) -> [String] {
        [Timestamp.text(interval.lowerBound), Timestamp.text(interval.upperBound)]
    }

    // MARK: JSON

    func write(to json: inout JSONWriter) {
        json.members(interval: query.interval)
        json.member("rows", objects: rows) { write($1, to: &$0) }
        json.member("truncated", result.isTruncated)
        json.member(gaps: result.gaps)
    }

    private func write(_ row: Row, to json: inout JSONWriter) {
        let usage = row.usage
        if let label { json.member("labels") { $0.object { $0.member(label, row.name ?? "") } } }
        if let agent = usage.agent { json.member("agent", agent.description) }
        if label == nil, let name = row.name { json.member("switch", name) }
        if let ifIndex = usage.ifIndex { json.member("dataSource", "\(ifIndex)") }
        if let name = row.portName { json.member("ifname", name) }
        if let count = usage.portCount { json.member("ports", count) }
        write(usage.total, to: &json)
        json.member("warnings") { $0.value(row.warnings.textsJSON) }
        if let codes = row.warnings.codesJSON { json.member("warningCodes") { $0.value(codes) } }
        if query.listsPeriods {
            json.member("periods", objects: usage.details.periods.ranges) { $0.members(interval: $1) }
        }
        guard let step = query.step else { return }
        if let time = usage.forecast(in: query.interval, step: step) { json.member("reaches80", time / 1_000_000) }
        json.member("steps", objects: zip(steps, usage.steps)) { json, step in
            json.members(interval: step.0)
            write(step.1, to: &json)
        }
    }

    private func write(_ figures: UsageFigures, to json: inout JSONWriter) {
        for (name, direction) in [("in", figures.input), ("out", figures.output)] {
            json.member(name) { json in
                json.object { json in
                    for figure in Self.figures { json.member(figure.rawValue, orNull: direction[figure]) }
                }
            }
        }
        json.member("coverage", figures.coverage)
        json.member("volumeCoverage", figures.volumeCoverage)
    }
}
