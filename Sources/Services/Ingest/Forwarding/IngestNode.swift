// An ingest node as a member of the cluster: it follows the leader's orders and sends heartbeats. The counterpart of
// `WorkerNode`.

package import Clocks
internal import ClusterRPC
package import DatagramForwarding
internal import Definitions
package import Membership
internal import Queries
internal import Synchronization
internal import Wire

package final class IngestNode: MemberDuties {
    package let counters: IngestCounters
    private let collectors: DatagramForwarder
    private let clock: StateClock
    private let isCapture: Bool
    private let state = Mutex(State())

    private struct State {
        var terms: ClusterTerms?
        var waiting: CheckedContinuation<ClusterTerms?, Never>?
        var isStopped = false
        var forwarder: ShardForwarder?
        /// nil for a capture or the simulator.
        var port: SFlowPort?
        var map: ShardMap?
        var watermark: Int64 = 0
        var isLeaving = false
        /// The version of the forwarding definitions, and why they could not be used.
        var definitionsVersion: UInt64 = 0, error: String?
        var lastLoad = (load: MemberLoad(), at: monotonicNow)
    }

    package init(clock: StateClock, isCapture: Bool, allowLists: AllowLists, collectors: DatagramForwarder) {
        self.collectors = collectors
        counters = IngestCounters(allowLists: allowLists)
        self.clock = clock
        self.isCapture = isCapture
    }

    /// The forwarder, once it has been started.
    package var forwarder: ShardForwarder? { state.withLock { $0.forwarder } }
    package var isForwarding: Bool { forwarder?.epoch ?? 0 > 0 && port?.isOpen != false }
    private var port: SFlowPort? { state.withLock { $0.port } }

    /// The cluster's settings; waits until they have arrived. nil after `stopWaiting`.
    package var terms: ClusterTerms? {
        get async {
            await withCheckedContinuation { continuation in
                let (isOver, known) = state.withLock { state in
                    let isOver = state.terms != nil || state.isStopped
                    if !isOver { state.waiting = continuation }
                    return (isOver, state.terms)
                }
                if isOver { continuation.resume(returning: known) }
            }
        }
    }

    package func stopWaiting() {
        let waiting = state.withLock { state in
            state.isStopped = true
            defer { state.waiting = nil }
            return state.waiting
        }
        waiting?.resume(returning: nil)
    }

    package func begin(_ forwarder: ShardForwarder, port: SFlowPort?) {
        let map = state.withLock { state in
            state.forwarder = forwarder
            state.port = port
            return state.map
        }
        if let map { forwarder.adopt(map) }
    }

    /// Fixes the time for the heartbeats, once everything has been processed.
    package func hold(at time: Int64) { state.withLock { $0.watermark = time } }

    /// Marks the node as leaving: everything received has been sent, and nothing more will follow.
    package func leave() { state.withLock { $0.isLeaving = true } }

    package func follow(_ order: MemberOrder) async {
        switch order {
        case .welcome(let terms):
            let waiting = state.withLock { state -> CheckedContinuation<ClusterTerms?, Never>? in
                guard state.terms == nil else { return nil }
                state.terms = terms
                defer { state.waiting = nil }
                return state.waiting
            }
            waiting?.resume(returning: terms)
            port?.open()
        case .map(let map):
            let forwarder = state.withLock { state in
                state.map = map
                return state.forwarder
            }
            forwarder?.adopt(map)
        case .definitions(let version, let document):
            let error = adoptForwarding(document)
            state.withLock { ($0.definitionsVersion, $0.error) = (version, error.map { "invalid forwarding definitions: \($0)" }) }
        case .tenantPorts(let message): if let ports = try? message.decode([TenantPort].self) { collectors.set(ports) }
        case .taken, .heard, .acting, .settled, .released, .refused, .deviceNames, .identity, .outbound, .dataPath: break
        }
    }

    /// On a shared port, an admitted node takes over. Otherwise nobody does, so the node goes on while it loses nothing, as it
    /// does without any coordinator.
    package func noteRefusal() {
        guard let port else { return }
        if port.isShared || forwarder?.reachesAllWorkers == false { port.close() }
    }

    /// - Returns: the first error; the other definitions are active.
    private func adoptForwarding(_ text: [UInt8]) -> DefinitionError? {
        do {
            var set = DefinitionSet.empty
            let errors = set.restore(try DefinitionDocument(text: text, sizeMax: text.count), reservedMetricNames: [])
            collectors.set(set)
            return errors.first
        } catch {
            return error
        }
    }

    package var forwarding: [ForwardingStatistics] { collectors.statistics }

    package var admission: Admission? { counters.allowLists.admission }

    package var listener: SFlowListener? { counters.listener }

    package func heartbeat() async -> Heartbeat {
        var heartbeat = Heartbeat()
        let received = counters.snapshot
        let forwarder = forwarder
        let forwarded = forwarder?.counters ?? ShardForwarder.Counters()
        let waiting = forwarder?.waitingCount ?? 0
        let lag = forwarder?.lag ?? .zero
        let now = clock.now
        // Read the epoch after the report on incomplete copies, which must not be older than this map.
        heartbeat.epoch = forwarder?.epoch ?? 0
        heartbeat.short = forwarder?.shortCopies ?? ShortReport()
        heartbeat.workerLinks = forwarder?.linkStates ?? [:]
        state.withLock { state in
            heartbeat.lagMilliseconds = lag.milliseconds
            heartbeat.settledEpoch = forwarder?.settledEpoch ?? 0
            (heartbeat.definitionsVersion, heartbeat.error) = (state.definitionsVersion, state.error)
            heartbeat.isDraining = state.isLeaving
            heartbeat.load.datagrams = received.datagramsReceived
            heartbeat.load.bytes = received.bytesReceived
            heartbeat.load.droppedByKernel = received.droppedByKernel
            heartbeat.load.dropped = forwarded.queueFull &+ forwarded.ownerGone &+ forwarded.noOwner &+ received.droppedByKernel
            heartbeat.load.thinned = forwarded.thinned
            heartbeat.load.queued = waiting
            if !isCapture { state.watermark = now - Int64(lag.milliseconds) * 1_000_000 }
            heartbeat.sourceTime = SourceTime(isCapture: isCapture, watermark: state.watermark)
            heartbeat.load.setRates(since: &state.lastLoad, now: monotonicNow)
        }
        return heartbeat
    }
}
