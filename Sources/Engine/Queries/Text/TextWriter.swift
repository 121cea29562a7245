// Writes the text of agents from their tables.

internal import AgentRecords
internal import JSON
internal import MetricCatalogue
internal import QueryScope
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
}

/// `name{agent="10.0.0.1",datasource="4",host="leaf1",ifname="swp4"} 1503.2`
struct LineWriter: TextWriter {
    private let query: TextQuery
    private let families: [MetricFamily]
    private let bytes = LineBuffer()
    /// The values of one metric by data source; NaN for none.
    private var numbers: [Double] = []
    private let scratch = LineBuffer()
    private let cache: PortLabelCache?

    init(_ query: TextQuery, _ families: [MetricFamily], cache: PortLabelCache? = nil) {
        self.cache = cache
        self.query = query
        self.families = families
    }

    var byteCount: Int { bytes.count }
    mutating func reserve(_ byteCount: Int) { bytes.reserve(byteCount) }
    mutating func take() -> [UInt8] { bytes.take() }

    mutating func write(_ view: AgentView, _ text: AgentText, section: Int) {
        guard readNumbers(of: families[section], view) else { return }
        let start = families[section].name.utf8 + text.labels
        let selectsAll = query.agents == .all && query.filter.conditions.isEmpty
        let hasAliases = view.polledNames != nil
        let labels = portLabels(of: view, section: section)
        let bytes = bytes
        for (source, entry) in zip(view.agent.sortedSources, labels.entries) where !numbers[source].isNaN {
            guard selectsAll || query.agents.selects(view, source: source) && query.filter.selects(view, source: source)
            else { continue }
            if entry.isPort {
                bytes.append(start)
                if text.host.isEmpty {
                    bytes.append(entry.number.lowerBound..<entry.name.upperBound, of: labels.bytes)
                } else {
                    bytes.append(entry.number, of: labels.bytes)
                    bytes.append(text.host)
                    bytes.append(entry.name, of: labels.bytes)
                }
                if hasAliases, let alias = view.interfaceAlias(ofSource: source) {
                    bytes.append(label: "ifalias", alias)
                }
                bytes.endLine(numbers[source])
            } else {
                let name = view.agent.sources[source]
                writeLine(start, text, name, guestName: view.guestName(ofSource: source), numbers[source])
            }
        }
    }

    private func portLabels(of view: AgentView, section: Int) -> PortLabels {
        if let cached = cache?.labels(of: view.agent) { return cached }
        let labels = PortLabels(view, scratch: scratch)
        if section + 1 < families.count { cache?.insert(labels, of: view.agent) }
        return labels
    }

    /// Returns whether the agent has any value.
    private mutating func readNumbers(of family: MetricFamily, _ view: AgentView) -> Bool {
        guard family.metrics.contains(where: { view.mayHave($0.metric) }) else { return false }
        numbers = Array(repeating: .nan, count: view.agent.sources.count)
        for reference in family.metrics {
            guard let name = reference.source else {
                view.fillNumbers(of: reference.metric, into: &numbers)
                continue
            }
            guard let source = view.agent.source(named: name) else { continue }
            var all = numbers
            view.fillNumbers(of: reference.metric, into: &all)
            numbers[source] = all[source]
        }
        return numbers.contains { !$0.isNaN }
    }

    /// For a data source that is not a port.
    private func writeLine(
        _ start: [UInt8], _ text: AgentText, _ source: SourceName, guestName: @autoclosure () -> String?,
        _ number: Double
    ) {
        var labels: [(String, String)] = []
        if case .numbered(let source) = source, source.classNumber == 3, let name = guestName() {
            guard let guest = GuestLabels(name) else { return }
            labels = guest.labels
        }
        bytes.append(start)
        switch source {
        case .numbered(let source): bytes.append(source.description)
        case .named(let name): bytes.append(escaping: name)
        }
        bytes.append(text.host)
        for (name, value) in labels { bytes.append(label: name, value) }
        bytes.endLine(number)
    }
}

// Between these calls, the last label lacks its closing quotation mark.
extension LineBuffer {
    @inline(always)
    func append(interfaceName name: String?) {
        guard let name else { return }
        append(literal: "\",ifname=\"")
        append(escaping: name)
    }

    fileprivate func append(label: String, _ value: String) {
        append(literal: "\",")
        append(label)
        append(literal: "=\"")
        append(escaping: value)
    }

    fileprivate func endLine(_ number: Double) {
        append(literal: "\"} ")
        if number < 0x1p53, let integer = UInt64(exactly: number) {
            append(decimal: integer)
        } else {
            append(number.decimalText)
        }
        append(literal: "\n")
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
}
