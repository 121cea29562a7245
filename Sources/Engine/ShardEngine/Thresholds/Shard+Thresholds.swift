// Tests thresholds: on counters after each counter sample, on flows after each of their samples.

internal import AgentRecords
internal import FlowLanguage
internal import MetricCatalogue
internal import QueryScope
internal import SFlow

extension Shard {
    // MARK: Counters

    /// Tests the thresholds on the metrics of a structure after a data source's row was updated.
    func test(structure: StructureID, at source: Int, of agent: Agent, arrival: Int64) {
        // Nearly all samples leave nothing to trigger and nothing to rearm.
        if !agent.thresholdStates.mayBeTriggered(at: source), agent.custom.isEmpty,
            !agent.mayExceed(watch.levels[Int(structure.index)], at: source)
        {
            return
        }
        test(counters: watch.ofStructure[Int(structure.index)], at: source, of: agent, arrival)
    }

    /// Tests the thresholds on a custom metric after it was updated.
    func test(customMetric name: String, at source: Int, of agent: Agent, arrival: Int64) {
        test(counters: watch.ofCustomMetric[name] ?? [], at: source, of: agent, arrival)
    }

    private func test(counters values: [Int], at source: Int, of agent: Agent, _ arrival: Int64) {
        test(values) { place in
            let key = ThresholdStates.Key(value: place, source: source)
            let view = AgentView(agent, at: Instant(nanoseconds: arrival), of: self)
            var value: Double?, until: Int64 = 0
            if let (reading, last) = view.lasting(watch.values[place].counter, source: source), case .number(let number) = reading.value {
                (value, until) = (number, last.addingSaturated(1))
            }
            let triggered = agent.thresholdStates.follow(key, value, at: arrival, of: thresholds) { _ in until }
            for threshold in exceeded(place, by: value, but: triggered, at: source, of: agent, arrival) {
                trigger(key, threshold, of: agent, arrival, until: until, at: source) {
                    event($0, value ?? 0, at: source, of: agent, arrival)
                }
            }
        }
    }

    // MARK: Flows

    /// Tests the thresholds on a flow definition's metric after a sample was counted.
    /// - Parameters:
    ///   - flow: index of the definition.
    ///   - entry: index of the sample's flow in the table.
    ///   - hash: the hash of the flow's key.
    func test(flow: Int, _ state: FlowState, entry: Int, hash: UInt64, at source: Int, of agent: Agent, arrival: Int64) {
        test(watch.ofFlow[flow]) { place in
            let byFlow = watch.values[place].byFlow
            let key = ThresholdStates.Key(value: place, source: source, flow: byFlow ? hash : 0)
            let reading = byFlow ? state.reading(entry, at: arrival) : state.top(source: source, at: arrival)
            func belowFrom(_ level: Double) -> Int64 {
                guard let reading else { return arrival }
                return byFlow
                    ? state.belowFrom(reading, level: level, at: arrival)
                    : state.allBelowFrom(top: reading, source: source, level: level, at: arrival)
            }
            let triggered = agent.thresholdStates.follow(key, reading?.value, at: arrival, of: thresholds, belowFrom: belowFrom)
            guard let reading else { return }
            for threshold in exceeded(place, by: reading.value, but: triggered, at: source, of: agent, arrival) {
                let flowKey = { byFlow ? state.key(reading) : nil }
                trigger(key, threshold, of: agent, arrival, until: belowFrom(thresholds[threshold].level), at: source, flowKey: flowKey) {
                    event(
                        $0, reading.value, at: source, of: agent, arrival,
                        flowKey: state.keyText(reading), values: state.furtherValues(reading, at: arrival))
                }
            }
        }
    }

    /// Tests the thresholds on several values. The events of one sample are sorted by the names of the thresholds.
    private func test(_ values: [Int], _ body: (_ place: Int) -> Void) {
        let first = outbox.events.count
        for place in values { body(place) }
        if values.count > 1, outbox.events.count > first + 1 { outbox.sortEvents(from: first) }
    }

    /// Indices of the thresholds whose level a value exceeds, ascending, without those that are triggered or cannot apply.
    /// - Parameter watched: index in `ThresholdWatch.values`.
    private func exceeded(
        _ watched: Int, by value: Double?, but triggered: [ThresholdStates.State], at source: Int, of agent: Agent, _ arrival: Int64
    ) -> [Int] {
        guard let value, value > watch.values[watched].lowestLevel else { return [] }
        let candidates = watch.values[watched].candidates(AgentView(agent, at: Instant(nanoseconds: arrival), of: self), source: source)
        var exceeded: [Int] = [], next = 0
        for place in candidates where value > thresholds[place].level {
            while next < triggered.count, triggered[next].threshold < place { next += 1 }
            if next == triggered.count || triggered[next].threshold != place { exceeded.append(place) }
        }
        return exceeded
    }

    /// Called when a value has begun to exceed a threshold's level: creates an event if the filter matches.
    private func trigger(
        _ key: ThresholdStates.Key, _ place: Int, of agent: Agent, _ arrival: Int64, until: Int64,
        at source: Int, flowKey: () -> [UInt8]? = { nil }, _ makeEvent: (ActiveThreshold) -> ThresholdEvent
    ) {
        let threshold = thresholds[place]
        if !threshold.filter.conditions.isEmpty {
            let view = AgentView(agent, at: Instant(nanoseconds: arrival), of: self)
            guard threshold.filter.selects(view, source: source) else { return }
        }
        if agent.thresholdStates.trigger(key, place, at: arrival, until: until, of: thresholds, flowKey: flowKey()) {
            outbox.add(makeEvent(threshold))
        } else {
            outbox.noteRefusedEvent()
        }
    }

    private func event(
        _ threshold: ActiveThreshold, _ value: Double, at source: Int, of agent: Agent, _ arrival: Int64,
        flowKey: String? = nil, values: [Double] = []
    ) -> ThresholdEvent {
        ThresholdEvent(
            time: arrival, threshold: threshold.name, metric: threshold.metric, level: threshold.level, value: value,
            agent: agent.address, source: agent.sources[source], flowKey: flowKey, values: values)
    }
}

extension Agent {
    fileprivate func mayExceed(_ levels: [ThresholdWatch.ColumnLevel], at source: Int) -> Bool {
        levels.contains { column in
            guard let index = table(column.table), let row = tables[index].row(ofSource: source) else { return false }
            return column.number.map { tables[index].numbers[row, $0] > column.level } ?? true
        }
    }
}

extension AgentView {
    /// A metric's value, and the last instant at which it is still visible if nothing refreshes it.
    fileprivate func lasting(_ metric: MetricName, source: Int) -> (Reading, last: Int64)? {
        for column in metric.columns {
            let key = StructureTable.Key(structure: column.structure, instance: column.instance)
            guard let reading = reading(column, source: source), let place = agent.table(key),
                let row = agent.tables[place].row(ofSource: source)
            else { continue }
            let interval = agent.tables[place].rows[row].interval
            return (reading, reading.arrival.addingSaturated(expiry.lifetime(interval: interval)))
        }
        guard let entry = agent.custom[source]?.entries[metric.name], let value = entry.value,
            entry.isVisible(asOf: instant.nanoseconds, expiry: expiry)
        else { return nil }
        let last = entry.arrival.addingSaturated(expiry.lifetime(interval: entry.interval))
        return (Reading(value: value, arrival: entry.arrival), last)
    }
}
