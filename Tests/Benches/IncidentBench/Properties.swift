// Compares runs of one scenario with each other. These properties need no deadlines.

struct Properties {
    enum Kind: String, CaseIterable { case independence, repetition, invariance }

    /// One for each comparison; without a text if the property holds.
    private(set) var results: [(kind: Kind, violation: String?)] = []

    /// Takes the first fault of a seed that pages alone. Weir and the receiver have no faults.
    init(seed: Int) throws {
        var scenario = Scenario(seed: seed)
        scenario.collectorEvents = []
        scenario.receiverEvents = []
        let all = scenario.events
        for fault in all where fault.kind != .recabling {
            scenario.events = [fault]
            guard Expectations(scenario, lostPolls: []).all.contains(where: \.isDetectable) else { continue }
            let alone = try Properties.run(scenario)
            guard alone.pageCount > 0 else { continue }
            try checkIndependence(scenario, alone, others: all)
            try checkRepetition(scenario, alone)
            try checkInvariance(scenario, alone)
            return
        }
    }

    private static func run(_ scenario: Scenario) throws -> Judge {
        let simulation = try Simulation(scenario)
        defer { simulation.collector.stop() }
        return simulation.runToEnd()
    }

    private mutating func note(_ kind: Kind, holds: Bool, _ scenario: Scenario, _ judge: Judge) {
        let events = scenario.events.map(scenario.describe).joined(separator: "; ")
        results.append((kind, holds ? nil : "\(events): \(judge.firstMessages)"))
    }

    /// Unrelated is whatever leaves the fault's cable, switches and traffic as they are.
    private mutating func checkIndependence(_ original: Scenario, _ alone: Judge, others: [FabricEvent]) throws {
        var scenario = original
        let fault = original.events[0]
        let fabric = original.fabric
        let nodes = fault.kind.isOfSwitch ? [fault.target] : fabric.nodes(of: fault.target)
        scenario.events += others.filter { other in
            if other.kind == .recabling || other.kind == .switchDown && other.target < fabric.spineCount {
                return false
            }
            if other.kind.isOfSwitch { return !nodes.contains(other.target) }
            if fault.kind.isOfSwitch { return true }
            let reroutes = other.kind.takesLinksDown && fabric.leaf(of: other.target) == nodes[0]
            return other.target != fault.target && !reroutes
        }
        if fabric.quirks.isEmpty { scenario.fabric.add(Fabric.Quirk.allCases) }
        let judge = try Properties.run(scenario)
        note(.independence, holds: judge.notified.isSuperset(of: alone.notified), scenario, judge)
    }

    private mutating func checkRepetition(_ original: Scenario, _ alone: Judge) throws {
        var scenario = original
        var fault = original.events[0]
        // A threshold is the user's rule, with a timeout of its own.
        let hasThreshold = alone.expectations.contains { $0.names == ["storm"] || $0.names == ["busy"] }
        guard fault.end.isFinite, !hasThreshold else { return }
        let pause = 3 * (original.fabric.switches.map(\.pollingInterval).min() ?? 0)
        for growth in [1.0, 1.5] {
            let shift = fault.lastEffect - fault.start + (growth * pause).rounded()
            fault.start += shift
            fault.end += shift
            scenario.events.append(fault)
        }
        let judge = try Properties.run(scenario)
        note(.repetition, holds: judge.pageCount == alone.pageCount, scenario, judge)
    }

    private mutating func checkInvariance(_ original: Scenario, _ alone: Judge) throws {
        var scenario = original
        scenario.seed += 1_000_000_000
        scenario.isCluster.toggle()
        scenario.fabric.relabel()
        let judge = try Properties.run(scenario)
        note(.invariance, holds: judge.pageCount == alone.pageCount, scenario, judge)
    }
}
