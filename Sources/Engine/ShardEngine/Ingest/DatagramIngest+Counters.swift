// The counter samples of a datagram, and metrics and flows with names of the sender's own.

internal import AgentRecords
internal import Bytes
internal import FlowLanguage
internal import MetricCatalogue
internal import SFlow

extension DatagramIngest {
    mutating func beginCounterSample(_ sample: CounterSample) -> Bool {
        shard.counters.counterSamples &+= 1
        guard let series = instance(.counter, sample.dataSource) else { return false }
        if let device, agent.isCountedElsewhere(agent.instanceTable.series[series], than: device, at: arrival) {
            agent.countersOfOthers &+= 1
            return false
        }
        source = agent.instanceTable.source(of: series)
        agent.prefetchPacketSeries(source)
        (sourceClass, sourceIndex) = (sample.dataSource.classNumber, sample.dataSource.index)
        let verdict = agent.instanceTable.observe(
            sample.sequenceNumber, at: series, subAgentRun: run, datagramIsLate: isLate)
        memory.updated.removeAll(keepingCapacity: true)
        countersRestart = verdict == .restart
        hasLAGRecord = false
        if countersRestart { shard.dropBaselines(of: agent, source: source) }
        // A late or repeated sample has no newer totals than those stored.
        return verdict != .late && verdict != .duplicate
    }

    mutating func counterRecord(_ layout: CounterLayoutID, _ body: RawSpan) {
        if layout == .interfaceCounters { followInterfaceIndex(agent, body) }
        if layout == .hostDescription { SampleNames.noteHostName(of: agent) }
        if layout == .hostAdapters { noteAdapters(body) }
        if layout == .lagPortStatistics { hasLAGRecord = true }
        let isLAG: Bool = layout == .interfaceCounters && agent.reports(.aggregate) && retainsLAGType()
        for index in shard.catalogue.structures(of: layout) {
            // All threads share the structures, so their reference counts are rarely in this core's cache.
            Uncounted(shard.catalogue.structures[Int(index)]).with { structure in
                guard structure.rule.classNumber.map({ $0 == sourceClass }) ?? !isOverridden(layout) else { return }
                update(agent, StructureID(index: index), structure, body)
            }
        }
        if isLAG { setLAGType(ofSource: source) }
        if layout == .interfaceCounters { notePoll() }
    }

    /// Called after an if_counters record has been stored.
    private func notePoll() {
        let isSampled: Bool = agent.rateChecks.isSampled(source: source)
        guard isSampled || memory.recording != nil,
            let reading = memory.portColumns.reading(of: source, of: agent, at: arrival)
        else { return }
        memory.recording?.note(reading, of: agent)
        guard isSampled else { return }
        PolledPort(agent: agent, source: source, subAgent: subAgent, reading: reading, arrival: arrival, memory: memory)
            .checkRates()
    }

    mutating func endCounterSample() {
        if hasLAGRecord { markLAG(ofMember: source) }
        for (structure, source) in memory.updated {
            shard.test(structure: structure, at: source, of: agent, arrival: arrival)
        }
        memory.updated.removeAll(keepingCapacity: true)
    }

    /// An if_counters record names its interface itself. If that differs from the sample's data source, this record and
    /// those after it count for that interface; the sequence numbers stay with the data source. Source: sFlow version
    /// 5, section 5, `if_counters`.
    private mutating func followInterfaceIndex(_ agent: Agent, _ body: RawSpan) {
        guard sourceClass == 0, let index = try? body.uint32(at: 0), index != 0, index != sourceIndex,
            let place = agent.openSource(.numbered(DataSource(classNumber: 0, index: index)))
        else { return }
        (source, sourceIndex) = (place, index)
        if countersRestart { shard.dropBaselines(of: agent, source: source) }
    }

    private mutating func noteAdapters(_ body: RawSpan) {
        do {
            try agent.adapters.note(
                body, source: source, at: arrival, lifetime: shard.expiry.maximum,
                refused: &agent.statistics.adaptersRefused)
        } catch {
            fault(error)
        }
    }

    /// Whether the layout has a structure made for this class of data source, which then replaces the general one.
    private func isOverridden(_ layout: CounterLayoutID) -> Bool {
        shard.catalogue.structures(of: layout).contains {
            shard.catalogue.structures[Int($0)].rule.classNumber == sourceClass
        }
    }

    private mutating func update(
        _ agent: Agent, _ id: StructureID, _ structure: CompiledStructure, _ body: RawSpan
    ) {
        switch structure.rule.instances {
        case nil:
            updateRow(agent, id, structure, body, instance: 0, elementOffset: 0)
        case .records(let numberField):
            guard let number = structure.number(ofField: numberField, in: body, elementOffset: 0) else { return }
            updateRow(agent, id, structure, body, instance: number, elementOffset: 0)
        case .elements(let list, let numberField):
            let offsets = structure.elementOffsets(ofList: list, in: body)
            for (number, offset) in zip(structure.numbers(ofElementsAt: offsets, field: numberField, in: body), offsets)
            {
                updateRow(agent, id, structure, body, instance: number, elementOffset: offset)
            }
        }
    }

    private mutating func updateRow(
        _ agent: Agent, _ id: StructureID, _ structure: CompiledStructure, _ body: RawSpan, instance: UInt32,
        elementOffset: Int
    ) {
        let key = StructureTable.Key(structure: id, instance: instance)
        guard let place = agent.openTable(key, structure: structure) else { return }
        if structure.needsLocating {
            guard structure.locateFields(in: body, into: &memory.offsets) else { return }
        }
        time.elementOffset = elementOffset
        let (time, offsets) = (time, memory.offsets)
        let row = shard.openRow(agent, place, source: source, arrival: time.arrival)
        var hasNewString = false
        agent.withTable(place) {
            hasNewString = $0.update(row: row, structure: structure, body: body, offsets: offsets, at: time)
        }
        if hasNewString { agent.nameChanges.noteChange(at: arrival) }
        guard shard.watch.watchesCounters, !shard.watch.ofStructure[Int(id.index)].isEmpty,
            memory.updated.last.map({ $0.structure != id || $0.source != source }) ?? true
        else { return }
        memory.updated.append((id, source))
    }

    // MARK: Custom metrics

    mutating func namedMetrics(_ body: RawSpan) {
        shard.counters.namedSamples &+= 1
        let sample: NamedMetrics
        do {
            sample = try NamedMetricReader.read(body)
        } catch {
            fault(error)
            return
        }
        if let error = sample.fault { fault(error) }
        let name = SourceName.named(sample.dataSource)
        guard let place = agent.openCustomSource(name, asOf: arrival, expiry: shard.expiry) else {
            agent.statistics.customRefused &+= 1
            return
        }
        for metric in sample.metrics {
            let isTaken = agent.custom[place, default: CustomMetrics()].update(
                metric.name, metric.value, at: time, isLate: isLate, expiry: shard.expiry)
            if !isTaken { agent.statistics.customRefused &+= 1 }
        }
        guard shard.watch.watchesCounters else { return }
        for metric in sample.metrics { shard.test(customMetric: metric.name, at: place, of: agent, arrival: arrival) }
    }

    mutating func namedFlow(_ body: RawSpan) {
        shard.counters.namedSamples &+= 1
        guard hasFlows || agent.keySampling.isDue(at: arrival) else { return }
        do {
            let flow = try NamedFlowReader.read(body)
            if let error = flow.fault { fault(error) }
            guard let place = agent.openSource(.named(flow.dataSource)) else { return }
            source = place
            isWanted = true
            isIngress = false
            beginFacts { $0.beginNamedFlow(flow) }
            shard.noteKeys(of: flow, at: arrival)
            keepForFlows(body)
        } catch {
            fault(error)
        }
    }
}
