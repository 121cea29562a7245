// Runs one scenario: the network, its agents and Weir in steps of simulated time.

final class Simulation {
    let collector: Collector
    private let scenario: Scenario
    private let network: Network
    private let agents: [Agent]
    private let step: Double
    /// Weir's clock at each step. Unit: seconds since the Unix epoch.
    private var clockReadings: [(time: Double, reading: Double)] = []
    /// Called after each step.
    var observe: (Collector) -> Void = { _ in }

    /// - Parameter step: above one second, Weir's jobs run once per step, as in a fast replay.
    init(_ scenario: Scenario, step: Double = 1) throws {
        self.scenario = scenario
        self.step = step
        let network = Network(scenario, loadInterval: 15 * step)
        self.network = network
        agents = scenario.fabric.switches.indices.map { Agent($0, of: scenario, network) }
        collector = try Collector(scenario, isStepped: step > 1)
    }

    var lostPolls: [LostPoll] { agents.flatMap(\.lostPolls) }

    var judge: Judge {
        Judge(scenario, lostPolls: lostPolls, messages: collector.receiver.messages, until: collector.time) {
            reading, asOf in
            clockReadings.filter { $0.time <= asOf }.min { abs($0.reading - reading) < abs($1.reading - reading) }?.time
                ?? 0
        }
    }

    func run(until end: Double) {
        while collector.time < end {
            let time = min(collector.time + step, collector.nextChange)
            while network.nextChange <= time {
                runAgents(until: network.nextChange)
                network.update()
            }
            runAgents(until: time)
            collector.advance(to: time)
            clockReadings.append((time, Double(collector.now) / 1e9))
            observe(collector)
        }
    }

    /// Runs until everything planted has had time to cause a wrong page, and the judge waits for no deadline.
    func runToEnd() -> Judge {
        let interval = scenario.fabric.longestInterval
        // False loss takes two minutes to show.
        let fabricTimes = scenario.events.map {
            $0.removal.isFinite
                ? $0.removal + 4 * interval
                : ($0.end.isFinite ? $0.lastEffect : $0.start) + ($0.kind == .recabling ? 150 : 0)
        }
        let times = fabricTimes + scenario.collectorEvents.map(\.end) + scenario.receiverEvents.map { $0.end + 60 }
        run(until: (times.max() ?? 300) + 6 * interval + 40)
        while true {
            let judge = judge
            if !judge.isWaiting { return judge }
            run(until: collector.time + 15)
        }
    }

    private func runAgents(until time: Double) {
        for (node, agent) in agents.enumerated() {
            agent.run(until: time) { collector.receive($0, from: node, at: $1) }
        }
    }
}
