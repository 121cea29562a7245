// Finds the largest flows over many agents without looking at the many that are small everywhere. A data source stores
// the weight of its largest flow, and is skipped when that is below the smallest of the largest flows found so far.

internal import Bytes
internal import QueryScope
internal import ShardEngine

/// The largest flows of the agents seen so far, each at the data source where it is largest. The agents must not change
/// during the search.
struct LargestFlows: ~Copyable {
    /// Most flows that are found are displaced by larger ones, so their keys and further values are read only at the
    /// end.
    private struct Sighting: BitwiseCopyable {
        let agent: Uncounted<Agent>
        let flow: FlowCandidate

        var place: Place { agent.with { Place(agent: $0.address, source: $0.sources[Int(flow.source)]) } }

        func isBefore(_ other: Sighting) -> Bool {
            let address = agent.with { $0.address }
            let otherAddress = other.agent.with { $0.address }
            return address != otherAddress ? address < otherAddress : place < other.place
        }
    }

    /// The index of the definition in the shards' `flows`.
    private let definition: Int
    private let limit: Int
    private let pattern: KeyPattern?
    /// Smaller flows cannot be among the largest any more.
    private var floor: Double
    private var index = FlowKeyIndex()
    /// The best sighting of each flow, by its number in the index; nil if the flow is excluded or below the floor.
    private var flows: [Sighting?] = []
    /// Values by number; infinity for excluded flows, so that nothing exceeds them.
    private var values: [Double] = []
    /// Numbers of the flows that may be among the largest.
    private var live: [Int] = []
    private var liveMax: Int
    /// Whether there are, or may be, flows that are not in the result.
    private var leftOut = false
    /// Reused buffers: flows of the current data source, and their keys.
    private var candidates = Slab<FlowCandidate>()
    private var keys = FlowKeyStore()

    /// Raising the floor costs a sort, so it waits until at least this many flows are live, and then until their number
    /// has doubled.
    private static let liveCountMin = 64

    /// - Parameters:
    ///   - limit: number of flows to find.
    ///   - least: smallest value that counts.
    ///   - pattern: nil to include all flows.
    init(flow: Int, limit: Int, least: Double, pattern: KeyPattern?) {
        definition = flow
        self.limit = limit
        self.pattern = pattern
        floor = limit > 0 ? least : .infinity
        liveMax = max(LargestFlows.liveCountMin, 2 * limit)
    }

    /// Whether the result has all flows that exist. Valid after `take`.
    var isAll: Bool { !leftOut }

    /// The largest flows in no particular order: `limit` of them, and more if values are equal. Each is at the data
    /// source where it is largest; among equal rates the first.
    mutating func take(at instant: Instant) -> [FlowLocation] {
        raiseFloor()
        return live.compactMap { flows[$0] }.compactMap { sighting in
            sighting.agent.object.reading(of: sighting.flow, flow: definition, at: instant).map {
                FlowLocation(place: sighting.place, reading: $0)
            }
        }
    }

    /// Whether a flow of this value may be among the largest. If not, the caller may leave it out.
    mutating func admits(_ value: Double) -> Bool {
        if value < floor { leftOut = true }
        return value >= floor
    }

    /// Adds an agent's flows.
    /// - Parameter selects: whether to include a data source.
    mutating func add(_ view: AgentView, where selects: (_ source: Int) -> Bool) {
        guard var reader = FlowTableReader(view, flow: definition) else { return }
        let agent = Uncounted(view.agent)
        while let source = reader.nextSource(atLeast: floor) {
            guard selects(source), mayImprove(source, &reader) else { continue }
            clearBuffers()
            reader.copyShown(of: source, atLeast: floor, to: &candidates, keys: &keys)
            for next in candidates.indices { offer(Sighting(agent: agent, flow: candidates[next])) }
        }
        if reader.hasSkipped { leftOut = true }
    }

    /// Whether a data source has a flow that is large enough, and not known to be larger elsewhere. Most have none,
    /// even where there are too few keys to raise the floor, and then their flows need not be ranked.
    private mutating func mayImprove(_ source: Int, _ reader: inout FlowTableReader) -> Bool {
        clearBuffers()
        guard reader.copyUnranked(of: source, atLeast: floor, to: &candidates, keys: &keys) else { return true }
        for next in candidates.indices {
            guard let known = index.number(of: candidates[next].key, in: keys), candidates[next].value < values[known]
            else { return true }
        }
        return false
    }

    private mutating func clearBuffers() {
        candidates.removeAll()
        keys.removeAll()
    }

    private mutating func offer(_ sighting: Sighting) {
        let value = sighting.flow.value
        guard value >= floor else {
            leftOut = true
            return
        }
        let known = index.number(of: sighting.flow.key, in: keys)
        if let known, value < values[known] { return }
        let number = known ?? insert(sighting.flow.key)
        guard values[number] < .infinity else { return }
        if value == values[number], let flow = flows[number], flow.isBefore(sighting) { return }
        let isNew = flows[number] == nil
        values[number] = value
        flows[number] = sighting
        guard isNew else { return }
        live.append(number)
        if live.count >= liveMax { raiseFloor() }
    }

    private mutating func insert(_ key: FlowKeyStore.Key) -> Int {
        let isExcluded = pattern?.matches(keys.bytes(of: key)) == false
        flows.append(nil)
        values.append(isExcluded ? .infinity : -.infinity)
        return index.insert(key, of: keys)
    }

    private mutating func raiseFloor() {
        guard live.count > limit, limit > 0 else { return }
        floor = max(floor, live.map { values[$0] }.sorted(by: >)[limit - 1])
        for number in live where values[number] < floor {
            flows[number] = nil
            leftOut = true
        }
        live = live.filter { flows[$0] != nil }
        // Keep all flows of equal value: their keys decide between them at the end.
        liveMax = max(LargestFlows.liveCountMin, 2 * limit, 2 * live.count)
    }
}
