// Flow samples of several datagrams, evaluated and counted together.
//
// Nearly every update of a flow table misses the processor's caches: for the table, the data source's chunk and the
// rest of a long key. A batch yields one list of updates for all agents and definitions, so they can be prefetched step
// by step while earlier ones are applied.
//
// Each table gets the same samples in the same order, however datagrams are batched. Names, thresholds and flow logs
// also depend on the agent's other state. If any are in use, a batch therefore has at most one datagram of an agent,
// and ends before the agent's next one.

internal import AgentRecords
internal import Bytes
internal import FlowLanguage
internal import QueryScope
internal import SFlow
internal import Workloads

final class FlowBatch {
    /// Where a row's sample is counted. Shards and agents outlive the batch.
    private struct Origin: BitwiseCopyable {
        let shard: Uncounted<Shard>, agent: Uncounted<Agent>
        /// Indices in the agent's `sources`, and in `moments`.
        let source: UInt16, moment: UInt8
        let isIngress: Bool
    }

    /// Where the hit with the same index is counted.
    private struct Update: BitwiseCopyable {
        /// nil if the agent has no room for the data source.
        var state: Uncounted<FlowState>?
        /// The chunk and its entry that were prefetched.
        var lines: FlowChunkLines?, entry: UInt8 = 0
        var source: UInt16 = 0, moment: UInt8 = 0, isIngress = false
        var isRateOnly = false, hasThresholds = false
        var flow = 0

        @inline(always)
        mutating func prefetchEntry(of key: FlowKeyHead) {
            if let lines {
                entry = UInt8(truncatingIfNeeded: lines.prefetchLikelyEntry(forTag: FlowTable.tag(key.hash)))
            }
        }
    }

    private struct Definition: BitwiseCopyable {
        let combinesSources: Bool, makesRecords: Bool
        /// Whether the flow table alone counts the samples.
        let isRateOnly: Bool
        /// The lowest level of its thresholds; nil if it has none.
        let lowestLevel: Double?
        /// See `ThresholdStates.mayBeTriggered`.
        let watchedBits: UInt64
    }

    /// Number of updates between two steps of prefetching; applying them takes longer than a cache miss.
    private static var prefetchDistance: Int { 8 }

    let samples = SampleRows()
    var workloads = CurrentWorkloads()
    /// Working memory.
    let match = FlowMatch()
    private let hits = FlowHits()
    /// A ring of the moments of datagrams. Each has at least one row, so those of a batch never overwrite each other.
    private var moments = Slab(repeating: FlowTable.Moment(0), count: SampleRows.capacity), lastMoment = 0
    /// Of the current datagram.
    private var arrival: Int64 = 0, hasMoment = false
    private var origins = Slab<Origin>()
    private var updates = Slab(repeating: Update(), count: FlowHits.capacity)
    private var number: UInt64 = 1
    /// The definitions of the samples' shards, and what was prepared for them.
    private var active: InstalledDefinitions?
    private var evaluator: BatchEvaluator?
    private var definitions = Slab<Definition>()
    private var usesWorkloads = false
    /// Whether a batch may have several datagrams of an agent.
    private(set) var spansDatagrams = false

    /// Releases the definitions, which are about to be replaced.
    func forgetDefinitions() { (active, evaluator) = (nil, nil) }

    /// Called before an agent's next datagram.
    /// - Parameter mayRestart: whether the agent's flows decide if it begins anew, or it may do so anyway.
    @inline(__always)
    func flush(ifWaiting agent: Agent, mayRestart: Bool) {
        if agent.batchNumber == number, mayRestart || !spansDatagrams { flush() }
    }

    @inline(__always)
    func beginDatagram(
        _ header: DatagramHeader, byteCount: Int, weight: UInt32, arrival: Int64,
        _ active: Uncounted<InstalledDefinitions>
    ) {
        if self.active.map(Uncounted.init) != active { prepare(active.object) }
        if !samples.hasRoom(forSamples: header.sampleCount, byteCount: byteCount) { flush() }
        self.arrival = arrival
        hasMoment = false
        samples.beginDatagram(of: header.agent, weight: weight, byteCount: byteCount, arrival: arrival)
    }

    @inline(never)
    private func prepare(_ active: InstalledDefinitions) {
        flush()
        self.active = active
        evaluator = BatchEvaluator(active.flows.all.map(\.compiled), samples: samples)
        definitions.removeAll()
        let hasThresholds = active.watch.watchesFlows
        usesWorkloads = active.flows.all.contains { $0.compiled.usesWorkloads }
        samples.setWorkloads(WorkloadTable())
        // Filters of thresholds may read flows, and the first sample for a whole agent adds a data source.
        spansDatagrams =
            !hasThresholds && active.flows.asking.isEmpty
            && active.thresholds.allSatisfy { $0.filter.conditions.isEmpty }
            && !active.flows.all.contains { $0.makesRecords || $0.combinesSources }
        for (index, flow) in active.flows.all.enumerated() {
            let watched = hasThresholds ? active.watch.ofFlow[index] : []
            definitions.append(
                Definition(
                    combinesSources: flow.combinesSources, makesRecords: flow.makesRecords,
                    isRateOnly: flow.isRateAlone && !flow.makesRecords,
                    lowestLevel: watched.map { active.watch.values[$0].lowestLevel }.min(),
                    watchedBits: watched.reduce(0) { $0 | ThresholdStates.bit($1) }))
        }
    }

    /// Completes the last row of `samples`.
    @inline(__always)
    func add(_ shard: Shard, _ agent: Agent, source: Int, isIngress: Bool) {
        if !hasMoment {
            (lastMoment, hasMoment) = ((lastMoment &+ 1) % SampleRows.capacity, true)
            moments[lastMoment] = FlowTable.Moment(arrival)
        }
        origins.append(
            Origin(
                shard: Uncounted(shard), agent: Uncounted(agent), source: UInt16(truncatingIfNeeded: source),
                moment: UInt8(truncatingIfNeeded: lastMoment), isIngress: isIngress))
        agent.batchNumber = number
        if samples.isFull { flush() }
    }

    /// Counts all samples.
    @inline(never)
    func flush() {
        guard origins.count > 0, let evaluator else { return }
        if usesWorkloads { samples.setWorkloads(workloads.table) }
        evaluator.begin()
        for flow in definitions.indices {
            let first = hits.count
            evaluator.match(flow, into: hits) { withNames(flow, of: origins[$0]) }
            guard hits.count > first else { continue }
            addUpdates(from: first, flow: flow)
            if !hits.hasRoom { applyUpdates() }
        }
        applyUpdates()
        samples.removeAll()
        origins.removeAll()
        number &+= 1
    }

    private func withNames(_ flow: Int, of origin: Origin) -> CompiledFlow {
        origin.shard.with { shard in
            shard.names.begin(origin.agent.object, arrival: moments[Int(origin.moment)].arrival)
            return shard.flows[flow].compiled
        }
    }

    @inline(never)
    private func addUpdates(from first: Int, flow: Int) {
        let definition = definitions[flow]
        let items = PerHit(hits.items)
        let updates = PerHit(updates)
        for hit in first..<hits.count {
            let origin = origins[Int(items[hit].row)]
            origin.agent.with { agent in
                guard let source = definition.combinesSources ? agent.openSource(.wholeAgent) : Int(origin.source)
                else {
                    updates[hit] = Update()
                    return
                }
                // For every hit, because a change of agent is unpredictable.
                let state = origin.shard.with { agent.openFlow(flow, of: $0) }
                state.prefetch(byteCount: FlowState.sampledBytes)
                updates[hit] = Update(
                    state: state, source: UInt16(truncatingIfNeeded: source),
                    moment: origin.moment, isIngress: origin.isIngress, isRateOnly: definition.isRateOnly,
                    hasThresholds: definition.lowestLevel != nil, flow: flow)
            }
        }
    }

    /// A prefetch that misses the TLB stalls the processor, but adjacent ones wait together, so the first line of each
    /// chunk is requested in one burst. The other prefetches alternate with updates, or they would fill the miss
    /// buffers while there is nothing to compute.
    @inline(never)
    private func applyUpdates() {
        let items = PerHit(hits.items)
        let updates = PerHit(updates)
        let count = hits.count
        for hit in 0..<count {
            updates[hit].lines = updates[hit].state?.with { $0.table[Int(updates[hit].source)]?.lines }
        }
        for hit in 0..<count { updates[hit].lines?.prefetchTags() }
        hits.withKeys { keys in
            let step = FlowBatch.prefetchDistance
            func exists(_ hit: Int) -> Bool { UInt(bitPattern: hit) < UInt(bitPattern: count) }
            for hit in -4 * step..<count {
                let far = hit &+ 4 * step
                let near = hit &+ 3 * step
                if exists(far) { updates[far].lines?.prefetchIndex() }
                if exists(near) { updates[near].prefetchEntry(of: items[near].key) }
                if hit % step == 0 { prefetchKeys((hit + step..<hit + 2 * step).clamped(to: 0..<count)) }
                guard hit >= 0, let state = updates[hit].state else { continue }
                let place =
                    if !updates[hit].isRateOnly {
                        applyMatch(hit, to: state.object)
                    } else if items[hit].key.byteCount > FlowTable.keyBytesInEntry {
                        applyLong(hit, keys, to: state)
                    } else {
                        apply(items[hit], RawSpan(), updates[hit], to: state)
                    }
                if updates[hit].hasThresholds { testThresholds(hit, state, place: place) }
            }
        }
        hits.removeAll()
    }

    /// Also in bursts, because each table has the rest of its long keys in other pages.
    @inline(never)
    private func prefetchKeys(_ group: Range<Int>) {
        let items = PerHit(hits.items)
        let updates = PerHit(updates)
        for hit in group where items[hit].key.byteCount > FlowTable.keyBytesInEntry {
            updates[hit].state?.with {
                $0.table.prefetchRest(ofKeyAt: Int(updates[hit].entry), source: Int(updates[hit].source))
            }
        }
    }

    /// - Returns: the index of the flow in its table.
    @inline(always)
    private func apply(_ hit: FlowHit, _ key: RawSpan, _ update: Update, to state: Uncounted<FlowState>) -> Int {
        state.with { state in
            state.table.add(
                hit.key, key, source: Int(update.source), value: hit.value * Double(hit.scale),
                isIngress: update.isIngress,
                at: &moments[Int(update.moment)]
            ).place
        }
    }

    /// The same for a key that does not fit into its entry. Inlined, its loops would take the registers of the common
    /// case.
    @inline(never)
    private func applyLong(_ hit: Int, _ keys: RawSpan, to state: Uncounted<FlowState>) -> Int {
        apply(hits.items[hit], keys.extracting(droppingFirst: Int(hits.items[hit].keyOffset)), updates[hit], to: state)
    }

    /// The same for a definition with other values or flow records.
    @inline(never)
    private func applyMatch(_ hit: Int, to state: FlowState) -> Int {
        let source = Int(updates[hit].source)
        let origin = origins[Int(hits.items[hit].row)]
        hits.fill(match, from: hit, of: state.flow.compiled)
        let place = state.add(match, source: source, isIngress: origin.isIngress, at: &moments[Int(origin.moment)])
        if definitions[updates[hit].flow].makesRecords {
            origin.shard.object.log(
                match, state, source: source, of: origin.agent.object, arrival: moments[Int(origin.moment)].arrival)
        }
        return place
    }

    @inline(never)
    private func testThresholds(_ hit: Int, _ state: Uncounted<FlowState>, place: Int) {
        let flow = updates[hit].flow
        let source = Int(updates[hit].source)
        let origin = origins[Int(hits.items[hit].row)]
        guard let level = definitions[flow].lowestLevel else { return }
        // Nearly all samples leave nothing to trigger and nothing to rearm.
        if origin.agent.with({ !$0.thresholdStates.mayBeTriggered(at: source, values: definitions[flow].watchedBits) }),
            state.with({ $0.isRate && $0.table.areRates(of: source, below: level, at: moments[Int(origin.moment)]) })
        {
            return
        }
        origin.shard.object.test(
            flow: flow, state.object, entry: place, hash: hits.items[hit].key.hash, at: source, of: origin.agent.object,
            arrival: moments[Int(origin.moment)].arrival)
    }
}
