// What a seed chooses for a GPU fabric: its size, jobs and agents, at most one fault, and at most one fault of Weir.

import SeededRandom
import Simulator

struct GPUScenario: CollectorScenario, CustomStringConvertible {
    let seed: Int
    let isCluster: Bool
    private(set) var configuration = GPUConfiguration()
    private(set) var collectorEvents: [CollectorEvent] = []
    private(set) var topology: String?
    /// The share of datagrams that are lost.
    let loss: Double
    /// The duration of a checkpoint.
    let pauseSeconds: Int
    private(set) var seconds = 600
    let receiverEvents: [ReceiverEvent] = []
    let jobInterval = 1.0, hasHistory = true, hasGPUJobs = true, hasThresholds = true
    var isPFCReversed: Bool { configuration.reversesPFC }

    private var jobs: [String] = [], faults: [String] = []

    init(seed: Int) throws {
        var random = SeededGenerator(seed: seed)
        self.seed = seed
        isCluster = random.chance(2)
        loss = random.pick([0, 0, 0.01, 0.05])
        pauseSeconds = random.pick([5, 12, 30, 60])
        let patterns =
            ["ring"] + (0..<random.count(1...2)).map { _ in random.pick(["ring", "all-to-all", "inference"]) }
        chooseFabric(jobCount: patterns.count, &random)
        // Ten consecutive seeds have each fault once, and three healthy runs.
        let kind = GPUFault.Kind.allCases.dropFirst(Int(seed.magnitude % 10)).first
        let steps = patterns.map { _ in
            random.chance(6) ? random.pick([1, 2, 5]) : Double(random.count(60...600)) / 100
        }
        for (pattern, step) in zip(patterns, steps) {
            var job = "\(pattern):step=\(step):checkpoint=\(random.pick([0, 200, 300, 400])):pause=\(pauseSeconds)"
            // A fault never hits an inference job.
            if kind == nil || pattern == "inference", random.chance(2) {
                job += ":end=\(random.count(200...380))"
                if !random.chance(3) { job += ":next=\(step * random.pick([0.5, 1.25, 1.5, 2]))" }
            }
            jobs.append(job)
        }
        if let kind {
            let detection = Int(21 * (steps.max() ?? 0)) + pauseSeconds
            let start = detection + random.count(120...200)
            let duration = random.chance(6) ? 700 : detection + random.count(150...200)
            faults = ["\(kind.rawValue):start=\(start):duration=\(duration)"]
            seconds = start + duration + GPUJudge.resolutionSeconds + 30
        }
        configuration.jobs = try jobs.map { try GPUJobPlan($0) }
        configuration.faults = try faults.map { try GPUFault($0) }
        if random.chance(2) { plantInCollector(&random) }
        guard random.chance(2) else { return }
        let links = try GPUSimulator(configuration, epochNanoseconds: 0).topology().links.map {
            "\($0.name):{node1:'\($0.node1)',port1:'\($0.port1)',node2:'\($0.node2)',port2:'\($0.port2)'}"
        }
        topology = "{links:{\(links.joined(separator: ","))}}"
    }

    private mutating func chooseFabric(jobCount: Int, _ random: inout SeededGenerator) {
        configuration.seed = UInt64(seed.magnitude)
        configuration.rails = random.pick([2, 2, 4])
        configuration.leavesPerRail = random.pick([2, 2, 3])
        configuration.hostsPerLeaf = 2 * jobCount + random.count(0...2)
        configuration.samplingRate = random.pick([200_000, 400_000, 400_000])
        configuration.pollingIntervalSeconds = random.pick([10, 20, 20, 30])
        configuration.hasTimestamps = random.chance(2)
        configuration.hasHostAgents = !random.chance(5)
        configuration.reversesPFC = random.chance(3)
    }

    private mutating func plantInCollector(_ random: inout SeededGenerator) {
        let own: [CollectorEvent.Kind] =
            isCluster
            ? [.ingestDown, .workerKill, .workerPause, .leaderKill, .leaderChange] : [.pause, .pauseWithDrops]
        let kind = random.pick(own + [.pathOutage, .restart])
        let start = random.time(130...Double(seconds - 250))
        let duration = random.time(kind == .leaderKill || kind == .leaderChange ? 1...15 : 5...120)
        collectorEvents = [CollectorEvent(kind: kind, start: start, end: start + duration, node: random.count(0...1))]
        seconds = max(seconds, Int(start + duration) + GPUJudge.resolutionSeconds + 30)
    }

    /// Begins with the command that writes the same datagrams.
    var description: String {
        let fabric = configuration
        let command = """
            weir simulate --gpu --write gpu.pcap --seed \(fabric.seed) --duration \(seconds) --gpu-rails \
            \(fabric.rails) \
            --leaves \(fabric.leavesPerRail) --hosts \(fabric.hostsPerLeaf) --rate \(fabric.samplingRate) \
            --polling \(fabric.pollingIntervalSeconds) --gpu-timestamps \(fabric.hasTimestamps) --gpu-host-agents \
            \(fabric.hasHostAgents) \
            --gpu-pfc-reversed \(fabric.reversesPFC) --gpu-jobs \
            \(jobs.joined(separator: ","))\(faults.map { " --fault \($0)" }.joined())
            """
        let traits = [
            isCluster ? "cluster" : "server", topology == nil ? "discovery" : "configured topology", "loss \(loss)",
        ]
        return command + "\n"
            + (traits + collectorEvents.map { "\($0.kind) \(Int($0.start))..\(Int($0.end))" }).joined(separator: ", ")
    }
}
