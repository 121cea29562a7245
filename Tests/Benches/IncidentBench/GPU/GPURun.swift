// Runs one GPU scenario, and records what Weir reports beside the simulator's ground truth.

import AgentRecords
import Bytes
import FabricHealth
import JSON
import SeededRandom
import Simulator

/// An element of `/jobs/json`.
struct ReportedJob: CustomStringConvertible {
    let id: String, status: String
    let addresses: Set<String>, hosts: Set<String>
    let stepSeconds: Double?, bitsPerSecond: Double?, ecnPercent: Double?

    init(_ json: JSONValue) {
        func string(_ value: JSONValue?) -> String { if case .string(let string)? = value { string } else { "" } }
        func number(_ name: String) -> Double? {
            if case .number(let number)? = json.object?[name] { number } else { nil }
        }
        func set(_ name: String) -> Set<String> {
            if case .array(let all)? = json.object?[name] { Set(all.map(string)) } else { [] }
        }
        (id, status) = (string(json.object?["id"]), string(json.object?["status"]))
        (addresses, hosts) = (set("addresses"), set("hosts"))
        (stepSeconds, bitsPerSecond, ecnPercent) = (
            number("stepSeconds"), number("bitsPerSecond"), number("ecnPercent")
        )
    }

    func isPart(of job: GPUJobTruth) -> Bool {
        !addresses.isEmpty && addresses.isSubset(of: job.addresses.map(\.description))
    }

    var description: String {
        "\(id) (\(status), \(addresses.count) NICs, step \(stepSeconds.map { "\($0)" } ?? "null"))"
    }
}

struct GPURun {
    struct Report {
        let second: Int
        let jobs: [ReportedJob]
        let truth: [GPUJobTruth]
    }

    let scenario: GPUScenario
    /// Every 30 seconds, and when a problem names a job that is in none of them.
    private(set) var reports: [Report] = []
    /// By second.
    private(set) var problems: [[FabricProblem]] = [[]]
    private(set) var messages: [Message] = []
    private(set) var fault: GPUFaultTruth?
    /// The job that the fault affects.
    private(set) var victim: GPUJobTruth?

    init(_ scenario: GPUScenario, trace: ((Collector) -> Void)?) throws {
        self.scenario = scenario
        let collector = try Collector(scenario, isStepped: false)
        var fabric = try GPUSimulator(scenario.configuration, epochNanoseconds: collector.now)
        var random = SeededGenerator(seed: scenario.seed)
        var known: Set<String> = []
        for second in 1...scenario.seconds {
            collector.receiveSecond(of: &fabric, loss: scenario.loss, &random)
            collector.advance(to: Double(second))
            problems.append(collector.leader?.problems ?? [])
            trace?(collector)
            let isDue =
                second % 30 == 0
                || problems[second].contains { $0.job != nil && known.insert($0.location.node).inserted }
            guard isDue, !collector.isPaused, let leader = collector.leader, leader.term != nil else { continue }
            var jobs: [ReportedJob] = []
            if case .array(let listed)? = leader.jobReport?.object?["jobs"] { jobs = listed.map(ReportedJob.init) }
            known.formUnion(jobs.map(\.id))
            reports.append(Report(second: second, jobs: jobs, truth: fabric.jobTruth()))
            if trace != nil { print("\(second)   jobs \(jobs)") }
        }
        messages = collector.receiver.messages
        fault = fabric.faultTruth().first
        victim = fabric.jobTruth().first { $0.name == fault?.job }
        collector.stop()
        if trace != nil, let fault {
            print("fault: hosts \(victim?.hosts ?? []), ports \(fault.ports.map { "\($0.node) \($0.name)" })")
        }
    }
}
