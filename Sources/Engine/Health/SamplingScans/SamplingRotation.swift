// Chooses the agents whose samples are compared with their counters next, so that each has its turn in time, however
// large the fabric is.
//
// A run is one execution of the sampling check, and reads batches of agents. A round is the sequence of runs that
// reaches every agent once. A large fabric needs all runs of a round, so its batches grow with it. A small fabric has
// runs to spare, and skips some after an expensive batch to limit the mean cost.

package import Bytes
internal import History

package struct SamplingRotation: Sendable {
    /// The agents of one query.
    package struct Batch: Sendable {
        fileprivate(set) var agents: Set<IPAddress> = []
        fileprivate(set) var portCount = 0

        /// The query's budget, beyond which its samples are downsampled. Unit: see `ScanPlan.costMax`.
        var costMax: Int { max(costPerRun, portCount * costPerPort) }
    }

    /// The hash of the last agent that had its turn; nil before the first run.
    private var lastAgentHash: UInt64?
    /// The runs to skip, if the round can spare them.
    private var runsToSkip = 0

    /// The target size of a batch. Agents share compressed frames, so a few large batches cost less than many small
    /// ones.
    private static let portsPerBatch = 3_000...16_000
    /// The budget for one port. It covers over 1,200 samples, or a quarter of that if downsampling just became
    /// necessary. It takes about 250 to show that half of them are missing. Unit: see `ScanPlan.costMax`.
    private static let costPerPort = 256 << 10
    /// The mean budget of a run, which is exceeded only if a round would otherwise take too long.
    static let costPerRun = ScanPlan.costMax / 2
    /// The number of runs within which every agent has its turn. At one run per minute, a port has four turns before
    /// its verdict expires.
    static let runsPerRound = 30

    package init() {}

    /// The batches of one run. Agents are taken in the order in which they are stored, so that a batch reads few
    /// frames, and spreads over all workers.
    package mutating func next(among agents: [(address: IPAddress, portCount: Int)]) -> [Batch] {
        let portCount = agents.reduce(0) { $0 + $1.portCount }
        // Even if every run is followed by skipped ones, the round must end in time.
        let runsNeeded = portCount / Self.portsPerBatch.lowerBound + 1
        let runsToSkipMax = max(0, Self.runsPerRound / runsNeeded - 1)
        runsToSkip = min(runsToSkip, runsToSkipMax)
        guard runsToSkip == 0 else {
            runsToSkip -= 1
            return []
        }
        let portsPerRun = portCount / Self.runsPerRound
        let batchCount = portsPerRun / Self.portsPerBatch.upperBound + 1
        let batchSize = max(Self.portsPerBatch.lowerBound, portsPerRun / batchCount + 1)
        // The hashes form a ring. Wrapping subtraction puts the agent after the previous batch first.
        let startHash = lastAgentHash.map { $0 &+ 1 } ?? 0
        var waiting = agents.filter { $0.portCount > 0 }
            .ordered { $0.address.stableHash &- startHash < $1.address.stableHash &- startHash }[...]
        var batches: [Batch] = []
        while batches.count < batchCount, !waiting.isEmpty {
            var batch = Batch()
            while batch.portCount < batchSize, let agent = waiting.popFirst() {
                batch.agents.insert(agent.address)
                batch.portCount += agent.portCount
                lastAgentHash = agent.address.stableHash
            }
            batches.append(batch)
        }
        return batches
    }

    /// Records the cost of the latest batch. One run is then skipped for each `costPerRun` that it has used.
    package mutating func charge(_ cost: Double) {
        runsToSkip = Int(max(0, min(cost / Double(Self.costPerRun), Double(Self.runsPerRound))))
    }
}
