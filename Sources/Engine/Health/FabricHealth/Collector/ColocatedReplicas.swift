// Shards whose replicas share a machine although the cluster has others. Nothing is missing yet, but the failure of
// that machine would lose them.

struct ColocatedReplicas: Sendable {
    /// Distinguishes the problem from the other ones of Weir itself.
    static let variant = "placement"
    /// The worker of another machine restarts and gets its shards back in less time.
    private static let delay = 300 * second

    private var shardCount: Int?
    private var lastChange: Int64 = 0

    /// - Parameter shardCount: see `CollectorStatus.colocatedShardCount`.
    mutating func update(_ shardCount: Int?, at now: Int64) {
        if shardCount.map({ $0 > 0 }) != self.shardCount.map({ $0 > 0 }) { lastChange = now }
        self.shardCount = shardCount
    }

    func check(at now: Int64) -> CheckResult {
        guard let shardCount, now - lastChange >= CollectorHealth.delay else { return .unknown }
        guard shardCount > 0 else { return .healthy(since: lastChange) }
        guard now - lastChange >= ColocatedReplicas.delay else { return .unknown }
        let problem = FabricProblem(
            .collectorDown, .warning, at: .collector, variant: ColocatedReplicas.variant, start: lastChange,
            "Both replicas of shards are on one machine; start a worker on another one",
            evidence: ["colocatedShards": Double(shardCount)])
        return .failing(problem)
    }
}

extension FabricProblem {
    /// Whether it says that replicas share a machine.
    package var isOfPlacement: Bool { kind == .collectorDown && id.hasSuffix(":\(ColocatedReplicas.variant)") }
}
