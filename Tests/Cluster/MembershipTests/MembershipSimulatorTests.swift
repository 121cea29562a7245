// The leader's decisions for a whole cluster under random faults: see `Simulation`. The invariants must hold after each step,
// for every seed, and the cluster must settle when the faults end.

import SeededRandom
import Testing

@Suite struct MembershipSimulatorTests {
    /// Links are cut in either direction, processes restart, leaders change, and the store is restored or lost.
    @Test func noCompleteCopyIsLostOrHidden() {
        #expect(firstFailure(in: seeds(2_000), losesMessages: false) == nil)
    }

    /// Any message may also be lost, delayed, duplicated or reordered, and any number of faults overlap.
    @Test func mapsStayConsistentOnALossyNetwork() {
        #expect(firstFailure(in: seeds(400), losesMessages: true) == nil)
    }

    private func firstFailure(in seeds: Range<UInt64>, losesMessages: Bool) -> String? {
        for seed in seeds {
            var simulation = Simulation(seed: seed, losesMessages: losesMessages)
            simulation.run()
            if let violation = simulation.violation { return "seed \(seed) at \(simulation.now / 1_000_000) ms: \(violation)" }
        }
        return nil
    }
}
