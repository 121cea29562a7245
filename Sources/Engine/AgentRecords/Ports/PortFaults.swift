// The abnormal conditions of one port, with the time at which each began.

package struct PortFault: Sendable, BitwiseCopyable {
    package enum Kind: UInt8, Sendable, BitwiseCopyable {
        /// `value`: packets per second; `reference`: all packets per second of that direction.
        case inputErrors, outputErrors, inputDiscards, outputDiscards
        /// `value`: bits per second; `reference`: the port's speed.
        case inputSaturation, outputSaturation
        /// `value`: PFC frames per second; `reference`: the paused share of the time.
        case pauseReceived, pauseSent
        /// `value`: microwatts; `reference`: the module's minimum, or else the brightest lane.
        case receivePower, transmitPower
    }

    package struct Detail: Equatable, Sendable, BitwiseCopyable {
        /// For optical power.
        package internal(set) var lane: UInt32 = 0
        /// For optical power: whether `reference` is the module's minimum.
        package internal(set) var isBelowMinimum = false
        /// For received PFC frames: whether the switch reports a pause storm.
        package internal(set) var isPauseStorm = false

        package init(lane: UInt32 = 0, isBelowMinimum: Bool = false, isPauseStorm: Bool = false) {
            self.lane = lane
            self.isBelowMinimum = isBelowMinimum
            self.isPauseStorm = isPauseStorm
        }
    }

    package let kind: Kind
    /// Unit: nanoseconds since the Unix epoch.
    package let start: Int64
    package let value: Double
    package internal(set) var reference: Double
    package internal(set) var detail: Detail
    /// Number of polls since it was last observed.
    var age: UInt8 = 0

    /// Whether the latest poll did not show it.
    package var isFading: Bool { age > 1 }
}

package struct PortFaults: Sendable {
    package internal(set) var active: [PortFault] = []
    /// The last changes between up and not up, oldest first. Unit: nanoseconds since the Unix epoch.
    package internal(set) var transitions: [Int64] = []

    package init() {}

    static let transitionsMax = 16
    /// How long transitions count. Unit: nanoseconds.
    package static let transitionLifetime: Int64 = 600_000_000_000

    package mutating func note(
        _ kind: PortFault.Kind, _ value: Double, of reference: Double, detail: PortFault.Detail = .init(),
        at arrival: Int64
    ) {
        let index = active.firstIndex { $0.kind == kind }
        let fault = PortFault(
            kind: kind, start: index.map { active[$0].start } ?? arrival, value: value, reference: reference,
            detail: detail)
        if let index { active[index] = fault } else { active.append(fault) }
    }

    var withPausesReversed: PortFaults {
        let reversed = active.map { fault -> PortFault in
            let kind: PortFault.Kind =
                fault.kind == .pauseSent ? .pauseReceived : fault.kind == .pauseReceived ? .pauseSent : fault.kind
            return PortFault(
                kind: kind, start: fault.start, value: fault.value, reference: fault.reference, detail: fault.detail,
                age: fault.age)
        }
        var faults = self
        faults.active = reversed
        return faults
    }

    package mutating func noteTransition(at arrival: Int64) {
        if transitions.count >= PortFaults.transitionsMax { transitions.removeFirst() }
        transitions.append(arrival)
    }

    /// Called after each poll. A fault survives one poll without it, so that an intermittent one is a single problem.
    package mutating func expire(at arrival: Int64) {
        for index in active.indices { active[index].age += 1 }
        active.removeAll { $0.age > 2 }
        if let last = transitions.last, arrival - last > PortFaults.transitionLifetime { transitions = [] }
    }
}
