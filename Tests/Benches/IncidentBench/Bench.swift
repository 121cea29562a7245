// The command line of the incident bench, and its table of results.

import FabricHealth
import Glibc
import Simulator

@main
struct Bench {
    private var counts: [(name: String, value: Int)] = []
    private var timesToPage: [Double] = [], undisturbed: [Double] = []
    private var findingCount = 0

    static func main() throws {
        // The order of dictionaries must not differ between runs. The runtime reads this variable only at the start.
        if getenv("SWIFT_DETERMINISTIC_HASHING") == nil {
            setenv("SWIFT_DETERMINISTIC_HASHING", "1", 1)
            execv("/proc/self/exe", CommandLine.unsafeArgv)
        }
        RunQueue.install()
        let arguments = Array(CommandLine.arguments.dropFirst())
        let numbers = arguments.dropFirst().first?.split(separator: "..<").map { Int($0) } ?? []
        var bench = Bench()
        switch (arguments.first, numbers.first ?? nil, numbers.last ?? nil) {
        case ("--seeds", let first?, let end?) where first < end:
            for seed in first..<end { try bench.run(seed, isTraced: false) }
        case ("--seed", let seed?, _): try bench.run(seed, isTraced: arguments.contains("--trace"))
        case ("--properties", let first?, let end?) where first < end:
            for seed in first..<end { try bench.checkProperties(seed) }
        case ("--gpu-seeds", let first?, let end?) where first < end:
            for seed in first..<end { try bench.runGPU(seed, isTraced: false) }
        case ("--gpu-seed", let seed?, _): try bench.runGPU(seed, isTraced: arguments.contains("--trace"))
        case ("--campus-seeds", let first?, let end?) where first < end:
            for seed in first..<end { try bench.runCampus(seed, isTraced: false) }
        case ("--campus-seed", let seed?, _): try bench.runCampus(seed, isTraced: arguments.contains("--trace"))
        case ("--known", _, _):
            for seed in knownFailures.keys.sorted() { try bench.run(seed, isTraced: false) }
        case ("--week", _, _): try bench.runHealthy(days: 7)
        case ("--days", let days?, _): try bench.runHealthy(days: days)
        default:
            print(
                """
                Usage: incident-bench --seeds A..<B | --seed N [--trace] | --gpu-seeds A..<B | --gpu-seed N [--trace] \
                | --campus-seeds A..<B | --campus-seed N [--trace] | --properties A..<B | --known | --week | --days N
                --overlay after --seeds or --seed puts the sampled traffic into tunnels
                """
            )
            exit(2)
        }
        bench.printTable()
        exit(bench.findingCount == 0 ? 0 : 1)
    }

    private mutating func run(_ seed: Int, isTraced: Bool) throws {
        var scenario = Scenario(seed: seed)
        scenario.fabric.hasOverlay = CommandLine.arguments.contains("--overlay")
        let simulation = try Simulation(scenario)
        if isTraced {
            for line in scenario.lines { print(line) }
            simulation.observe = Bench.tracer()
        }
        let judge = simulation.runToEnd()
        if isTraced {
            for poll in simulation.lostPolls {
                print(
                    "lost at \(Int(poll.time)):", poll.ports.map(scenario.fabric.name(ofPort:)).joined(separator: ", "))
            }
        }
        add(judge, of: simulation, seed: seed)
    }

    private mutating func checkProperties(_ seed: Int) throws {
        for (kind, violation) in try Properties(seed: seed).results {
            count("\(kind) compared", 1)
            count("\(kind) violated", violation == nil ? 0 : 1)
            guard let violation else { continue }
            print("seed \(seed): \(kind): \(violation)")
            findingCount += 1
        }
        fflush(nil)
    }

    private mutating func runGPU(_ seed: Int, isTraced: Bool) throws {
        let scenario = try GPUScenario(seed: seed)
        if isTraced { print(scenario) }
        let run = try GPURun(scenario, trace: isTraced ? Bench.tracer() : nil)
        let judge = GPUJudge(run)
        for finding in judge.findings { print("GPU seed \(seed): \(finding.kind.rawValue): \(finding.text)") }
        fflush(nil)
        findingCount += judge.findings.count
        count("scenarios", 1)
        count("simulated minutes", scenario.seconds / 60)
        count("faults", run.fault == nil ? 0 : 1)
        count("required pages", judge.requiredPageCount)
        count("pages", judge.pages.count)
        count("step times compared", judge.stepCount)
        count("step times null", judge.nullStepCount)
        for kind in Finding.Kind.allCases where kind != .notEscalated {
            count(kind.rawValue, judge.findings.count { $0.kind == kind })
        }
        timesToPage += judge.timesToPage
    }

    private mutating func runCampus(_ seed: Int, isTraced: Bool) throws {
        let scenario = try CampusScenario(seed: seed)
        if isTraced { print(scenario) }
        let run = try CampusRun(scenario, trace: isTraced ? Bench.tracer() : nil)
        if isTraced { for event in run.events { print(event.kind, event.ports.map { "\($0.node) \($0.name)" }) } }
        let judge = CampusJudge(run)
        let title = "campus seed \(seed) (\(run.events[0].kind.rawValue), \(run.agentKind.rawValue))"
        report(judge.findings, of: title, known: knownCampusFailures[seed] ?? [])
        count("scenarios", 1)
        count("scenarios with a finding", judge.findings.isEmpty ? 0 : 1)
        count("simulated minutes", scenario.seconds / 60)
        count("faults", judge.fault == nil ? 0 : 1)
        count("pages", judge.pages.count)
        for kind in Finding.Kind.allCases where kind != .notEscalated && kind != .wrongJob {
            count(kind.rawValue, judge.findings.count { $0.kind == kind })
        }
        if let seconds = judge.timeToPage { timesToPage.append(seconds) }
    }

    private mutating func runHealthy(days: Int) throws {
        let scenario = Scenario(days: days)
        let simulation = try Simulation(scenario, step: scenario.fabric.longestInterval)
        simulation.run(until: Double(days) * 86_400)
        count("ports", scenario.fabric.ports.count)
        count("planned events", scenario.events.count + scenario.collectorEvents.count)
        let judge = simulation.judge
        add(judge, of: simulation, seed: scenario.seed)
        // Not even the pages that a scenario tolerates.
        findingCount += judge.pageCount
    }

    /// Prints the problems that appear and disappear, and the messages.
    private static func tracer() -> (Collector) -> Void {
        var known: [String] = []
        var messageCount = 0
        return { collector in
            let problems = (collector.leader?.problems ?? []).map {
                "\($0.kind.rawValue) \($0.location) \($0.severity.rawValue)\($0.isSymptom ? " (symptom)" : "")"
                    + ($0.job.map { " suspects \($0.suspects)" } ?? "")
                    + ($0.origin.map { " origin \($0.location)" } ?? "")
            }
            for problem in known where !problems.contains(problem) { print("\(Int(collector.time))   - \(problem)") }
            for problem in problems where !known.contains(problem) { print("\(Int(collector.time))   + \(problem)") }
            for message in collector.receiver.messages[messageCount...] { print(message) }
            known = problems
            messageCount = collector.receiver.messages.count
        }
    }

    private mutating func count(_ name: String, _ value: Int) {
        if let index = counts.firstIndex(where: { $0.name == name }) {
            counts[index].value += value
        } else {
            counts.append((name, value))
        }
    }

    /// Prints the findings of a scenario. Those that are not known fail the run, and so do known ones that are gone.
    private mutating func report(_ findings: [Finding], of title: String, known: [Finding.Kind]) {
        for finding in findings {
            let isKnown = known.contains(finding.kind)
            print("\(title): \(finding.kind.rawValue)\(isKnown ? " (known)" : ""): \(finding.text)")
            if !isKnown { findingCount += 1 }
        }
        for kind in known where !findings.contains(where: { $0.kind == kind }) {
            print("\(title): \(kind.rawValue) was expected; remove it from KnownFailures.swift")
            findingCount += 1
        }
        fflush(nil)
    }

    private mutating func add(_ judge: Judge, of simulation: Simulation, seed: Int) {
        let collector = simulation.collector
        collector.stop()
        report(judge.findings, of: "seed \(seed)", known: knownFailures[seed] ?? [])
        count("scenarios", 1)
        count("scenarios with a finding", judge.findings.isEmpty ? 0 : 1)
        count("simulated minutes", Int(collector.time / 60))
        count("faults", judge.expectations.count)
        count("detectable", judge.expectations.count(where: \.isDetectable))
        count("ambiguous (not judged)", judge.expectations.count(where: \.isAmbiguous))
        count("pages", judge.pageCount)
        for kind in Finding.Kind.allCases where kind != .wrongJob {
            count(kind.rawValue, judge.findings.count { $0.kind == kind })
        }
        count("exact repetitions", collector.receiver.messages.count(where: \.isRepetition))
        count("store bytes written", collector.store.bytesWritten)
        timesToPage += judge.timesToPage.map(\.seconds)
        undisturbed += judge.timesToPage.filter(\.expectation.isUndisturbed).map {
            100 * $0.seconds / (2 * $0.expectation.pollingInterval + 10)
        }
    }

    private func printTable() {
        func percentiles(_ values: [Double]) -> String {
            let sorted = values.sorted()
            return sorted.isEmpty
                ? "-"
                : [50, 90, 99, 100].map { "\(Int(sorted[(sorted.count - 1) * $0 / 100]))" }.joined(separator: " / ")
        }
        let rows =
            counts.map { ($0.name, "\($0.value)") } + [
                ("time to page p50/p90/p99/max, s", percentiles(timesToPage)),
                ("undisturbed, % of 2 polls + 10 s", percentiles(undisturbed)),
                ("CPU seconds", "\(clock() / 1_000_000)"),
            ]
        for (name, value) in rows { print(name + String(repeating: " ", count: 34 - name.count) + value) }
    }
}
