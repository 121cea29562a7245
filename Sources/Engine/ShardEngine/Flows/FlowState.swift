// One flow definition at one agent.

internal import FlowLanguage
internal import Bytes

/// The flows of one definition at one agent, with their values.
final class FlowState {
    private(set) var flow: ActiveFlow
    /// Copies of the definition's flags: reading them through `flow` would change its reference count, which all
    /// threads share.
    let isRate: Bool, isRateAlone: Bool
    /// Flows and their rates. Samples read its first properties, queries the next ones as well.
    var table: FlowTable
    var values: FlowValues?
    /// The log; nil unless the definition's flows are logged or exported.
    var log: FlowLog?

    /// - Parameter directory: the agent's.
    init(_ flow: ActiveFlow, in directory: FlowDirectory) {
        self.flow = flow
        (isRate, isRateAlone) = (flow.isRate, flow.isRateAlone)
        table = FlowTable(shape: flow.shape, in: directory)
        let functions = [flow.compiled.valueFunction] + flow.compiled.valuesFunctions
        values = flow.isRateAlone ? nil : FlowValues(functions: functions, seconds: flow.compiled.definition.t)
        log = flow.makesRecords ? FlowLog(flow) : nil
    }

    deinit { table.directory.removeColumn(table.column) }

    /// Continues with a definition that has the same keys and values but other groups, maps or names.
    func rebind(to flow: ActiveFlow) { self.flow = flow }

    /// Adds a sample that matches the definition.
    /// - Parameter source: the sample's data source, or the agent as a whole where the definition combines them.
    /// - Returns: the index of the sample's flow in the table.
    func add(_ match: FlowMatch, source: Int, isIngress: Bool, at moment: inout FlowTable.Moment) -> Int {
        // If the value is no rate, the table ranks flows by frames, and so keeps those seen most.
        let scale = Double(match.scale)
        let value = isRate ? match.value.number * scale : scale
        let (place, isNew) = match.withKey { bytes in
            table.add(match.head, bytes, source: source, value: value, isIngress: isIngress, at: &moment)
        }
        values?.add(match, to: place, isNew: isNew, at: moment.arrival)
        return place
    }

    func removeExpired(asOf instant: Int64) { table.removeExpired(asOf: instant) }

    // MARK: Reading

    /// Whether any flow is visible.
    func isVisible(asOf instant: Int64) -> Bool { newestArrival(asOf: instant) != nil }

    /// Arrival of the last sample of any visible flow; nil when there is none.
    func newestArrival(asOf instant: Int64) -> Int64? {
        table.newest > 0 && instant - table.newest <= flow.shape.lifetime ? table.newest : nil
    }

    /// The value of one flow as answers show it.
    struct Reading {
        let place: Int
        let value: Double
        /// Share of the value that comes from ingress samples, 0 to 1.
        let ingressShare: Double
        let arrival: Int64
    }

    /// The largest visible flows of a data source, as many as answers show, in descending order.
    func shown(source: Int, at instant: Int64) -> [Reading] {
        guard isRate else {
            let all = table.visible(of: source, at: instant).map { reading($0, at: instant) }
            let sorted = all.sorted { a, b in
                a.value != b.value ? a.value > b.value : table.isKey(of: a.place, before: b.place)
            }
            return Array(sorted.prefix(flow.shape.shownCount))
        }
        return table.shown(of: source, at: instant).map { reading($0, at: instant) }
    }

    func top(source: Int, at instant: Int64) -> Reading? {
        guard !isRate else { return table.top(of: source, at: instant).map { reading($0, at: instant) } }
        var top: Reading?
        for place in table.visible(of: source, at: instant) {
            let next = reading(place, at: instant)
            guard let largest = top else {
                top = next
                continue
            }
            let isLarger =
                next.value != largest.value
                ? next.value > largest.value : table.isKey(of: place, before: largest.place)
            if isLarger { top = next }
        }
        return top
    }

    /// Indices of the data sources that have flows.
    var sources: [Int] { table.sources }

    func key(_ reading: Reading) -> [UInt8] { table.key(of: reading.place) }

    func keyText(_ reading: Reading) -> String { flow.keyText(table.key(of: reading.place)) }

    /// The further values of a flow, in the definition's order.
    func furtherValues(_ reading: Reading, at instant: Int64) -> [Double] {
        let instant = told(reading.place, at: instant)
        return values.map { values in
            (1..<values.functions.count).map { values.value($0, of: reading.place, at: instant) }
        } ?? []
    }

    /// The time at which a flow's values are evaluated: see `FlowTable.told`.
    func told(_ place: Int, at instant: Int64) -> Int64 { table.told(of: table.source(of: place), at: instant) }

    func reading(_ place: Int, at instant: Int64) -> Reading {
        let value =
            isRate ? table.rate(place, at: instant) : values?.value(0, of: place, at: told(place, at: instant)) ?? 0
        return Reading(
            place: place, value: value, ingressShare: table.ingressShare(place),
            arrival: table.chunks[entry: place].arrival)
    }
}
