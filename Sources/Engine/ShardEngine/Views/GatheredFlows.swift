// A copy of all flows that some agents show, one record per flow and data source. This is for queries that need every data source
// (`LargestFlows` is for those that need only the largest). A million ports have five million records, so an executor only copies them,
// in the order of its tables, and `GroupedFlows` combines them on another thread.

internal import Bytes
internal import FlowLanguage

/// A flow's rate at one data source.
package struct FlowRate: Sendable, BitwiseCopyable {
    /// Rate per second, in the unit of the definition's value.
    package let value: Double
    /// Share of it that comes from ingress samples, 0 to 1.
    package let ingressShare: Double

    package init(value: Double, ingressShare: Double) {
        self.value = value
        self.ingressShare = ingressShare
    }
}

/// Sendable: one executor fills it, and then it is only read.
package final class GatheredFlows: @unchecked Sendable {
    struct Record: BitwiseCopyable {
        /// As in `FlowTable.Entry`, but the rest of a long key is in `words`.
        var entry: FlowTable.Entry
        let ingressShare: Double
        /// Indices into `agents`, and into the agent's sources.
        let agent: Int32, source: Int32

        var rate: FlowRate { FlowRate(value: entry.weight, ingressShare: ingressShare) }
    }

    /// The `weight` of a record's entry is its value.
    private(set) var records = Slab<Record>()
    /// The hash of each record's key.
    private(set) var hashes = Slab<UInt32>()
    private var words: [UInt64] = []
    private var agents: [(address: IPAddress, sources: [SourceName])] = []
    /// The definition's further values, `valueCount` per record.
    private var values: [Double] = []
    private var valueCount = 0
    /// Reused buffer: places of the current data source.
    private var places: [Int32] = []

    /// Random per process: senders choose the keys and must not be able to choose collisions.
    private static let seed = UInt64.random(in: .min ... .max)

    /// - Parameter capacity: the sum of `AgentView.shownFlowsMax` over the agents. Unused capacity takes no memory.
    package init(capacity: Int) {
        records.reserve(capacity, inLargePages: true)
        hashes.reserve(capacity, inLargePages: true)
    }

    package var count: Int { records.count }

    /// Adds an agent's flows, as far as responses show them.
    /// - Parameter selects: whether to include a data source.
    package func add(_ view: AgentView, flow: Int, where selects: (_ source: Int) -> Bool) {
        guard let state = view.agent.flow(flow) else { return }
        let instant = view.instant.nanoseconds, seed = GatheredFlows.seed
        var scale = FlowTable.Scale()
        agents.append((view.agent.address, view.agent.sources))
        valueCount = state.flow.compiled.valuesFunctions.count
        for source in state.table.possibleSources where state.table.hasFlows(source) && selects(source) {
            state.table.prefetchFlows(source + 4)
            if state.isRate {
                let factor = state.table.scale(of: source, at: instant, after: &scale)
                state.table.findShown(of: source, at: instant, into: &places)
                for place in places {
                    add(Int(place), value: state.table.chunks[entry: Int(place)].weight * factor, source, state, instant, seed)
                }
            } else {
                for reading in state.shown(source: source, at: instant) {
                    add(reading.place, value: reading.value, source, state, instant, seed)
                }
            }
        }
    }

    @inline(__always)
    private func add(_ place: Int, value: Double, _ source: Int, _ state: FlowState, _ instant: Int64, _ seed: UInt64) {
        var entry = state.table.chunks[entry: place]
        if entry.isKeyLong {
            let run = UInt32(truncatingIfNeeded: words.count)
            for index in 0..<FlowTable.restWords(entry.keyBytes) { words.append(state.table.restWord(index, of: entry)) }
            entry.keyEnd = FlowTable.Entry.keyEnd(run: run, byteCount: entry.keyBytes)
        }
        entry.weight = value
        records.append(
            Record(
                entry: entry, ingressShare: state.table.ingressShare(place), agent: Int32(truncatingIfNeeded: agents.count - 1),
                source: Int32(truncatingIfNeeded: source)))
        hashes.append(GatheredFlows.hash(byteCount: entry.keyBytes, seed) { word($0, of: entry) })
        if valueCount > 0 { values += state.furtherValues(state.reading(place, at: instant), at: instant) }
    }

    // MARK: Reading

    func place(of record: Int) -> (agent: IPAddress, source: SourceName) {
        let agent = Int(records[record].agent)
        return (agents[agent].address, agents[agent].sources[Int(records[record].source)])
    }

    func furtherValues(of record: Int) -> [Double] { Array(values[record * valueCount..<(record + 1) * valueCount]) }

    func key(of record: Int) -> [UInt8] {
        let entry = records[record].entry
        return (0..<entry.keyBytes).map { UInt8(truncatingIfNeeded: word($0 / 8, of: entry) >> UInt64(56 - 8 * ($0 % 8))) }
    }

    /// Negative if a record's key sorts before that of another record, 0 if they are equal. The order is lexicographic by bytes.
    func order(_ record: Int, _ otherRecord: Int, in other: GatheredFlows) -> Int {
        let (a, b) = (records[record].entry, other.records[otherRecord].entry)
        for index in 0...FlowTable.restWords(min(a.keyBytes, b.keyBytes)) {
            let (left, right) = (word(index, of: a), other.word(index, of: b))
            if left != right { return left < right ? -1 : 1 }
        }
        return a.keyBytes - b.keyBytes
    }

    /// Eight bytes of a key, the first one highest, filled with zeros.
    @inline(__always)
    private func word(_ index: Int, of entry: FlowTable.Entry) -> UInt64 {
        index == 0 ? entry.keyStart : entry.isKeyLong ? words[Int(entry.run) + index - 1] : entry.keyEnd & ~0xFF
    }

    static func hash(_ key: [UInt8]) -> UInt32 {
        // Any bytes are valid values.
        hash(byteCount: key.count, seed) { unsafe key.span.bytes.bigEndianWord(at: 8 * $0) }
    }

    @inline(__always)
    private static func hash(byteCount: Int, _ seed: UInt64, word: (Int) -> UInt64) -> UInt32 {
        var hash = seed &+ UInt64(byteCount)
        for index in 0...FlowTable.restWords(byteCount) {
            let product = (hash ^ word(index)).multipliedFullWidth(by: 0x9E37_79B9_7F4A_7C15)
            hash = product.high ^ product.low ^ seed
        }
        return UInt32(truncatingIfNeeded: hash ^ hash >> 32)
    }
}

extension AgentView {
    /// An upper bound of the number of flows that the agent's data sources show.
    package func shownFlowsMax(_ flow: Int) -> Int {
        guard let state = agent.flow(flow) else { return 0 }
        return state.table.chunks.count * min(FlowChunks.places, state.table.shape.shownCount)
    }
}

extension FlowTable {
    /// Appends the places of a data source's flows that answers show, in no particular order.
    func findShown(of source: Int, at instant: Int64, into shown: inout [Int32]) {
        shown.removeAll(keepingCapacity: true)
        guard let first = self[source] else { return }
        let lines = first.lines, head = lines.head
        var seen = seen(in: lines, among: lines.usedPlaces, asOf: instant)
        if head.next == FlowTable.none {
            let count = shape.shownCount
            if seen.nonzeroBitCount > count { seen = lines.largest(count, among: seen) }
            // If not all flows of equal weight fit, their keys decide.
            if seen.nonzeroBitCount <= count { return append(seen, of: first.number, to: &shown) }
        }
        for place in self.shown(of: source, at: instant) { shown.append(Int32(truncatingIfNeeded: place)) }
    }

    private func append(_ places: UInt32, of chunk: Int, to list: inout [Int32]) {
        places.forEachBit { list.append(Int32(truncatingIfNeeded: chunk * FlowChunks.places + $0)) }
    }

    /// Share of a flow's weight that comes from ingress samples, 0 to 1.
    func ingressShare(_ place: Int) -> Double {
        let weight = chunks[entry: place].weight
        guard weight > 0 else { return 0 }
        return place < outward.count ? max(0, 1 - outward[place] / weight) : 1
    }
}
