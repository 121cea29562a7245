// `weir bench aggregate`: measures reading datagrams into the tables of one shard, on one thread.

internal import Bytes
package import NetworkTopology
package import ShardEngine

package struct AggregateBench {
    private let load: BenchLoad
    private let topology: Topology
    private let flows: [ActiveFlow]

    /// Longer than any delay of a datagram, so that agents seem to have restarted instead of sending duplicates. Unit: nanoseconds.
    private static let pauseBetweenRounds: Int64 = 6_000_000_000

    package init(_ load: BenchLoad, _ topology: Topology, _ flows: [ActiveFlow]) {
        self.load = load
        self.topology = topology
        self.flows = flows
    }

    /// Feeds the datagrams into the shard again and again, as an executor does at full load. The first round allocates the tables and is not measured.
    package func run(seconds: Double) -> BenchResult {
        let shard = Shard(), queue = DatagramQueue(shard.memory)
        shard.setTopology(topology)
        shard.setFlows(flows)
        let times = load.datagrams.map(\.arrival)
        let period = (times.max() ?? 0) - (times.min() ?? 0) + AggregateBench.pauseBetweenRounds
        var shift: Int64 = 0
        func round() -> UInt64 {
            let before = shard.counters.flowSamples
            load.forEach { bytes, source, arrival in
                queue.append(bytes, for: shard, udpSource: source, arrival: arrival &+ shift)
                if queue.count == DatagramQueue.countMax { queue.ingestAll() }
            }
            queue.ingestAll()
            shift &+= period
            return shard.counters.flowSamples &- before
        }
        _ = round()
        return BenchResult.measure(seconds: seconds, datagramsPerRound: load.datagrams.count, round)
    }
}
