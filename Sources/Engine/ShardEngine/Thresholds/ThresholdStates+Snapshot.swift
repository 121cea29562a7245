// Threshold states in a snapshot, sorted by threshold, data source and flow. The state of a flow includes the flow's key.

internal import AgentRecords
internal import Bytes
internal import FlowLanguage
internal import Wire

extension ThresholdStates {
    func write(into writer: inout WireWriter, _ definitions: SnapshotDefinitions) {
        writer.write(unsigned: UInt64(count))
        let order = definitions.orderOfThreshold
        let all = values.flatMap { key, triggered in triggered.states.map { (source: key.source, state: $0, flowKey: triggered.flowKey) } }
        let sorted = all.ordered { a, b in
            let (one, other) = (order[a.state.threshold], order[b.state.threshold])
            if one != other { return one < other }
            if a.source != b.source { return a.source < b.source }
            return (a.flowKey ?? []).lexicographicallyPrecedes(b.flowKey ?? [])
        }
        for (source, state, flowKey) in sorted {
            writer.write(unsigned: UInt64(order[state.threshold]))
            writer.write(unsigned: UInt64(source.magnitude))
            writer.write(signed: state.belowFrom)
            if let flowKey { writer.write(bytes: flowKey) }
        }
    }

    init(
        from reader: inout WireReader, of shard: Shard, _ definitions: SnapshotDefinitions, _ bounds: AgentBounds,
        _ scratch: FlowMatch
    ) throws(WireError) {
        self.init()
        let count = try reader.count(minimumBytes: 3, limit: Limits.thresholdStatesPerAgent)
        for _ in 0..<count {
            let place = definitions.thresholds[try reader.place(below: definitions.thresholds.count)]
            let source = try reader.place(below: bounds.sourceCount)
            let belowFrom = try reader.time()
            let threshold = shard.thresholds[place]
            var flowKey: [UInt8]?
            if threshold.byFlow, let flow = shard.flow(named: threshold.metric) {
                let key = try reader.flowKey()
                shard.flows[flow].compiled.fill(scratch, key: key)
                flowKey = key
            }
            let key = Key(value: shard.watch.valueOfThreshold[place], source: source, flow: flowKey == nil ? 0 : scratch.hash)
            guard restore(key, place, belowFrom, timeout: threshold.timeout, flowKey: flowKey) else { throw reader.fault(.badValue) }
        }
    }
}
