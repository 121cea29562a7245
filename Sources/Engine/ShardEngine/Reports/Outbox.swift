// Reports that a shard makes on its own: exceeded thresholds and logged flows.

/// Reports that have not been collected yet. Bounded: what does not fit is counted.
package struct Outbox: Sendable {
    package private(set) var events: [ThresholdEvent] = []
    package private(set) var flows: [FlowRecord] = []
    package private(set) var eventsLost: UInt64 = 0
    package private(set) var flowsLost: UInt64 = 0

    /// Limit for events and for flows each: far more than a batch of datagrams causes, so it is only reached when
    /// nobody collects them.
    static let countMax = 65_536

    package init(events: [ThresholdEvent] = [], flows: [FlowRecord] = [], eventsLost: UInt64 = 0, flowsLost: UInt64 = 0)
    {
        self.events = events
        self.flows = flows
        self.eventsLost = eventsLost
        self.flowsLost = flowsLost
    }

    package var isEmpty: Bool { events.isEmpty && flows.isEmpty && eventsLost == 0 && flowsLost == 0 }

    mutating func add(_ event: ThresholdEvent) {
        if events.count < Outbox.countMax { events.append(event) } else { eventsLost &+= 1 }
    }

    mutating func add(_ flow: FlowRecord) {
        if flows.count < Outbox.countMax { flows.append(flow) } else { flowsLost &+= 1 }
    }

    /// Sorts the events from this index on by the names of their thresholds.
    mutating func sortEvents(from first: Int) { events[first...].sort { $0.threshold < $1.threshold } }

    mutating func noteLostEvent() { eventsLost &+= 1 }
}

/// Receives the reports of shards. Called on the shards' threads, so it must return quickly.
package protocol EventSink: Sendable {
    func accept(_ outbox: Outbox, of shard: Int)
}
