// Reports that a shard makes on its own: exceeded thresholds and logged flows.

/// Reports that have not been collected yet. Bounded: what does not fit is counted.
package struct Outbox: Sendable {
    /// The logs whose clients miss a record. The counts also include refused events and records that are only exported.
    package struct Gaps: Hashable, Sendable {
        package var inEvents = false
        package var inFlows = false

        package init() {}

        package mutating func formUnion(_ other: Gaps) {
            if other.inEvents { inEvents = true }
            if other.inFlows { inFlows = true }
        }
    }

    package private(set) var events: [ThresholdEvent] = []
    package private(set) var flows: [FlowRecord] = []
    package private(set) var eventsLost: UInt64 = 0
    package private(set) var flowsLost: UInt64 = 0
    package private(set) var gaps = Gaps()

    /// Limit for events and for flows each: far more than a batch of datagrams causes, so it is only reached when
    /// nobody collects them.
    static let countMax = 65_536

    /// - Parameter gaps: by default, every lost record leaves one.
    package init(
        events: [ThresholdEvent] = [], flows: [FlowRecord] = [], eventsLost: UInt64 = 0, flowsLost: UInt64 = 0,
        gaps: Gaps? = nil
    ) {
        self.events = events
        self.flows = flows
        self.eventsLost = eventsLost
        self.flowsLost = flowsLost
        self.gaps.inEvents = gaps?.inEvents ?? (eventsLost > 0)
        self.gaps.inFlows = gaps?.inFlows ?? (flowsLost > 0)
    }

    package var isEmpty: Bool { events.isEmpty && flows.isEmpty && eventsLost == 0 && flowsLost == 0 }

    mutating func add(_ event: ThresholdEvent) {
        if events.count < Outbox.countMax { return events.append(event) }
        eventsLost &+= 1
        gaps.inEvents = true
    }

    mutating func add(_ flow: FlowRecord) {
        if flows.count < Outbox.countMax { return flows.append(flow) }
        flowsLost &+= 1
        if flow.isLogged { gaps.inFlows = true }
    }

    /// Sorts the events from this index on by the names of their thresholds.
    mutating func sortEvents(from first: Int) { events[first...].sort { $0.threshold < $1.threshold } }

    /// Counts an event for which no threshold state is left. It leaves no gap: the next sample is tested again.
    mutating func noteRefusedEvent() { eventsLost &+= 1 }
}

/// Receives the reports of shards. Called on the shards' threads, so it must return quickly.
package protocol EventSink: Sendable {
    func accept(_ outbox: Outbox, of shard: Int)
}
