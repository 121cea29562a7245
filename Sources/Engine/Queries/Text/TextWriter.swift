// Writes the text of agents: the same bytes from an agent's tables and from rows, which older workers send instead.

internal import JSON
internal import SFlow
internal import ShardEngine

/// The parts of a text that are the same for all values of an agent.
struct AgentText: Sendable {
    let address: String
    /// `agent="…",datasource="`
    let labels: [UInt8]
    /// `",host="…`, or nothing where the agent's name is not known.
    let host: [UInt8]

    init(address: String, hostName: String?) {
        self.address = address
        labels = Array("{agent=\"\(address)\",datasource=\"".utf8)
        host = hostName.map { Array("\",host=\"\(PrometheusText.escaped($0))".utf8) } ?? []
    }
}

protocol TextWriter {
    var byteCount: Int { get }
    mutating func reserve(_ byteCount: Int)
    mutating func take() -> [UInt8]
    /// Writes everything that a section says of an agent.
    mutating func write(_ view: AgentView, _ text: AgentText, section: Int)
    /// Writes what a section says of a row, where the row has the section's metrics.
    mutating func write(_ row: Row, _ text: AgentText, section: Int)
}

/// `name{agent="10.0.0.1",datasource="4",host="leaf1",ifname="swp4"} 1503.2`
struct LineWriter: TextWriter {
    private let query: TextQuery
    private let families: [MetricFamily]
    private var bytes: [UInt8] = []
    /// The values of one metric by data source; NaN for none. Kept to save its allocation.
    private var numbers: [Double] = []
    private var interfaceNames: [String?] = []

    init(_ query: TextQuery, _ families: [MetricFamily]) {
        self.query = query
        self.families = families
    }

    var byteCount: Int { bytes.count }
    mutating func reserve(_ byteCount: Int) { bytes.reserveCapacity(byteCount) }

    mutating func take() -> [UInt8] {
        defer { bytes = [] }
        return bytes
    }

    mutating func write(_ view: AgentView, _ text: AgentText, section: Int) {
        guard readNumbers(of: families[section], view) else { return }
        let sources = view.agent.sources
        let start = families[section].name.utf8 + text.labels
        let selectsAll = query.agents == .all && query.filter.conditions.isEmpty
        let hasAliases = view.polledNames != nil
        view.readInterfaceNames(into: &interfaceNames)
        for source in view.agent.sortedSources where !numbers[source].isNaN {
            guard selectsAll || query.agents.selects(view, source: source) && query.filter.selects(view, source: source)
            else { continue }
            let name = sources[source]
            var labels = RowLabels()
            if case .numbered(let number) = name {
                if number.classNumber == 0, !interfaceNames.isEmpty { labels.interfaceName = interfaceNames[source] }
                if number.classNumber == 3 { labels.guestName = view.guestName(ofSource: source) }
            }
            writeLine(
                start, text, name, labels, alias: hasAliases ? view.interfaceAlias(ofSource: source) : nil,
                numbers[source])
        }
    }

    /// Returns whether the agent has any value.
    private mutating func readNumbers(of family: MetricFamily, _ view: AgentView) -> Bool {
        var hasAny = false
        for reference in family.metrics {
            let wanted = reference.source.map { view.agent.source(named: $0) ?? -1 }
            view.forEachReading(of: reference.metric) { source, reading in
                guard case .number(let number) = reading.value, number.isFinite, wanted == nil || wanted == source
                else { return }
                if !hasAny {
                    numbers.removeAll(keepingCapacity: true)
                    numbers += repeatElement(.nan, count: view.agent.sources.count)
                    hasAny = true
                }
                if numbers[source].isNaN { numbers[source] = number }
            }
        }
        return hasAny
    }

    mutating func write(_ row: Row, _ text: AgentText, section: Int) {
        for case let cell? in row.cells {
            guard case .number(let number) = cell.reading.value, number.isFinite else { continue }
            return writeLine(
                families[section].name.utf8 + text.labels, text, row.place.source, row.labels ?? RowLabels(), number)
        }
    }

    /// - Parameter start: the line up to the name of the data source.
    private mutating func writeLine(
        _ start: [UInt8], _ text: AgentText, _ source: SourceName, _ labels: RowLabels, alias: String? = nil,
        _ number: Double
    ) {
        var more: [(String, String)] = alias.map { [("ifalias", $0)] } ?? []
        if case .numbered(let source) = source, source.classNumber == 3, let name = labels.guestName {
            guard let guest = GuestLabels(name) else { return }
            more = guest.labels
        }
        bytes += start
        switch source {
        case .numbered(let source) where source.classNumber == 0: bytes.append(decimal: source.index)
        case .numbered(let source): bytes += source.description.utf8
        case .named(let name): bytes += PrometheusText.escaped(name).utf8
        }
        if !text.host.isEmpty { bytes += text.host }
        if case .numbered(let source) = source, source.classNumber == 0, let name = labels.interfaceName {
            bytes += "\",ifname=\"".utf8
            bytes += PrometheusText.escaped(name).utf8
        }
        for (name, value) in more { bytes += "\",\(name)=\"\(PrometheusText.escaped(value))".utf8 }
        for byte in "\"} ".utf8 { bytes.append(byte) }
        if let whole = UInt32(exactly: number) {
            bytes.append(decimal: whole)
        } else {
            bytes += number.decimalText.utf8
        }
        bytes.append(UInt8(ascii: "\n"))
    }
}

extension [UInt8] {
    /// Most numbers of a scrape have one or two digits, for which a string would cost more than the rest of the line.
    fileprivate mutating func append(decimal number: UInt32) {
        if number >= 10 { append(decimal: number / 10) }
        append(UInt8(ascii: "0") + UInt8(number % 10))
    }
}

/// `{"agent":"10.0.0.1","dataSource":"4","metricName":"ifinoctets","metricValue":1503.2,"lastUpdate":1200}`
struct ObjectWriter: TextWriter {
    private let query: TextQuery
    private let metrics: [MetricReference]?
    private let instant: Instant
    private var json: JSONWriter

    init(_ query: TextQuery, _ metrics: [MetricReference]?, indent: Int, at instant: Instant) {
        self.query = query
        self.metrics = metrics
        self.instant = instant
        json = JSONWriter(continuingArrayWithIndent: indent)
    }

    var byteCount: Int { json.byteCount }
    mutating func reserve(_ byteCount: Int) { json.reserve(byteCount) }
    mutating func take() -> [UInt8] { json.take() }

    mutating func write(_ view: AgentView, _ text: AgentText, section: Int) {
        for source in view.agent.sortedSources {
            guard query.agents.selects(view, source: source), query.filter.selects(view, source: source) else {
                continue
            }
            let name = view.agent.sources[source]
            let sourceText = name.description
            guard let metrics else {
                view.forEachMetric(source: source) { metric, reading in
                    let topKeys = view.topKeys(ofFlow: metric, source: source)
                    json.element { $0.value(text.address, sourceText, metric, reading, topKeys, at: instant) }
                }
                continue
            }
            for reference in metrics where reference.source == nil || reference.source == name {
                guard let reading = view.reading(of: reference.metric, source: source) else { continue }
                let topKeys = view.topKeys(ofFlow: reference.metric.name, source: source)
                json.element {
                    $0.value(text.address, sourceText, reference.metric.name, reading, topKeys, at: instant)
                }
            }
        }
    }

    mutating func write(_ row: Row, _ text: AgentText, section: Int) {
        for case let cell? in row.cells {
            json.element {
                $0.value(text.address, cell.source.description, cell.name, cell.reading, cell.topKeys, at: instant)
            }
        }
    }
}
