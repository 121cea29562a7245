// A scan of the selected datagrams, which gives each the weight that downsampling requires.

internal import Bytes
internal import SFlow
internal import Vectors

package struct ScannedDatagram {
    package let entry: Entry
    package let agent: ScannedAgent
    /// The number of datagrams that it represents.
    package let weight: Int
}

package final class DatagramScan {
    /// Ends the scan early.
    var isAbandoned: () -> Bool = { false }
    private let context: ScanContext
    private let snapshot: HistorySnapshot
    private let listed: Set<IPAddress>?
    /// By the last bits of an address. Most agents of a part are rejected without hashing.
    private let mayBeListed: [Bool]
    private let parts: [HistorySnapshot.Part], pinnedParts: [HistorySnapshot.Part]
    private let levelMax: Int, oneInMax: Int
    private var agents: ScannedAgents
    /// Whether an entry that is not pinned has represented others because of downsampling.
    private var hasSeenDownsampling = false
    private var report = ScanReport()

    private static var suffixMask: UInt64 { 0xFFF }

    package init(_ selection: Selection, _ context: ScanContext, for use: DatagramUse) {
        let bounds = selection.bounds ?? 0..<0
        self.context = context
        listed = context.recordedAddresses(selection)
        var mayBeListed = [Bool](repeating: listed == nil, count: Int(Self.suffixMask) + 1)
        for agent in listed ?? [] { mayBeListed[Int(agent.low & Self.suffixMask)] = true }
        self.mayBeListed = mayBeListed
        // A few agents are a small part of each frame.
        let use = use != .payload && listed != nil ? .datagrams : use
        if use == .frames { context.store.encodePendingSamples(in: bounds, level: selection.level) }
        snapshot = HistorySnapshot(context.store, prefersParts: use == .frames)
        let levels = snapshot.levels(in: bounds, for: use)
        let pinned = snapshot.pinned(of: levels, level: selection.level)
        (parts, pinnedParts) = (snapshot.parts(of: levels, level: selection.level), pinned.parts)
        levelMax = parts.map(\.level).max() ?? 0
        oneInMax = levelMax > 0 ? snapshot.oneIn(level: levelMax, in: selection.undividedBounds ?? bounds) : 1
        agents = ScannedAgents(context, selection, pins: pinned.agents)
        let absent = levels.reduce(Intervals(bounds)) { $0.subtracting(Intervals($1.interval)) }
        for times in selection.times where !absent.isEmpty { report.unreadable.formUnion(times.intersection(absent)) }
    }

    /// Calls `body` with each datagram and its payload; see ``RecordedDatagram``. Can be called once.
    package func run(samples: HistorySnapshot.SampleConsumer? = nil, _ body: (ScannedDatagram, RawSpan) -> Void)
        -> ScanReport
    {
        let damaged = snapshot.read(
            parts + pinnedParts, agents: listed, isCancelled: { context.isCancelled() || isAbandoned() },
            samples: samples
        ) {
            if let datagram = select($0, of: $2) { body(datagram, $1) }
        }
        report.partlyReadable = snapshot.partlyReadable.subtracting(report.unreadable)
        report.unreadable.formUnion(damaged)
        // Downsampling may have left nothing, which must not look like a complete result.
        if levelMax > 0, mayLackAgents() { report.coarsest = max(report.coarsest, oneInMax) }
        return report
    }

    /// Whether downsampling may have removed all datagrams of a selected agent. Pins and quiet agents say nothing about
    /// the others.
    private func mayLackAgents() -> Bool {
        guard let listed else { return !hasSeenDownsampling }
        return listed.contains { address in
            agents[address].map { agent in
                !agent.isSeen && parts.contains { $0.level > 0 && agent.times.overlaps($0.interval) }
            } ?? false
        }
    }

    /// nil if the entry does not count.
    package func select(_ entry: Entry, of part: HistorySnapshot.Part) -> ScannedDatagram? {
        guard let agent = agents[entry.agent], let weight = weight(of: entry, agent, part) else { return nil }
        return ScannedDatagram(entry: entry, agent: agent.at(entry.arrival), weight: weight)
    }

    /// The same for all datagrams of a frame.
    func select(_ entries: EntryColumns, _ filter: EntryFilter, of part: HistorySnapshot.Part) -> SelectedDatagrams {
        let (stored, offset) = (entries.arrivals, filter.offset)
        var selected = SelectedDatagrams()
        // A list of agents has no representatives.
        if listed == nil { selected.list(entries.agents) }
        selected.arrivals = offset == 0 ? stored : Array(count: stored.count) { stored[$0] &- offset }
        selected.findAgent = { self.agents[$0] }
        if let weights = weightsOfAll(entries, at: selected.arrivals, filter, of: part) {
            selected.weights = weights
            selected.agentIndices = entries.agentOfEntry
        } else {
            selectByAgent(entries, filter, of: part, into: &selected)
        }
        return selected
    }

    /// nil unless all agents and times of the frame are selected alike.
    private func weightsOfAll(
        _ entries: EntryColumns, at arrivals: [Int64], _ filter: EntryFilter, of part: HistorySnapshot.Part
    ) -> Vector? {
        guard filter.agents == nil, filter.hashRange == nil, agents.hasOneRepresentative else { return nil }
        guard let first = arrivals.first, let agent = agents.representative(of: entries.agents[0].address)?.object
        else { return nil }
        let times = agent.uniformTimes(around: first).clamped(to: filter.interval.shifted(by: -filter.offset))
        guard arrivals.allSatisfy({ times.contains($0) }) else { return nil }
        func weight(ofEntry index: UInt32) -> UInt32 {
            let entry = entries.entry(Int(index), of: agent.address, offset: filter.offset)
            return UInt32(clamping: self.weight(of: entry, agent, part) ?? 0)
        }
        let sampling = entries.sampling
        let varying = sampling.varyingBits
        guard varying != 0 else { return Vector(repeating: weight(ofEntry: 0), count: sampling.count) }
        let shift = UInt32(varying.trailingZeroBitCount)
        var distinct = TupleNumbering(width: 1)
        // Small numbers need no hashing.
        let numbers = distinct.numbers(
            [Vector(count: sampling.count) { (sampling[$0] & varying) &>> shift }], count: sampling.count)
        return numbers.firstIndices(of: 0..<distinct.count).map(weight).clampedLookUp(numbers)
    }

    private func selectByAgent(
        _ entries: EntryColumns, _ filter: EntryFilter, of part: HistorySnapshot.Part,
        into selected: inout SelectedDatagrams
    ) {
        let (arrivals, sampling, offset) = (selected.arrivals, entries.sampling, filter.offset)
        let interval = filter.interval.shifted(by: -offset)
        var (allWeights, allIndices) = (Vector(zeros: entries.count), Vector(zeros: entries.count))
        var weights = allWeights.mutableSpan
        var indices = allIndices.mutableSpan
        // Most datagrams are treated like the one before them.
        var last = (times: 0..<Int64(0), sampling: UInt32(0), weight: UInt32(0))
        var lastRepresentative: Uncounted<ScannedAgent>?
        for (number, run) in entries.agents.enumerated() where mayBeListed[Int(run.address.low & Self.suffixMask)] {
            guard filter.includes(run.address) else { continue }
            let representative = agents.representative(of: run.address)
            guard let agent = representative ?? agents[run.address].map(Uncounted.init) else { continue }
            if representative == nil || representative != lastRepresentative { last.times = 0..<0 }
            lastRepresentative = representative
            var agentIndex = UInt32(truncatingIfNeeded: number)
            for index in run.entries {
                let arrival = arrivals[index]
                if !last.times.contains(arrival) || last.sampling != sampling[index] {
                    guard interval.contains(arrival) else { continue }
                    let (entry, agent) = (entries.entry(index, of: run.address, offset: offset), agent.object)
                    last.times = agent.uniformTimes(around: arrival).clamped(to: interval)
                    last.sampling = sampling[index]
                    last.weight = UInt32(clamping: weight(of: entry, agent, part) ?? 0)
                    if representative == nil { agentIndex = selected.list(agent.at(arrival)) }
                }
                weights[index] = last.weight
                indices[index] = agentIndex
            }
        }
        selected.weights = allWeights
        selected.agentIndices = allIndices
    }

    @inline(__always)
    private func weight(of entry: Entry, _ agent: ScannedAgent, _ part: HistorySnapshot.Part) -> Int? {
        guard agent.times.contains(entry.arrival) else { return nil }
        let isPinned = agent.pins.contains(entry.arrival)
        let level = max(part.level, entry.level)
        guard isPinned == Layer.isPinned(part.layer), entry.rank >= level else { return nil }
        let weight = Int(entry.weight) * Layer.oneIn(level: level, exemptLevels: entry.exemptLevels)
        // Downsampling may have left none of the agent's datagrams in the coarsest interval.
        let coarsest =
            levelMax == 0 ? 1 : Layer.oneIn(level: agent.coarsestLevel(among: parts), exemptLevels: entry.exemptLevels)
        report.coarsest = max(report.coarsest, weight, coarsest)
        if !isPinned, level > entry.exemptLevels { hasSeenDownsampling = true }
        agent.isSeen = true
        return weight
    }
}
