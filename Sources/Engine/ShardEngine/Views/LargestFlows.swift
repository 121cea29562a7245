// Finds the largest flows over many agents without looking at the many that are small everywhere. A data source stores the
// weight of its largest flow, and is skipped when that is below the smallest of the largest flows found so far.

package import Bytes

/// The largest flows of the agents seen so far, each at the data source where it is largest. The agents must not change during
/// the search.
package struct LargestFlows {
    /// A flow at the data source where it is largest; among equal rates the first data source.
    package struct Flow: Sendable {
        package let agent: IPAddress
        package let source: SourceName
        package let reading: FlowReading
    }

    /// A flow identified by its place in a table. Most flows that are found are displaced by larger ones, so their values are
    /// read only at the end.
    private struct Sighting: BitwiseCopyable {
        let agent: Uncounted<Agent>
        let state: Uncounted<FlowState>
        let place: Int, source: Int

        func isBefore(_ other: Sighting) -> Bool {
            (agent.object.address, agent.object.sources[source]) < (other.agent.object.address, other.agent.object.sources[other.source])
        }
    }

    private let limit: Int
    private let isWanted: (([UInt8]) -> Bool)?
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
    /// Reused buffer: places of the current data source.
    private var places: [Int32] = []

    /// Raising the floor costs a sort, so it waits until at least this many flows are live, and then until their number has
    /// doubled.
    private static let liveCountMin = 64
    /// Number of data sources by which flows are prefetched ahead, if they may be large enough.
    private static let flowsAhead = 3

    /// - Parameters:
    ///   - limit: number of flows to find.
    ///   - least: smallest value that counts.
    ///   - isWanted: called once for each packed key that is large enough; nil to include all flows.
    package init(limit: Int, least: Double, isWanted: (([UInt8]) -> Bool)?) {
        self.limit = limit
        self.isWanted = isWanted
        floor = limit > 0 ? least : .infinity
        liveMax = max(LargestFlows.liveCountMin, 2 * limit)
    }

    /// Whether the result has all flows that exist. Valid after `take`.
    package var isAll: Bool { !leftOut }

    /// The largest flows in no particular order: `limit` of them, and more if values are equal.
    package mutating func take(at instant: Instant) -> [Flow] {
        raiseFloor()
        return live.compactMap { flows[$0] }.map { flow in
            let agent = flow.agent.object, state = flow.state.object
            let reading = state.reading(flow.place, at: instant.nanoseconds)
            return Flow(
                agent: agent.address, source: agent.sources[flow.source], reading: state.whole(reading, at: instant.nanoseconds))
        }
    }

    /// Whether a flow of this value may be among the largest. If not, the caller may leave it out.
    package mutating func admits(_ value: Double) -> Bool {
        if value < floor { leftOut = true }
        return value >= floor
    }

    /// Adds an agent's flows.
    /// - Parameter selects: whether to include a data source.
    package mutating func add(_ view: AgentView, flow: Int, where selects: (_ source: Int) -> Bool) {
        guard let state = view.agent.flow(flow) else { return }
        let instant = view.instant.nanoseconds
        let isRate = state.isRate
        var scale = FlowTable.Scale()
        for source in state.table.possibleSources {
            // Prefetch the first cache line only: most data sources need no other.
            state.table.prefetchHead(source + FlowTable.headsAhead)
            let ahead = source + LargestFlows.flowsAhead
            if state.table.hasFlows(ahead), state.table.rateMax(of: ahead, at: instant, &scale) >= floor {
                state.table.prefetchFlows(ahead)
            }
            guard state.table.hasFlows(source) else { continue }
            if isRate, state.table.rateMax(of: source, at: instant, &scale) < floor {
                leftOut = true
            } else if selects(source) {
                if isRate {
                    let factor = state.table.scale(of: source, at: instant, after: &scale)
                    guard mayImprove(state.table, source, scale: factor) else { continue }
                    state.table.findShown(of: source, at: instant, into: &places)
                    for place in places { offer(state, Int(place), state.table.chunks[entry: Int(place)].weight * factor, source, view) }
                } else {
                    for reading in state.shown(source: source, at: instant) {
                        offer(state, reading.place, reading.value, source, view)
                    }
                }
            }
        }
    }

    /// Whether a data source has a flow that is large enough, and not known to be larger elsewhere. Most have none, even where there are
    /// too few keys to raise the floor, and then their flows need not be ranked.
    private mutating func mayImprove(_ table: borrowing FlowTable, _ source: Int, scale: Double) -> Bool {
        var next = table[source], mayImprove = false
        while let chunk = next {
            let lines = chunk.lines
            lines.usedPlaces.forEachBit { place in
                let value = lines[entry: place].weight * scale
                guard value >= floor else { return leftOut = true }
                if index.number(ofKeyAt: place, lines, in: table).map({ value >= values[$0] }) ?? true { mayImprove = true }
            }
            next = table.follower(of: chunk)
        }
        return mayImprove
    }

    private mutating func offer(_ state: FlowState, _ place: Int, _ value: Double, _ source: Int, _ view: AgentView) {
        guard value >= floor else { return leftOut = true }
        let known = index.number(ofKeyAt: place, in: state.table)
        if let known, value < values[known] { return }
        let number = known ?? insert(state, place)
        guard values[number] < .infinity else { return }
        let sighting = Sighting(agent: Uncounted(view.agent), state: Uncounted(state), place: place, source: source)
        if value == values[number], let flow = flows[number], flow.isBefore(sighting) { return }
        let isNew = flows[number] == nil
        values[number] = value
        flows[number] = sighting
        guard isNew else { return }
        live.append(number)
        if live.count >= liveMax { raiseFloor() }
    }

    private mutating func insert(_ state: FlowState, _ place: Int) -> Int {
        let number = index.insert(keyAt: place, in: state.table)
        flows.append(nil)
        values.append(isWanted.map { $0(state.table.key(of: place)) } ?? true ? -.infinity : .infinity)
        return number
    }

    private mutating func raiseFloor() {
        guard live.count > limit, limit > 0 else { return }
        floor = max(floor, live.map { values[$0] }.sorted(by: >)[limit - 1])
        for number in live where values[number] < floor {
            flows[number] = nil
            leftOut = true
        }
        live.removeAll { flows[$0] == nil }
        // Keep all flows of equal value: their keys decide between them at the end.
        liveMax = max(LargestFlows.liveCountMin, 2 * limit, 2 * live.count)
    }
}

extension AgentView {
    /// An upper bound of the values of the agent's flows; nil if it has none.
    package func flowValueMax(_ flow: Int) -> Double? {
        guard let state = agent.flow(flow) else { return nil }
        guard state.isRate else { return .infinity }
        var scale = FlowTable.Scale(), bound: Double?
        for source in state.table.possibleSources {
            state.table.prefetchHead(source + FlowTable.headsAhead)
            if state.table.hasFlows(source) { bound = max(bound ?? 0, state.table.rateMax(of: source, at: instant.nanoseconds, &scale)) }
        }
        return bound
    }
}

extension FlowTable {
    func hasFlows(_ source: Int) -> Bool { self[source] != nil }

    /// An upper bound of the rates of a data source's flows.
    func rateMax(of source: Int, at instant: Int64, _ last: inout Scale) -> Double {
        Double(head(of: source).topWeight.nextUp) * scale(of: source, at: instant, after: &last)
    }
}
