// Numbers the events and flow records of all shards, and lets clients wait for new ones.

package import FlowExport
package import ShardEngine

package struct EventLog: EventSink {
    package let events: RecordLog<ThresholdEvent>
    package let flows: RecordLog<FlowRecord>
    /// Separate, because flow records are far more frequent and would displace the events.
    private let recentEvents = RecentRecords(), recentFlows = RecentRecords()
    /// Sends flow records to collectors; nil where another process does that.
    package let exports: FlowExports?

    package init(events: Retention, flows: Retention, exports: FlowExports? = nil) {
        self.exports = exports
        self.events = RecordLog(events)
        self.flows = RecordLog(flows)
    }

    /// Retains these numbers of records, whatever their size.
    package init(eventsMax: Int, flowsMax: Int) {
        self.init(events: Retention(countMax: eventsMax), flows: Retention(countMax: flowsMax))
    }

    package func accept(_ outbox: Outbox, of shard: Int) {
        take(outbox.events, outbox.flows, eventsLost: outbox.eventsLost, flowsLost: outbox.flowsLost)
        append(RecordLoss(countedIn: outbox))
    }

    /// Notifies the clients of a loss when they have read the records before it.
    package func append(_ loss: RecordLoss) {
        events.appendLoss(of: loss.events)
        flows.appendLoss(of: loss.flows)
    }

    /// Numbers records, and passes on those for collectors.
    private func take(_ events: [ThresholdEvent], _ flows: [FlowRecord], eventsLost: UInt64, flowsLost: UInt64) {
        exports?.offer(flows)
        number(events, flows, eventsLost: eventsLost, flowsLost: flowsLost)
    }

    private func number(_ events: [ThresholdEvent], _ flows: [FlowRecord], eventsLost: UInt64, flowsLost: UInt64) {
        if !events.isEmpty || eventsLost > 0 { self.events.append(events, lost: eventsLost) }
        let logged = flows.filter(\.isLogged)
        if !logged.isEmpty || flowsLost > 0 { self.flows.append(logged, lost: flowsLost) }
    }

    // MARK: In a cluster

    /// The part of a report that was not processed before. After a worker's death its replica may repeat what the worker had
    /// reported already, and after the death of a leader all workers may.
    package func fresh(_ outbox: Outbox) -> Outbox {
        Outbox(
            events: recentEvents.new(outbox.events), flows: recentFlows.new(outbox.flows), eventsLost: outbox.eventsLost,
            flowsLost: outbox.flowsLost, gaps: outbox.gaps)
    }

    /// Adds new records on the leader.
    package func append(_ fresh: Outbox) {
        recentEvents.note(fresh.events)
        recentFlows.note(fresh.flows)
        take(fresh.events, fresh.flows, eventsLost: fresh.eventsLost, flowsLost: fresh.flowsLost)
    }

    /// Adds records that the leader has numbered. Only the leader sends records to collectors.
    package func follow(_ outbox: Outbox) {
        recentEvents.note(outbox.events)
        recentFlows.note(outbox.flows)
        number(outbox.events, outbox.flows, eventsLost: outbox.eventsLost, flowsLost: outbox.flowsLost)
    }

    /// Sets the numbers of the next records.
    package func goOn(event: Int64, flow: Int64) {
        events.goOn(at: event)
        flows.goOn(at: flow)
    }

    /// An empty log of the same capacity, which collects the records of a leader.
    package func makeEmpty() -> EventLog { EventLog(events: events.retention, flows: flows.retention) }

    /// Takes the records of a leader in place of its own.
    package func replace(with other: EventLog) {
        events.replace(with: other.events)
        flows.replace(with: other.flows)
        recentEvents.note(events.kept.map(\.record))
        recentFlows.note(flows.kept.map(\.record))
    }

    /// The records that another log lacks, as an outbox that counts them as lost.
    package func losses(comparedTo other: EventLog) -> Outbox {
        Outbox(eventsLost: events.countMissing(from: other.events), flowsLost: flows.countMissing(from: other.flows))
    }

    // MARK: Queries

    /// Events, newest first.
    /// - Parameters:
    ///   - id: only events with a higher number; nil for all that are kept.
    ///   - thresholds: only events of these thresholds; empty for all.
    ///   - limit: largest number of events: the oldest after `id`, or the newest when `id` is nil.
    ///   - timeout: how long to wait if there are none.
    package func events(
        after id: Int64?, thresholds: Set<String>, limit: Int?, timeout: Duration
    ) async -> [Numbered<ThresholdEvent>] {
        await events.records(.init(after: id, limit: limit, subjects: thresholds), timeout: timeout)
    }

    /// Records of logged flows, newest first; parameters as for `events`.
    package func flows(after id: Int64?, names: Set<String>, limit: Int?, timeout: Duration) async -> [Numbered<FlowRecord>] {
        await flows.records(.init(after: id, limit: limit, subjects: names), timeout: timeout)
    }

    /// Answers all waiting queries without records.
    package func dismissWaiting() {
        events.dismissWaiting()
        flows.dismissWaiting()
    }

    /// Ends all waiting queries; later ones return at once.
    package func close() {
        events.close()
        flows.close()
    }
}

extension RecordLog where Record: Hashable {
    /// Without the records that the other log would have evicted by now.
    fileprivate func countMissing(from other: RecordLog) -> UInt64 {
        let theirs = other.kept, known = Set(theirs.map(\.record))
        let firstID = other.discarded.isEmpty ? 0 : theirs.first?.id ?? 0
        return UInt64(kept.count { $0.id >= firstID && !known.contains($0.record) })
    }
}
