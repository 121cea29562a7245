// A switch receives 8 Gbit/s at swp1, and its samples say that it forwards them to swp2.

import AgentRecords
import Bytes
import Testing

@testable import FabricHealth

@Suite struct SilentSwitchLossTests {
    private static let packetRate = 1_000_000.0

    /// The ports that are said to lose traffic.
    private func losing(
        sent share: Double, discarded: Double = 0, sampled: SilentSwitchLoss.Forwarded = [2: (8e9, 400)],
        seconds: Double = 120
    ) -> [UInt32?] {
        var network = Network()
        network.switches("a")
        for time in stride(from: 10, through: seconds, by: 10) {
            let packets = time * Self.packetRate
            network.poll(time, "a", 1, .init(received: UInt64(packets)))
            network.poll(time, "a", 2, .init(sent: UInt64(share * packets), discards: UInt64(discarded * packets)))
            for port: UInt32 in 3...6 { network.poll(time, "a", port) }
        }
        network.observe = { monitor, _ in
            for agent in monitor.tracker.report.silentLoss.inSwitches.candidates {
                monitor.tracker.note(forwarded: [agent: sampled])
            }
        }
        return network.report().silentLoss.problems.map(\.location.ifIndex)
    }

    @Test func uncountedLossIsFoundAtItsPort() {
        #expect(losing(sent: 0.1) == [2])
        #expect(losing(sent: 0.1, seconds: 30).isEmpty, "counters lag behind samples")
    }

    @Test func otherExplanationsComeFirst() {
        #expect(losing(sent: 1).isEmpty)
        #expect(losing(sent: 0.7).isEmpty, "tunnel headers are removed")
        #expect(losing(sent: 0.1, discarded: 0.9).isEmpty, "the loss is counted")
        #expect(losing(sent: 0.1, sampled: [2: (0.8e9, 400)]).isEmpty, "an access list drops the rest")
        #expect(losing(sent: 0).isEmpty, "the output counters do not work")
    }

    @Test func weakSamplesProveNothing() {
        #expect(losing(sent: 0.1, sampled: [2: (8e9, 10)]).isEmpty)
        #expect(losing(sent: 0.1, sampled: [2: (80e9, 400)]).isEmpty, "the sampling rate is wrong")
    }
}
