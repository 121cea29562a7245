// Feeds Weir from a simulator of `weir simulate`.

import AgentRecords
import Bytes
import SeededRandom
import Simulator

extension Collector {
    /// Simulates the next second, and receives its datagrams except for the share `loss`.
    func receiveSecond(of network: inout some SimulatedNetwork, loss: Double, _ random: inout SeededGenerator) {
        for _ in 0..<FabricSimulator.ticksPerSecond {
            network.nextTick()
            for datagram in network.datagrams where random.number(0...1) >= loss {
                // Bit 0 selects the ingest node. Bit 1 selects the worker, by the hash that the history expects.
                let hash = datagram.agent.stableHash
                let node = Int(hash % 2 * 2 + hash / 2 % 2)
                let bytes = network.withPayload(of: datagram) { $0.withUnsafeBytes { Array($0) } }
                receive(bytes, from: node, at: Double(datagram.timeNanoseconds) / 1e9)
            }
        }
    }
}
