// What a seed chooses for a campus network: its size and agents, and a fault or a harmless event that resembles one.

import SeededRandom
import Simulator

struct CampusScenario: CollectorScenario, CustomStringConvertible {
    let seed: Int
    let isCluster: Bool
    private(set) var configuration = FabricConfiguration()
    private(set) var topology: String?
    /// The share of datagrams that are lost.
    let loss: Double
    private(set) var seconds = 0
    let collectorEvents: [CollectorEvent] = [], receiverEvents: [ReceiverEvent] = []
    let jobInterval = 2.0, hasHistory = true, hasGPUJobs = false, isPFCReversed = false
    /// The bench's threshold for broadcasts would page for each loop and storm.
    let hasThresholds = false

    /// In the syntax of `--fault`.
    private var events: [String] = []

    init(seed: Int) throws {
        var random = SeededGenerator(seed: seed)
        self.seed = seed
        isCluster = random.chance(2)
        loss = random.pick([0, 0, 0.01])
        // 36 consecutive seeds have each event with each kind of agent.
        let kinds = CampusEvent.Kind.allCases
        let (round, index) = Int(seed.magnitude).quotientAndRemainder(dividingBy: kinds.count)
        let agentKinds = CampusSimulator.AgentKind.allCases.count
        configuration.seed = UInt64(agentKinds * random.count(0...99_999) + round % agentKinds)
        configuration.leaves = random.count(3...4)
        configuration.hostsPerLeaf = random.count(2...4)
        configuration.samplingRate = random.pick([1_000, 2_000, 4_000])
        configuration.pollingIntervalSeconds = random.pick([5, 10, 10, 20])
        plant(kinds[index], &random)
        // Trunks cannot be discovered from samples, so most networks have the topology that LLDP would supply.
        guard !random.chance(4) else { return }
        let links = try simulator().topology().links.map {
            "\($0.name):{node1:'\($0.node1)',port1:'\($0.port1)',node2:'\($0.node2)',port2:'\($0.port2)'}"
        }
        topology = "{links:{\(links.joined(separator: ","))}}"
    }

    /// The time from the start of a fault to its page: three polls, the processing, and a poll that may be lost.
    var pageSeconds: Int { (loss > 0 ? 4 : 3) * configuration.pollingIntervalSeconds + 10 }
    /// The time from a repair to the resolution, as for the faults of the other scenarios.
    var resolutionSeconds: Int { 6 * configuration.pollingIntervalSeconds + 70 }

    func simulator() throws -> CampusSimulator {
        try CampusSimulator(configuration, events: events.map { try CampusEvent($0) })
    }

    private mutating func plant(_ kind: CampusEvent.Kind, _ random: inout SeededGenerator) {
        let interval = configuration.pollingIntervalSeconds
        let start = 4 * interval + random.count(60...80)
        let duration = pageSeconds + random.count(20...40)
        let schedule = ":start=\(start):duration=\(duration)"
        // Storm control or a software switch limits most floods.
        let isFlood = kind == .bridgingLoop || kind == .broadcastStorm
        events = [kind.rawValue + schedule + (isFlood ? ":percent=\(random.pick([2, 10, 90]))" : "")]
        seconds = start + duration + (kind.isFault ? resolutionSeconds + 1 : pageSeconds + 20)
        guard kind.isFault, random.chance(3) else { return }
        // A harmless event must not hide a fault, or take its blame.
        let others: [CampusEvent.Kind] =
            [.multicastVideo, .vmMove, .traceroute] + (kind.needsSpanningTree ? [] : [.mlag])
        events.append("\(random.pick(others).rawValue):start=\(start - random.count(0...30))")
    }

    /// Begins with the command that writes the same datagrams.
    var description: String {
        let network = configuration
        let traits = [isCluster ? "cluster" : "server", topology == nil ? "no topology" : "topology", "loss \(loss)"]
        return """
            weir simulate --write campus.pcap --seed \(network.seed) --duration \(seconds) --leaves \(network.leaves) \
            --hosts \(network.hostsPerLeaf) --rate \(network.samplingRate) \
            --polling \(network.pollingIntervalSeconds) --fault \(events.joined(separator: ","))
            \(traits.joined(separator: ", "))
            """
    }
}
