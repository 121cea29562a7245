// The interface through which queries read flows in bulk. Calls across modules are not inlined, so each one copies the
// flows of a whole agent or data source into the caller's buffers.

package import Bytes
internal import FlowLanguage

/// A flow at one data source, with its value.
package struct FlowCandidate: BitwiseCopyable, Sendable {
    package let key: FlowKeyStore.Key
    /// Index into the agent's `sources`.
    package let source: UInt16
    /// Identifies the flow in its table until the agent changes.
    let slot: Int32
    package let value: Double
}

/// A flow at one data source, independent of its table.
package struct FlowCopy: BitwiseCopyable, Sendable {
    package let key: FlowKeyStore.Key
    /// Index into the agent's `sources`, and the caller's number for the agent.
    package let source: UInt16, agent: Int32
    /// See `FlowReading`.
    package let value: Double, ingressShare: Double, arrival: Int64
}

/// The flows of one definition at one agent and instant. A data source *shows* its `n` largest visible flows.
package struct FlowTableReader {
    let state: FlowState
    let instant: Int64
    private var scale = FlowTable.Scale()
    private var nextSource = 0
    /// Whether flows were skipped because they are below a minimum.
    package private(set) var hasSkipped = false

    /// Number of data sources by which flows are prefetched ahead, if they may be large enough.
    private static let flowsAhead = 3

    /// - Parameter flow: the index of a definition in the shard's `flows`.
    /// - Returns: nil if the agent has no such flows.
    package init?(_ view: AgentView, flow: Int) {
        guard let state = view.agent.flow(flow) else { return nil }
        self.state = state
        instant = view.instant.nanoseconds
    }

    // MARK: All flows

    /// An upper bound of the number of flows that the data sources show.
    package var countMax: Int { state.table.chunks.count * min(FlowChunks.places, state.table.shape.shownCount) }

    /// Appends the flows that the selected data sources show, and the definition's further values for each.
    /// - Parameter adjust: replaces a flow's value and ingress share, or returns nil to omit the flow.
    package func copyShown(
        agent: Int32, to flows: inout Slab<FlowCopy>, keys: inout FlowKeyStore, furtherValues: inout [Double],
        adjust: ((_ source: Int, _ value: Double, _ ingressShare: Double) -> (value: Double, share: Double)?)? = nil,
        where selects: (_ source: Int) -> Bool
    ) {
        let hasFurtherValues = !state.flow.compiled.valuesFunctions.isEmpty
        var scale = FlowTable.Scale()
        for source in state.table.possibleSources where state.table.hasFlows(source) && selects(source) {
            state.table.prefetchFlows(source + 4)
            forEachShown(of: source, &scale) { place, value in
                let entry = state.table.chunks[entry: place]
                var rate = (value: value, share: state.table.ingressShare(place))
                if let adjust {
                    guard let adjusted = adjust(source, value, rate.share) else { return }
                    rate = adjusted
                }
                flows.append(
                    FlowCopy(
                        key: keys.add(entry, of: state.table), source: UInt16(truncatingIfNeeded: source), agent: agent,
                        value: rate.value,
                        ingressShare: rate.share, arrival: entry.arrival))
                if hasFurtherValues {
                    furtherValues += state.furtherValues(state.reading(place, at: instant), at: instant)
                }
            }
        }
    }

    // MARK: Large flows

    /// An upper bound of the flows' values; nil if there are no flows.
    package var valueMax: Double? {
        guard state.isRate else { return .infinity }
        var scale = FlowTable.Scale()
        var bound: Double?
        for source in state.table.possibleSources {
            state.table.prefetchHead(source + FlowTable.headsAhead)
            if state.table.hasFlows(source) {
                bound = max(bound ?? 0, state.table.rateMax(of: source, at: instant, &scale))
            }
        }
        return bound
    }

    /// Advances to the next data source that may have a flow of at least this value.
    package mutating func nextSource(atLeast minimum: Double) -> Int? {
        let state = state
        for source in nextSource..<state.table.possibleSources.upperBound {
            // Prefetch the first cache line only: most data sources need no other.
            state.table.prefetchHead(source + FlowTable.headsAhead)
            let ahead = source + FlowTableReader.flowsAhead
            if state.table.hasFlows(ahead), state.table.rateMax(of: ahead, at: instant, &scale) >= minimum {
                state.table.prefetchFlows(ahead)
            }
            guard state.table.hasFlows(source) else { continue }
            guard state.isRate, state.table.rateMax(of: source, at: instant, &scale) < minimum else {
                nextSource = source + 1
                return source
            }
            hasSkipped = true
        }
        return nil
    }

    /// Appends a data source's flows of at least this value, shown or not, which is faster than ranking them.
    /// - Returns: false, without appending any, if the values are not rates: these are no faster to read unranked.
    package mutating func copyUnranked(
        of source: Int, atLeast minimum: Double, to flows: inout Slab<FlowCandidate>, keys: inout FlowKeyStore
    ) -> Bool {
        guard state.isRate else { return false }
        let factor = state.table.scale(of: source, at: instant, after: &scale)
        var next = state.table[source]
        while let chunk = next {
            chunk.lines.usedPlaces.forEachBit { index in
                let entry = chunk.lines[entry: index]
                let value = entry.weight * factor
                guard value >= minimum else {
                    hasSkipped = true
                    return
                }
                flows.append(candidate(entry, chunk.number &* FlowChunks.places &+ index, source, value, &keys))
            }
            next = state.table.follower(of: chunk)
        }
        return true
    }

    /// Appends the flows of at least this value that a data source shows.
    package mutating func copyShown(
        of source: Int, atLeast minimum: Double, to flows: inout Slab<FlowCandidate>, keys: inout FlowKeyStore
    ) {
        var scale = scale
        var hasSkipped = hasSkipped
        forEachShown(of: source, &scale) { place, value in
            guard value >= minimum else {
                hasSkipped = true
                return
            }
            flows.append(candidate(state.table.chunks[entry: place], place, source, value, &keys))
        }
        self.hasSkipped = hasSkipped
    }

    @inline(__always)
    private func candidate(
        _ entry: FlowTable.Entry, _ place: Int, _ source: Int, _ value: Double, _ keys: inout FlowKeyStore
    )
        -> FlowCandidate
    {
        FlowCandidate(
            key: keys.add(entry, of: state.table), source: UInt16(truncatingIfNeeded: source),
            slot: Int32(truncatingIfNeeded: place),
            value: value)
    }

    @inline(__always)
    private func forEachShown(
        of source: Int, _ scale: inout FlowTable.Scale, _ body: (_ place: Int, _ value: Double) -> Void
    ) {
        if state.isRate {
            let factor = state.table.scale(of: source, at: instant, after: &scale)
            state.table.forEachShown(of: source, at: instant) {
                body($0, state.table.chunks[entry: $0].weight * factor)
            }
        } else {
            for reading in state.shown(source: source, at: instant) { body(reading.place, reading.value) }
        }
    }
}

extension Agent {
    /// The key and all values of a candidate. The agent must not have changed since it was copied.
    package func reading(of candidate: FlowCandidate, flow: Int, at instant: Instant) -> FlowReading? {
        self.flow(flow).map {
            $0.whole($0.reading(Int(candidate.slot), at: instant.nanoseconds), at: instant.nanoseconds)
        }
    }
}
