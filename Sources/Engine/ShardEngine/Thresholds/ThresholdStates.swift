// The states of all thresholds at one agent.
//
//               value > level, filter holds: event
//     armed ───────────────────────────────────────▶ triggered ─┐ value > level
//       ▲                                               │   ▲   │
//       └───────────────────────────────────────────────┘   └───┘
//         value ≤ level, or none, for the whole timeout
//
// Only triggered states are stored; everything else is armed. Nobody checks a value between two samples, though it may fall
// (rates decay) or disappear (values expire). But the last sample determines when the value will have fallen to the level
// unless another sample arrives. So a state is just that time, and the next sample derives from it what has happened meanwhile.
// Nothing depends on when states are checked: neither on the machine's clock nor on clean-ups.

internal import AgentRecords

struct ThresholdStates {
    /// Identifies a value that thresholds watch.
    struct Key: Hashable {
        /// Index in `ThresholdWatch.values`.
        var value: Int32
        /// Index of the data source in the agent's `sources`.
        let source: Int32
        /// The seeded hash of the flow's key; 0 for a value of the whole data source.
        let flow: UInt64

        init(value: Int, source: Int, flow: UInt64 = 0) {
            self.value = Int32(truncatingIfNeeded: value)
            self.source = Int32(truncatingIfNeeded: source)
            self.flow = flow
        }
    }

    struct State {
        /// Index of the threshold in the shard's list.
        fileprivate(set) var threshold: Int
        /// The first instant at which the value is at or below the level, unless a sample comes before.
        /// Unit: nanoseconds since the Unix epoch.
        fileprivate(set) var belowFrom: Int64

        func isArmed(at instant: Int64, timeout: Int64) -> Bool { instant >= belowFrom && instant - belowFrom >= timeout }
    }

    /// The triggered states of one value.
    struct Triggered {
        /// Sorted by threshold.
        fileprivate(set) var states: [State]
        /// The flow's packed key, since other processes hash it differently; nil for a value of the whole data source.
        let flowKey: [UInt8]?
    }

    private(set) var values: [Key: Triggered] = [:]
    /// Total number of states.
    private(set) var count = 0
    /// The earliest time at which any state may be armed again.
    private var firstArming = Int64.max
    /// Supersets of the keys' values and data sources, modulo 64. They shrink only when the states are rebuilt.
    private var valueBits: UInt64 = 0, sourceBits: UInt64 = 0

    static func bit(_ index: Int) -> UInt64 { 1 &<< UInt64(truncatingIfNeeded: index) }

    /// False if there is certainly nothing to rearm, so that one triggered threshold does not slow down all samples of the agent.
    /// - Parameter values: the `bit` of each watched value in question.
    @inline(__always)
    func mayBeTriggered(at source: Int, values: UInt64 = .max) -> Bool {
        count > 0 && valueBits & values != 0 && sourceBits & ThresholdStates.bit(source) != 0
    }

    /// Updates the states of a value after a sample.
    /// - Parameters:
    ///   - value: nil if the value has disappeared.
    ///   - belowFrom: returns when the value will have fallen to a level below it, or disappeared, if no sample arrives.
    /// - Returns: the states that are still triggered.
    mutating func follow(
        _ key: Key, _ value: Double?, at arrival: Int64, of thresholds: [ActiveThreshold], belowFrom: (_ level: Double) -> Int64
    ) -> [State] {
        guard count > 0, let index = values.index(forKey: key) else { return [] }
        let before = values.values[index].states.count
        firstArming = min(
            firstArming, values.values[index].states.follow(value, at: arrival, of: thresholds, belowFrom: belowFrom))
        let states = values.values[index].states
        count -= before - states.count
        if states.isEmpty { values.remove(at: index) }
        return states
    }

    /// Marks a threshold as triggered. False when there is no room for another state: then there is no event either.
    mutating func trigger(
        _ key: Key, _ threshold: Int, at arrival: Int64, until belowFrom: Int64, of thresholds: [ActiveThreshold], flowKey: [UInt8]? = nil
    ) -> Bool {
        if count >= Limits.thresholdStatesPerAgent {
            removeArmed(asOf: arrival, thresholds)
            guard count < Limits.thresholdStatesPerAgent else { return false }
        }
        return add(key, State(threshold: threshold, belowFrom: belowFrom), timeout: thresholds[threshold].timeout, flowKey: flowKey)
    }

    /// Removes states that are armed again. This frees memory and changes no answer.
    mutating func removeArmed(asOf instant: Int64, _ thresholds: [ActiveThreshold]) {
        guard firstArming <= instant else { return }
        let before = values
        self = ThresholdStates()
        for (key, triggered) in before {
            for state in triggered.states where !state.isArmed(at: instant, timeout: thresholds[state.threshold].timeout) {
                _ = add(key, state, timeout: thresholds[state.threshold].timeout, flowKey: triggered.flowKey)
            }
        }
    }

    /// Moves states to the new indices of their thresholds, and drops those of removed thresholds.
    mutating func rearrange(_ newPlaces: [Int: Int], _ thresholds: [ActiveThreshold], _ watch: ThresholdWatch) {
        guard count > 0 else { return }
        let before = values
        self = ThresholdStates()
        for (key, triggered) in before {
            for state in triggered.states {
                guard let place = newPlaces[state.threshold] else { continue }
                var key = key
                key.value = Int32(truncatingIfNeeded: watch.valueOfThreshold[place])
                _ = add(
                    key, State(threshold: place, belowFrom: state.belowFrom), timeout: thresholds[place].timeout, flowKey: triggered.flowKey
                )
            }
        }
    }

    /// Restores a state from a snapshot.
    /// - Returns: false if there is one already.
    mutating func restore(_ key: Key, _ threshold: Int, _ belowFrom: Int64, timeout: Int64, flowKey: [UInt8]?) -> Bool {
        add(key, State(threshold: threshold, belowFrom: belowFrom), timeout: timeout, flowKey: flowKey)
    }

    private mutating func add(_ key: Key, _ state: State, timeout: Int64, flowKey: [UInt8]?) -> Bool {
        var states = values[key]?.states ?? []
        let place = states.firstIndex { $0.threshold >= state.threshold } ?? states.count
        if place < states.count, states[place].threshold == state.threshold { return false }
        states.insert(state, at: place)
        values[key] = Triggered(states: states, flowKey: flowKey)
        count += 1
        valueBits |= ThresholdStates.bit(Int(key.value))
        sourceBits |= ThresholdStates.bit(Int(key.source))
        firstArming = min(firstArming, state.belowFrom.addingSaturated(timeout))
        return true
    }
}

extension [ThresholdStates.State] {
    /// Updates the states after a sample, and removes those that are armed again.
    /// - Returns: the earliest time at which one of the others may be armed again.
    fileprivate mutating func follow(
        _ value: Double?, at arrival: Int64, of thresholds: [ActiveThreshold], belowFrom: (_ level: Double) -> Int64
    ) -> Int64 {
        var left = 0, firstArming = Int64.max
        for place in indices {
            var state = self[place]
            let level = thresholds[state.threshold].level, timeout = thresholds[state.threshold].timeout
            let isAbove = value.map { $0 > level } ?? false
            if !isAbove { state.belowFrom = Swift.min(state.belowFrom, arrival) }
            if state.isArmed(at: arrival, timeout: timeout) { continue }
            if isAbove { state.belowFrom = belowFrom(level) }
            firstArming = Swift.min(firstArming, state.belowFrom.addingSaturated(timeout))
            self[left] = state
            left += 1
        }
        removeSubrange(left...)
        return firstArming
    }
}

extension Int64 {
    /// A time plus a duration, or the latest possible time. The duration must not be negative.
    func addingSaturated(_ duration: Int64) -> Int64 {
        let (sum, overflow) = addingReportingOverflow(duration)
        return overflow ? .max : sum
    }
}
