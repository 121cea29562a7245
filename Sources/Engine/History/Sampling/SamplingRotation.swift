// Chooses the agents whose samples are compared with their counters next, so that each has its turn in time, however
// large the fabric is.

package import Bytes

package struct SamplingRotation: Sendable {
    /// The agents of one query.
    package struct Batch: Sendable {
        fileprivate(set) var agents: Set<IPAddress> = []
        fileprivate(set) var portCount = 0

        var costMax: Int { max(costPerRun, portCount * costPerPort) }
    }

    private var lastHash: UInt64?
    /// The runs to skip, if the round can spare them.
    private var idleRuns = 0

    /// Agents share frames, so a few large batches cost less than many small ones.
    private static let portsPerBatch = 3_000...16_000
    /// Over 1,200 samples, and a quarter of that if downsampling just became necessary. It takes about 250 to show that
    /// half of them are missing. Unit of both: see `ScanPlan.costMax`.
    private static let costPerPort = 256 << 10
    /// The mean, unless a round would take too long.
    static let costPerRun = ScanPlan.costMax / 2
    /// At one run per minute, a port has four turns before its verdict expires.
    static let runsPerRound = 30

    package init() {}

    /// The batches of one run. Agents are taken in the order in which they are stored, so that a batch reads few
    /// frames, and spreads over all workers.
    package mutating func next(among agents: [(address: IPAddress, portCount: Int)]) -> [Batch] {
        let portCount = agents.reduce(0) { $0 + $1.portCount }
        let busyRuns = portCount / Self.portsPerBatch.lowerBound + 1
        let idleRunsMax = max(0, Self.runsPerRound / busyRuns - 1)
        idleRuns = min(idleRuns, idleRunsMax)
        guard idleRuns == 0 else {
            idleRuns -= 1
            return []
        }
        let portsPerRun = portCount / Self.runsPerRound
        let batchCount = portsPerRun / Self.portsPerBatch.upperBound + 1
        let batchSize = max(Self.portsPerBatch.lowerBound, portsPerRun / batchCount + 1)
        let first = lastHash.map { $0 &+ 1 } ?? 0
        var waiting = agents.filter { $0.portCount > 0 }
            .ordered { $0.address.stableHash &- first < $1.address.stableHash &- first }[...]
        var batches: [Batch] = []
        while batches.count < batchCount, !waiting.isEmpty {
            var batch = Batch()
            while batch.portCount < batchSize, let agent = waiting.popFirst() {
                batch.agents.insert(agent.address)
                batch.portCount += agent.portCount
                lastHash = agent.address.stableHash
            }
            batches.append(batch)
        }
        return batches
    }

    /// An expensive batch uses the budget of the next runs.
    package mutating func charge(_ cost: Double) {
        idleRuns = Int(max(0, min(cost / Double(Self.costPerRun), Double(Self.runsPerRound))))
    }
}
