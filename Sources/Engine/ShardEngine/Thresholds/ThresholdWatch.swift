// An index from metrics to the thresholds that watch them, computed once per set of definitions: a sample finds its thresholds
// by a subscript, sees immediately when there are none, and reads a value once for all thresholds on it.

internal import MetricCatalogue
internal import QueryScope

/// A value with the thresholds that watch it.
struct WatchedValue {
    let metric: String
    /// The metric's canonical name.
    let counter: MetricName
    let byFlow: Bool
    /// Indices of the thresholds, ascending.
    private(set) var thresholds: [Int] = []
    /// The lowest of their levels.
    private(set) var lowestLevel = Double.infinity
    /// nil if few of them have a filter.
    fileprivate var filters: FilterIndex?

    fileprivate init(_ threshold: ActiveThreshold) {
        metric = threshold.metric
        counter = threshold.counter
        byFlow = threshold.byFlow
    }

    fileprivate mutating func append(_ threshold: ActiveThreshold, at place: Int) {
        thresholds.append(place)
        lowestLevel = min(lowestLevel, threshold.level)
    }

    /// Indices of the thresholds that can apply to a data source, ascending.
    func candidates(_ view: @autoclosure () -> AgentView, source: Int) -> [Int] {
        filters?.candidates(view(), source: source) ?? thresholds
    }
}

struct ThresholdWatch {
    /// A column that can supply a watched value, and the lowest level of that value.
    struct ColumnLevel {
        let table: StructureTable.Key
        /// See `MetricName.numbers`.
        let number: Int?
        let level: Double
    }

    private(set) var values: [WatchedValue] = []
    /// For each threshold, the index of its value in `values`.
    private(set) var valueOfThreshold: [Int] = []
    /// Indices of values, by the index of the flow definition whose metric they are.
    private(set) var ofFlow: [[Int]] = []
    /// Indices of values, by the index of the structure that has their metric.
    private(set) var ofStructure: [[Int]] = []
    /// All columns of those values, also the ones in other structures.
    private(set) var levels: [[ColumnLevel]] = []
    /// Indices of values, by the name of the custom metric that they are.
    private(set) var ofCustomMetric: [String: [Int]] = [:]

    var watchesFlows = false
    var watchesCounters: Bool { !ofCustomMetric.isEmpty }

    private struct ValueKey: Hashable {
        let metric: String
        let byFlow: Bool
        /// Coordinators test these, not shards.
        let isFabricWide: Bool
    }

    init() {}

    /// - Parameter flows: a metric with the name of a flow definition is that definition's.
    init(_ thresholds: [ActiveThreshold], flows: FlowList, structureCount: Int) {
        ofFlow = Array(repeating: [], count: flows.all.count)
        ofStructure = Array(repeating: [], count: structureCount)
        var places: [ValueKey: Int] = [:]
        for (place, threshold) in thresholds.enumerated() {
            let flow = flows.places[threshold.metric]
            let selectsOnlyByLabels = threshold.filter.conditions.allSatisfy { $0.label != nil }
            let isFabricWide = selectsOnlyByLabels && flow.map { flows.all[$0].isFabricWide } ?? false
            let key = ValueKey(metric: threshold.metric, byFlow: threshold.byFlow, isFabricWide: isFabricWide), known = places[key]
            let value = known ?? values.count
            if known == nil {
                places[key] = value
                values.append(WatchedValue(threshold))
                if !isFabricWide { watch(value, flow: flow) }
            }
            values[value].append(threshold, at: place)
            valueOfThreshold.append(value)
        }
        for index in values.indices { values[index].filters = FilterIndex(values[index].thresholds, of: thresholds) }
        levels = ofStructure.map { indices in
            indices.map { values[$0] }.flatMap { value in
                zip(value.counter.columns, value.counter.numbers).map { ColumnLevel(table: $0.table, number: $1, level: value.lowestLevel) }
            }
        }
    }

    private mutating func watch(_ value: Int, flow: Int?) {
        if let flow {
            ofFlow[flow].append(value)
            watchesFlows = true
            return
        }
        let counter = values[value].counter
        for structure in Set(counter.columns.map { Int($0.structure.index) }) { ofStructure[structure].append(value) }
        ofCustomMetric[counter.name, default: []].append(value)
    }
}
