// A scan of the selected datagrams, which gives each the weight that downsampling requires.

internal import Bytes
internal import SFlow

struct ScannedDatagram {
    let entry: Entry
    let agent: ScannedAgent
    /// The number of datagrams that it represents.
    let weight: Int
}

final class DatagramScan {
    private let context: ScanContext
    private let snapshot: HistorySnapshot
    private let listed: Set<IPAddress>?
    private let parts: [HistorySnapshot.Part], pinnedParts: [HistorySnapshot.Part]
    private let levelMax: Int, oneInMax: Int
    private var agents: ScannedAgents
    /// That of the latest entry, if it is selected; `agents` retains it. Frames have the entries of an agent in a row.
    private var agent: Uncounted<ScannedAgent>?
    /// Whether an entry that is not pinned has represented others because of downsampling.
    private var hasSeenDownsampling = false
    private var report = ScanReport()

    init(_ selection: Selection, _ context: ScanContext, for use: DatagramUse) {
        let bounds = selection.bounds ?? 0..<0
        self.context = context
        snapshot = HistorySnapshot(context.store)
        listed = context.recordedAddresses(selection)
        // A few agents are a small part of each frame.
        let levels = snapshot.levels(in: bounds, for: use == .frames && listed != nil ? .datagrams : use)
        let pinned = snapshot.pinned(of: levels, level: selection.level)
        (parts, pinnedParts) = (snapshot.parts(of: levels, level: selection.level), pinned.parts)
        levelMax = parts.map(\.level).max() ?? 0
        oneInMax = levelMax > 0 ? snapshot.oneIn(level: levelMax, in: bounds) : 1
        agents = ScannedAgents(context, selection, pins: pinned.agents)
        let absent = levels.reduce(Intervals(bounds)) { $0.subtracting(Intervals($1.interval)) }
        for times in selection.times where !absent.isEmpty { report.unreadable.formUnion(times.intersection(absent)) }
    }

    /// Calls `body` with each datagram and its payload; see ``RecordedDatagram``. Can be called once.
    func run(frames: HistorySnapshot.FrameConsumer? = nil, _ body: (ScannedDatagram, RawSpan) -> Void) -> ScanReport {
        let damaged = snapshot.read(
            parts + pinnedParts, agents: listed, isCancelled: context.isCancelled, frames: frames
        ) {
            if let datagram = select($0, of: $2) { body(datagram, $1) }
        }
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
    func select(_ entry: Entry, of part: HistorySnapshot.Part) -> ScannedDatagram? {
        guard let weight = weight(of: entry, in: part), let agent else { return nil }
        return ScannedDatagram(entry: entry, agent: agent.object.at(entry.arrival), weight: weight)
    }

    /// For entries that have nothing of interest. Their downsampling still belongs in the report.
    func skip(_ entries: [CompactEntry], of part: HistorySnapshot.Part) {
        for one in entries { _ = weight(of: one.entry, in: part) }
    }

    /// As ``select(_:of:)``, without the agent.
    func weight(of entry: Entry, in part: HistorySnapshot.Part) -> Int? {
        if agent?.with({ $0.address == entry.agent }) != true { agent = agents[entry.agent].map(Uncounted.init) }
        return agent?.with { weight(of: entry, $0, part) }
    }

    @inline(__always)
    private func weight(of entry: Entry, _ agent: ScannedAgent, _ part: HistorySnapshot.Part) -> Int? {
        guard agent.times.contains(entry.arrival) else { return nil }
        let isPinned = agent.pins.contains(entry.arrival)
        let level = max(part.level, entry.level)
        guard isPinned == Layer.isPinned(part.layer), entry.rank >= level else { return nil }
        let weight = Int(entry.weight) * Layer.oneIn(level: level, rarity: entry.rarity)
        // Downsampling may have left none of the agent's datagrams in the coarsest interval.
        let coarsest = levelMax == 0 ? 1 : Layer.oneIn(level: agent.coarsestLevel(among: parts), rarity: entry.rarity)
        report.coarsest = max(report.coarsest, weight, coarsest)
        if !isPinned, level > entry.rarity { hasSeenDownsampling = true }
        agent.isSeen = true
        return weight
    }
}
