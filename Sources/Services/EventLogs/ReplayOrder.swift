// Gives the events and flow records of a replayed capture the same order every time. Shards run in parallel, so their
// reports arrive in any order; here they wait until all shards have reached the same moment of the capture.

internal import Bytes
package import ShardEngine
internal import Synchronization

package final class ReplayOrder: EventSink {
    private struct Held {
        var events: [ThresholdEvent] = [], flows: [FlowRecord] = []
        var eventsLost: UInt64 = 0, flowsLost: UInt64 = 0
        var gaps = Outbox.Gaps()
    }

    private let log: EventLog
    /// nil after the end of the capture.
    private let held = Mutex<Held?>(Held())

    /// Bounds the memory for a capture whose clock stands still.
    private static let heldMax = 1 << 18

    package init(_ log: EventLog) { self.log = log }

    package func accept(_ outbox: Outbox, of shard: Int) {
        let count = held.withLock { held in
            held?.events += outbox.events
            held?.flows += outbox.flows
            held?.eventsLost &+= outbox.eventsLost
            held?.flowsLost &+= outbox.flowsLost
            held?.gaps.formUnion(outbox.gaps)
            return held.map { $0.events.count + $0.flows.count }
        }
        guard let count else { return log.accept(outbox, of: shard) }
        if count > ReplayOrder.heldMax { release() }
    }

    /// Passes on what the shards have reported. Call it when all of them have processed the same datagrams.
    /// - Parameter isLast: whether later reports pass at once.
    package func release(isLast: Bool = false) {
        held.withLock { held in
            guard let all = held else { return }
            held = isLast ? nil : Held()
            let events = all.events.sorted {
                ($0.time, $0.agent, $0.source, $0.threshold, $0.flowKey ?? "") < (
                    $1.time, $1.agent, $1.source, $1.threshold, $1.flowKey ?? ""
                )
            }
            let flows = all.flows.sorted {
                ($0.end, $0.agent, $0.source, $0.name, $0.flowKey, $0.start) < (
                    $1.end, $1.agent, $1.source, $1.name, $1.flowKey, $1.start
                )
            }
            log.accept(
                Outbox(
                    events: events, flows: flows, eventsLost: all.eventsLost, flowsLost: all.flowsLost, gaps: all.gaps),
                of: 0)
        }
    }
}
