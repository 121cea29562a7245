// Forwards received datagrams to other collectors (`/forwarding`, `/tenant`). The receiving threads only check for
// loops and copy them into a bounded queue; everything else happens on one thread of its own, so that no destination
// can delay ingest.

package import Bytes
internal import Clocks
package import Datagrams
package import Definitions
internal import Glibc
package import Membership
package import Queries
internal import SFlow
internal import Synchronization

package final class DatagramForwarder: Sendable {
    /// Where this process receives sFlow.
    package struct Listener: Sendable {
        /// nil for all addresses.
        let address: IPAddress?
        let port: Int

        package init(address: IPAddress?, port: Int) { (self.address, self.port) = (address, port) }
    }

    private struct Configuration {
        var collectors: [String: ForwardingDefinition] = [:], tenants: [String: TenantDefinition] = [:]
        var ports: [TenantPort] = []
        var listener: Listener?
        var hasStarted = false
        var targets = ForwardingTargets()
    }

    private struct Queue {
        var list = DatagramList()
        var hasThread = false, isStopping = false
    }

    private let configuration = Mutex(Configuration())
    private let queue = Mutex(Queue())
    private let recent = Mutex(RecentDatagrams())
    /// Whether there are targets; all that ingest pays while there are none.
    private let isActive = Atomic<Bool>(false)
    private let hasWork = Semaphore(), hasStopped = Semaphore()
    private let isLive: Bool
    private let nodeName: String?

    /// About a tenth of a second at 250,000 datagrams per second.
    private static let queueBytesMax = 32 << 20, queueDatagramsMax = 1 << 17

    /// - Parameters:
    ///   - isLive: false for a capture or the simulator, which wait for room in the queue instead of losing datagrams.
    ///   - nodeName: distinguishes the tenants' sub-agents of different ingest nodes; nil in a single server.
    package init(isLive: Bool, nodeName: String? = nil) {
        self.isLive = isLive
        self.nodeName = nodeName
    }

    /// Starts forwarding what passes through the returned sink on its way to `sink`.
    package func start(before sink: any DatagramSink, listener: Listener?) -> any DatagramSink {
        configure { ($0.listener, $0.hasStarted) = (listener, true) }
        return Tee(forwarder: self, next: sink)
    }

    /// Whether a received datagram is one that was forwarded a moment ago. It must be neither forwarded nor processed
    /// again.
    package func isLooping(_ datagram: RawSpan, from source: IPAddress, at arrival: Int64) -> Bool {
        guard isLive, isActive.load(ordering: .relaxed), !recent.withLock({ $0.insert(datagram, at: arrival) }) else {
            return false
        }
        let agent = DatagramForwarder.agent(of: datagram, from: source)
        for (destination, agents) in targets.collectors.values where agents.isEmpty || agents.contains(agent) {
            destination.count { $0.looped += 1 }
        }
        return true
    }

    /// What Weir cannot decode, such as sFlow version 4, may still be of use to the other collector.
    private static func agent(of datagram: RawSpan, from source: IPAddress) -> IPAddress {
        (try? readAgent(datagram, udpSource: source)) ?? source
    }

    /// Sends what is queued and ends the thread. Blocks; the source must have stopped.
    package func stop() {
        let hasThread = queue.withLock { queue in
            queue.isStopping = true
            return queue.hasThread
        }
        guard hasThread else { return }
        hasWork.signal()
        hasStopped.wait()
    }

    package func set(_ definitions: DefinitionSet) {
        configure { ($0.collectors, $0.tenants) = (definitions.forwardings.dictionary, definitions.tenants.dictionary) }
    }

    package func set(_ ports: [TenantPort]) {
        if configuration.withLock({ $0.ports != ports }) { configure { $0.ports = ports } }
    }

    package var statistics: [ForwardingStatistics] {
        targets.destinations.map(\.statistics).ordered {
            ($0.name, $0.isTenant ? 1 : 0) < ($1.name, $1.isTenant ? 1 : 0)
        }
    }

    private var targets: ForwardingTargets { configuration.withLock { $0.targets } }

    private func configure(_ change: (inout Configuration) -> Void) {
        configuration.withLock { configuration in
            change(&configuration)
            guard configuration.hasStarted else { return }
            let old = configuration.targets
            let listener = configuration.listener
            let ports = configuration.ports
            func destination(_ name: String, _ collector: CollectorEndpoint, isTenant: Bool) -> Destination {
                let existing = isTenant ? old.tenants[name]?.destination : old.collectors[name]?.destination
                if let existing, existing.collector == collector { return existing }
                return Destination(
                    collector, listener: listener,
                    statistics: existing?.statistics ?? .init(name: name, isTenant: isTenant))
            }
            let corePorts = Set(ports.lazy.filter(\.isCore).map { TenantFilter.Port(agent: $0.agent, key: $0.ifIndex) })
            var targets = ForwardingTargets()
            for (name, definition) in configuration.collectors {
                targets.collectors[name] = (
                    destination(name, definition.collector, isTenant: false), PrefixSet(definition.agents)
                )
            }
            for (name, definition) in configuration.tenants {
                let filter = TenantFilter(definition, known: ports, corePorts: corePorts)
                targets.tenants[name] = (destination(name, definition.collector, isTenant: true), filter)
            }
            configuration.targets = targets
            isActive.store(!targets.isEmpty, ordering: .relaxed)
        }
    }

    private struct Tee: DatagramSink {
        let forwarder: DatagramForwarder, next: any DatagramSink

        var shardCount: Int { next.shardCount }

        func accept(_ batches: [DatagramBatch]) {
            if forwarder.isActive.load(ordering: .relaxed) { batches.forEach(forwarder.enqueue) }
            next.accept(batches)
        }
    }

    private func enqueue(_ batch: DatagramBatch) {
        while !tryEnqueue(batch) {
            guard !isLive else {
                for destination in targets.destinations {
                    destination.count { $0.dropped += UInt64(batch.envelopes.count) }
                }
                return
            }
            usleep(1000)
        }
    }

    private func tryEnqueue(_ batch: DatagramBatch) -> Bool {
        queue.withLock { queue in
            let count = queue.list.entries.count
            guard queue.list.bytes.count < DatagramForwarder.queueBytesMax, count < DatagramForwarder.queueDatagramsMax
            else {
                return false
            }
            for envelope in batch.envelopes {
                batch.withBytes(of: envelope) {
                    queue.list.append($0, agent: DatagramForwarder.agent(of: $0, from: envelope.udpSource))
                }
            }
            if !queue.hasThread { startThread(named: "weir-forward") { [self] in run() } }
            queue.hasThread = true
            if count == 0 { hasWork.signal() }
            return true
        }
    }

    private func run() {
        var pass = ForwardingPass(nodeName: nodeName)
        var list = DatagramList()
        var isStopping = false
        while !isStopping {
            hasWork.wait()
            queue.withLock { queue in
                swap(&queue.list, &list)
                isStopping = queue.isStopping
            }
            pass.forward(list, to: targets) { built in
                let now = SteadyClock.now
                for entry in built.entries {
                    built.withBytes(of: entry) { bytes in _ = recent.withLock { $0.insert(bytes, at: now) } }
                }
            }
            // Under load, let the queue fill: the more datagrams there are, the more of them share a system call.
            if isLive, list.entries.count >= SendPlan.segmentedBatchMin { usleep(2000) }
            list.removeAll()
        }
        hasStopped.signal()
    }
}
