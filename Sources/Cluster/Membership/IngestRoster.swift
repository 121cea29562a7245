// The ingest nodes whose datagrams a worker must receive, and those that it lacks. The worker decides this itself, so
// that its responses are marked on every coordinator, and also without a leader. Pure: times are those of a monotonic
// clock, in nanoseconds.

package struct IngestRoster: Sendable {
    private struct Node {
        let name: String
        /// The state that the node reports to the leader; nil if the leader does not list it.
        var listedState: LinkState?
        var hasConnected = false
        var hasStopped = false
        /// When it was last heard, or else first listed.
        var lastHeard: Int64
        /// The number of nodes at that time. If there are more later, one has replaced it.
        var formerCount = 0
        var catchUpEnd: Int64 = .min
        /// Since when it has used a map under which this worker does not get all datagrams of its shards.
        var outdatedSince: Int64?

        func isSilent(_ now: Int64) -> Bool { now - lastHeard >= IngestRoster.silenceMax }

        func isDelivering(_ now: Int64) -> Bool {
            !isSilent(now) && now - (outdatedSince ?? now) < IngestRoster.silenceMax
        }
    }

    /// An ingest node announces its time every second, also without traffic.
    package static let silenceMax: Int64 = 2_500_000_000
    /// The first messages after a silence are old ones.
    package static let catchUpTime: Int64 = 2_000_000_000
    /// A node that nobody hears may be dead or cut off. After this time it counts as dead.
    package static let absenceMax: Int64 = 600_000_000_000
    /// In a rolling update, a new node starts before the one that it replaces stops. Only after this time can it be the
    /// replacement of a silent node with another name.
    package static let overlapMax: Int64 = 60_000_000_000

    /// By incarnation.
    private var nodes: [UInt64: Node] = [:]
    private var lastAddition: Int64 = 0

    package init() {}

    /// Adopts the leader's list. A node that the leader has lost is still expected.
    /// - Parameter connected: the nodes that have a stream open to this worker.
    package mutating func follow(_ listed: [UInt64: IngestLink], connected: Set<UInt64>, now: Int64) {
        for incarnation in nodes.keys { nodes[incarnation]?.listedState = listed[incarnation]?.state }
        nodes = nodes.filter { $1.listedState != nil || $1.hasConnected && !$1.hasStopped }
        let added = listed.filter { nodes[$0.key] == nil }
        for (incarnation, link) in added {
            nodes = nodes.filter { $1.name != link.name || $1.listedState != nil }
            nodes[incarnation] = Node(name: link.name, listedState: link.state, lastHeard: now)
            lastAddition = now
        }
        let count = expectedCount
        for incarnation in added.keys { nodes[incarnation]?.formerCount = count }
        // A new node does not replace one that is still there.
        for incarnation in connected where nodes[incarnation]?.isSilent(now) == false {
            nodes[incarnation]?.hasConnected = true
            nodes[incarnation]?.formerCount = count
        }
    }

    package mutating func heard(_ incarnation: UInt64, now: Int64) {
        guard var node = nodes[incarnation] else { return }
        if node.isSilent(now), node.hasConnected { node.catchUpEnd = now + Self.catchUpTime }
        (node.hasConnected, node.lastHeard, node.formerCount) = (true, now, expectedCount)
        nodes[incarnation] = node
    }

    /// A node that is cut off from the leader gets no new map.
    package mutating func noteMap(of incarnation: UInt64, isOutdated: Bool, now: Int64) {
        let since: Int64 = nodes[incarnation]?.outdatedSince ?? now
        nodes[incarnation]?.outdatedSince = isOutdated ? since : nil
    }

    /// Called when a node has delivered everything, and ends.
    package mutating func stopped(_ incarnation: UInt64) { nodes[incarnation]?.hasStopped = true }

    /// Stops expecting the silent nodes that were replaced, or have been absent for too long.
    package mutating func expire(now: Int64) {
        nodes = nodes.filter { $1.listedState != nil || now - $1.lastHeard < Self.absenceMax }
        guard now - lastAddition >= Self.overlapMax else { return }
        while let latest = nodes.filter({ isReplaced($1, now) }).max(by: { $0.value.lastHeard < $1.value.lastHeard }) {
            nodes[latest.key] = nil
        }
    }

    /// For the heartbeat: what this worker observes itself.
    package func links(now: Int64) -> [UInt64: IngestLink] {
        nodes.filter { !$1.hasStopped }.mapValues {
            IngestLink(name: $0.name, state: $0.isDelivering(now) ? .current : .cut)
        }
    }

    /// The nodes that have neither stopped nor been given up.
    package var expected: Set<UInt64> { Set(nodes.filter { !$1.hasStopped }.keys) }

    package func missingCount(now: Int64) -> Int { missing(now: now).count }

    /// The nodes of which this worker may lack datagrams.
    package func missing(now: Int64) -> [UInt64] {
        let missing: [UInt64: Node] = nodes.filter { _, node in
            let isLate = (node.listedState ?? .current) != .current
            return !node.hasStopped && (isLate || !node.isDelivering(now) || now < node.catchUpEnd)
        }
        return Array(missing.keys)
    }

    private var expectedCount: Int { nodes.values.count { !$0.hasStopped } }

    private func isReplaced(_ node: Node, _ now: Int64) -> Bool {
        node.listedState == nil && node.isSilent(now) && expectedCount > node.formerCount
    }
}
