// Whether Weir itself can hear the network. Its own outage is one problem, whatever the number of switches that it
// hides.

internal import AgentCoverage
internal import Bytes
internal import JSON

/// What Weir knows about its own processes at one poll.
package struct CollectorStatus: Sendable {
    package struct IngestNode: Sendable {
        package let name: String
        /// False while it does not respond, or does not pass its datagrams on.
        package let isReceiving: Bool

        package init(name: String, isReceiving: Bool) {
            self.name = name
            self.isReceiving = isReceiving
        }
    }

    package enum CoordinatorState: Sendable { case up, unknown, gone }

    /// nil in a single server.
    package var ingestNodes: [IngestNode]?
    package var faultyLinks: [FaultyLink] = []
    /// Shards that lack redundancy because their replicas share a machine; nil while a worker's machine is unknown.
    package var colocatedShardCount: Int?
    /// Whether each worker is running, by name. Those that leave in an orderly way are not listed.
    package var workers: [String: Bool] = [:]
    /// By name, including the leader. Those that stop in an orderly way are not listed.
    package var coordinators: [String: CoordinatorState] = [:]
    /// Totals of the datagrams that were received, and that the kernel dropped.
    package var received: UInt64 = 0, dropped: UInt64 = 0
    /// Whether all shards responded, and whether one has lost its state lately.
    package var isComplete = true, isWarming = false
    /// The version of the latest shard map in which a shard lost its state.
    package var lossEpoch: UInt64 = 0
    /// For how long the process was suspended since the last poll. Unit: nanoseconds.
    package var pause: Int64 = 0
    package var hasClockJumped = false
    /// False while the stored inventory cannot be loaded.
    package var hasInventory = true

    package init() {}
}

struct CollectorHealth: Sendable {
    private struct MissingNode {
        let since: Int64
        /// Number of ingest nodes before it went missing.
        let formerCount: Int
        /// Whether it has deregistered, as in a scale-down.
        let isOrderly: Bool
    }

    private struct Outage {
        let start: Int64
        var end: Int64
        var cause: String
        var hasLostData = false
    }

    private var receiving: Set<String> = []
    private var missing: [String: MissingNode] = [:]
    private var last = CollectorStatus()
    private var outage: Outage?
    private var lastPause: Range<Int64>?
    /// Since when nothing but a lack of datagrams suggests an outage.
    private var operationalSince: Int64?
    /// What the previous process or leader stored, until it is known whether the shards have outlived it.
    private var formerListening: Int64?
    /// Outages that were over before they could be reported; the latest few.
    private(set) var pastOutages: [FabricProblem.Past] = []
    /// Since when all datagrams are received and all shards respond; nil during an outage.
    private(set) var healthySince: Int64?

    /// Restarts and failovers take less time than this, and should not page anybody.
    static let delay = 15 * second
    /// A failover, and the age of what the former leader has stored.
    private static let failoverMax = 30 * second
    /// Interruptions that are closer than this are one outage.
    private static let hold = 10 * second

    var record: JSONValue { .array(receiving.union(missing.keys).ordered().map(JSONValue.string)) }

    mutating func restore(ingestNodes: JSONValue?, lastListening: Int64?, at now: Int64) {
        let names = (ingestNodes?.elements ?? []).compactMap(\.text)
        for name in names where !receiving.contains(name) {
            missing[name] = MissingNode(since: now, formerCount: names.count, isOrderly: true)
        }
        formerListening = lastListening
    }

    /// - Parameter oldestArrival: the first datagram that any shard remembers.
    mutating func update(_ status: CollectorStatus, _ liveness: inout Liveness, oldestArrival: Int64?, at now: Int64) {
        defer { last = status }
        recordPauseWithoutLoss(at: now)
        if status.pause > 0 { lastPause = now - status.pause..<now }
        if let former = formerListening, status.isComplete {
            if oldestArrival ?? .max > former, former < now {
                // The former process has run beyond its last record, and far beyond it if its disk was full.
                recordPast(former..<now, "Weir was not running", isUpperBound: true)
            } else if let interval = liveness.expectedIntervals.first,
                now - former > CollectorHealth.failoverMax + interval
            {
                recordPast(
                    former..<now, "No coordinator was the leader, so the network was not checked", hasLostData: false)
            }
            formerListening = nil
        }
        follow(status.ingestNodes, liveness, at: now)
        // Totals fall when an ingest node restarts.
        let dropped = status.dropped - min(status.dropped, last.dropped)
        let received = status.received - min(status.received, last.received)
        let isOverloaded = operationalSince != nil && dropped > received
        let lossyLinks = status.faultyLinks.filter(\.affectsResults)
        let mayMissAnyAgent = isOverloaded || !lossyLinks.isEmpty
        let isBlind = status.ingestNodes != nil && receiving.isEmpty || !missing.isEmpty || mayMissAnyAgent
        let isInterrupted = status.pause > 0 || status.hasClockJumped || operationalSince == nil
        let lastLoss = receiving.isEmpty ? nil : missing.values.map(\.since).max()
        liveness.partialOutageSince = lastLoss.map {
            isInterrupted || mayMissAnyAgent ? now : max($0, liveness.partialOutageSince ?? now)
        }
        if isBlind || isInterrupted {
            operationalSince = now
            liveness.interrupt(at: now)
        }
        if dropped > 0, let pause = lastPause, now - pause.upperBound < CollectorHealth.hold {
            note(
                "Weir was suspended, and the kernel dropped datagrams", since: pause.lowerBound, hasLostData: true,
                at: now)
            lastPause = nil
        }
        let isQuiet = checkQuiet(&liveness, at: now)
        let hasLostShard = hasLostShard(status)
        if isBlind || isQuiet || !status.isComplete {
            healthySince = nil
        } else if hasLostShard || liveness.listeningSince == now || healthySince ?? .max > now {
            healthySince = now
        }
        // A new installation has nothing to miss.
        if !liveness.contacts.isEmpty || !missing.isEmpty || !lossyLinks.isEmpty || outage != nil {
            if hasLostShard { note("A shard has lost its state", hasLostData: true, at: now) }
            if isOverloaded, status.pause == 0 {
                note("Weir is overloaded: the kernel drops most datagrams", hasLostData: true, at: now)
            }
            if status.ingestNodes != nil { checkIngestNodes(liveness, at: now) }
            if !lossyLinks.isEmpty { note("\(lossyLinks.summary); results are partial", at: now) }
            // The last cause is shown, and a missing worker also holds up the ingest nodes.
            if !status.isComplete {
                note("Some shards do not respond, so Weir does not know the state of their agents", at: now)
            }
        }
        guard let ended = outage, abs(now - ended.end) >= CollectorHealth.hold else { return }
        if ended.hasLostData, problem == nil { recordPast(ended.start..<max(ended.start, ended.end) + 1, ended.cause) }
        outage = nil
    }

    private var problem: FabricProblem? {
        guard let outage, outage.end - outage.start >= CollectorHealth.delay else { return nil }
        return FabricProblem(.collectorDown, .critical, at: .collector, start: outage.start, outage.cause)
    }

    func check(_ liveness: Liveness, at now: Int64) -> CheckResult {
        if let problem { return .failing(problem) }
        guard let since = healthySince, now - since >= CollectorHealth.hold else { return .unknown }
        let hasDatagrams: Bool = liveness.newestArrival >= since || liveness.expectedIntervals.isEmpty
        return hasDatagrams ? .healthy(since: since) : .unknown
    }

    /// Whether a shard has lost its state since the last update, also while an earlier loss is still warming up.
    func hasLostShard(_ status: CollectorStatus) -> Bool {
        status.isWarming && (!last.isWarming || status.lossEpoch > last.lossEpoch)
    }

    private mutating func note(_ cause: String, since: Int64? = nil, hasLostData: Bool = false, at now: Int64) {
        var current = outage ?? Outage(start: since ?? now, end: now, cause: cause)
        current.end = now
        current.cause = cause
        current.hasLostData = current.hasLostData || hasLostData
        outage = current
    }

    /// The socket's buffer has held the datagrams of a pause if the kernel reports no drops soon after it.
    private mutating func recordPauseWithoutLoss(at now: Int64) {
        guard let pause = lastPause, now - pause.upperBound >= CollectorHealth.hold else { return }
        lastPause = nil
        guard pause.count >= CollectorHealth.delay else { return }
        recordPast(pause, "Weir was suspended, so the network was checked late", hasLostData: false)
    }

    private mutating func recordPast(
        _ period: Range<Int64>, _ cause: String, hasLostData: Bool = true, isUpperBound: Bool = false
    ) {
        let seconds = (Double(period.count) / 1e9).rounded(.up).brief
        let length = isUpperBound ? "at most \(seconds) s" : "\(seconds) s"
        let severity: FabricProblem.Severity = period.count < 60 * second ? .info : .warning
        let problem = FabricProblem(
            .collectorDown, severity, at: .collector, start: period.lowerBound, "\(cause) (\(length))")
        pastOutages = pastOutages.suffix(7) + [(problem, period.upperBound, hasLostData)]
    }

    // MARK: Causes

    /// Weir cannot tell which agents send to which node. A node is missed until it is back or replaced, or all switches
    /// were heard without it.
    private mutating func follow(_ nodes: [CollectorStatus.IngestNode]?, _ liveness: Liveness, at now: Int64) {
        guard let nodes else {
            missing = [:]
            return
        }
        let current = Set(nodes.filter(\.isReceiving).map(\.name))
        for name in receiving.subtracting(current) {
            missing[name] = MissingNode(
                since: now, formerCount: receiving.count + missing.count { !receiving.contains($0.key) },
                isOrderly: !nodes.contains { $0.name == name })
        }
        receiving = current
        missing = missing.filter { name, node in
            guard !current.contains(name), current.count < node.formerCount else { return false }
            return current.isEmpty || liveness.unheardCount(since: min(node.since, now)) > 0
        }
    }

    private mutating func checkIngestNodes(_ liveness: Liveness, at now: Int64) {
        let names = missing.keys.ordered().prefix(5).joined(separator: ", ")
        let since = missing.values.map(\.since).min() ?? now
        let hasFailed = missing.values.contains { !$0.isOrderly }
        if receiving.isEmpty {
            // A new leader has no ingest nodes until they have found it.
            let hasLostData = hasFailed || last.ingestNodes?.isEmpty == false
            note(
                "No ingest node is receiving sFlow\(names.isEmpty ? "" : " (missing: \(names))")",
                hasLostData: hasLostData, at: now)
        } else if !missing.isEmpty, hasFailed || liveness.unheardCount(since: since, overdueAt: now) > 0 {
            let unheard = liveness.unheardCount(since: since)
            let subject = missing.count == 1 ? "The ingest node \(names) is" : "The ingest nodes \(names) are"
            let state = hasFailed ? "down or cut off from the cluster" : "not receiving sFlow"
            note(
                "\(subject) \(state); switches not heard since then: \(unheard)", since: since,
                hasLostData: true, at: now)
        }
    }

    /// Whether nothing arrives although all of Weir's processes run.
    private mutating func checkQuiet(_ liveness: inout Liveness, at now: Int64) -> Bool {
        let since = max(liveness.newestArrival, operationalSince ?? now)
        guard now - since > silenceLimit(0) else { return false }
        let intervals = liveness.expectedIntervals
        guard intervals.count >= Liveness.quorum, now - since > silenceLimit(intervals[Liveness.quorum - 1]) else {
            return false
        }
        liveness.interrupt(at: now)
        let cause = "No sFlow arrives from any of \(intervals.count) switches; check the network path to Weir"
        note(cause, since: since, hasLostData: true, at: now)
        return true
    }
}
