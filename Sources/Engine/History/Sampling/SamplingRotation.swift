// Chooses the agents whose samples are compared with their counters next, so that each has its turn in time, however
// large the fabric is.

package import Bytes

package struct SamplingRotation: Sendable {
    private var lastHash: UInt64?

    /// Each batch is a query with a budget of its own. A larger one would be downsampled until it is inconclusive.
    private static let portsPerBatch = 3_000
    /// At one run per minute, a port has four turns before its verdict expires.
    static let runsPerRound = 30

    package init() {}

    /// The batches of one run. Agents are taken in the order in which they are stored, so that a batch reads few
    /// frames, and spreads over all workers.
    package mutating func next(among agents: [(address: IPAddress, portCount: Int)]) -> [Set<IPAddress>] {
        let portsPerRun = agents.reduce(0) { $0 + $1.portCount } / SamplingRotation.runsPerRound
        let batchCount = portsPerRun / SamplingRotation.portsPerBatch + 1
        let first = lastHash.map { $0 &+ 1 } ?? 0
        var waiting = agents.filter { $0.portCount > 0 }
            .ordered { $0.address.stableHash &- first < $1.address.stableHash &- first }[...]
        var batches: [Set<IPAddress>] = []
        while batches.count < batchCount, !waiting.isEmpty {
            var batch: Set<IPAddress> = []
            var portCount = 0
            while portCount < SamplingRotation.portsPerBatch, let agent = waiting.popFirst() {
                batch.insert(agent.address)
                portCount += agent.portCount
                lastHash = agent.address.stableHash
            }
            batches.append(batch)
        }
        return batches
    }
}
