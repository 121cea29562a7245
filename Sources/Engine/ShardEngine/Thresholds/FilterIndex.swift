// Finds the thresholds whose filters can select a data source. With a threshold for each customer's port, a sample
// above their levels would otherwise evaluate all of their filters.

internal import Labels
internal import MetricCatalogue
internal import QueryScope

struct FilterIndex {
    /// The filters that require one of some values of the same metric or label.
    private struct Group {
        /// That of any of them. Only its metric is read.
        let condition: RowFilter.Condition
        var byValue: [MetricValue: [Int]] = [:]
    }

    /// A condition without wildcards, and all values that it matches.
    private typealias Requirement = (condition: RowFilter.Condition, values: Set<MetricValue>)

    private var groups: [Group] = []
    private var unindexed: [Int] = []

    /// Fewer filters are evaluated faster than they are looked up.
    private static let filtersMin = 3

    /// nil if an index would not help.
    /// - Parameter places: the indices of some of the thresholds, ascending.
    init?(_ places: [Int], of thresholds: [ActiveThreshold]) {
        let requirements: [[Requirement]] = places.map { place in
            thresholds[place].filter.conditions.compactMap { condition in condition.exactMatches.map { (condition, $0) }
            }
        }
        guard requirements.count(where: { !$0.isEmpty }) >= Self.filtersMin else { return nil }
        var uses: [String: [MetricValue: Int]] = [:]
        for (condition, values) in requirements.joined() {
            for value in values { uses[condition.metric.name, default: [:]][value, default: 0] += 1 }
        }
        func sharing(_ requirement: Requirement) -> Int {
            requirement.values.reduce(0) { max($0, uses[requirement.condition.metric.name]?[$1] ?? 0) }
        }
        var byMetric: [String: Group] = [:]
        for (place, own) in zip(places, requirements) {
            // Many switches have a port `swp1`, and one switch may have many thresholds.
            guard let (condition, values) = own.min(by: { sharing($0) < sharing($1) }) else {
                unindexed.append(place)
                continue
            }
            for value in values {
                byMetric[condition.metric.name, default: Group(condition: condition)].byValue[value, default: []]
                    .append(place)
            }
        }
        groups = Array(byMetric.values)
    }

    /// The indices of the thresholds, ascending. The filters of all others reject the data source.
    func candidates(_ view: AgentView, source: Int) -> [Int] {
        var found: [Int] = []
        for group in groups {
            let (value, ownName) = group.condition.values(view, source: source)
            if let value, let places = group.byValue[value] { found += places }
            if let ownName, let places = group.byValue[ownName] { found += places }
        }
        return found.isEmpty ? unindexed : (unindexed + Set(found)).sorted()
    }
}

extension RowFilter.Condition {
    /// All values that it matches; nil if it has a wildcard, or matches a missing label.
    fileprivate var exactMatches: Set<MetricValue>? {
        var values: Set<MetricValue> = []
        for pattern in patterns {
            let texts = Wildcards([pattern.text])
            guard texts.patternCount == 0, !pattern.text.isEmpty else { return nil }
            // A set of strings would merge the encodings of é, which metrics distinguish. So each pattern has its own.
            values.formUnion(texts.literalMatches.map(MetricValue.text))
            if let number = Double(pattern.text), !number.isNaN { values.insert(.number(number)) }
        }
        return values
    }
}
