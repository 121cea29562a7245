// Compares the problems and pages of a GPU scenario with the simulator's ground truth. It uses no logic of the
// detector.

import AgentRecords
import Bytes
import FabricHealth
import Simulator

struct GPUJudge {
    struct Page {
        let first: Message
        var resolved: Double?
    }

    /// After a repair, the five minutes of a report must pass before nothing shows the fault.
    static let resolutionSeconds = 330

    let run: GPURun
    private(set) var findings: [Finding] = []
    private(set) var pages: [Page] = []
    private(set) var requiredPageCount = 0
    /// Of job problems.
    private(set) var timesToPage: [Double] = []
    var stepCount = 0, nullStepCount = 0

    private var topics: Set<String> = []
    /// The IDs under which Weir has reported the affected job, or a part of it.
    private let victimIDs: Set<String>

    var configuration: GPUConfiguration { run.scenario.configuration }
    var outage: CollectorEvent? { run.scenario.collectorEvents.first }

    init(_ run: GPURun) {
        self.run = run
        victimIDs = Set(run.reports.flatMap(\.jobs).filter { run.victim.map($0.isPart) ?? false }.map(\.id))
        for message in run.messages { follow(message) }
        for (second, problems) in run.problems.enumerated() { for problem in problems { check(problem, at: second) } }
        for report in run.reports { check(report) }
        guard let fault = run.fault else { return }
        for name in [fault.kind.jobProblem, fault.kind.networkProblem].compactMap(\.self) {
            checkPages(named: name, of: fault)
        }
    }

    /// Only the first finding of a topic counts, because most last for a while.
    mutating func add(_ kind: Finding.Kind, _ topic: String, _ details: String) {
        if topics.insert(topic).inserted { findings.append(Finding(kind: kind, text: "\(topic): \(details)")) }
    }

    /// Whether a fault of Weir has been in progress within the last `seconds`.
    func isDisturbed(at second: Int, within seconds: Int) -> Bool {
        outage.map { (Int($0.start)...Int($0.end) + seconds).contains(second) } ?? false
    }

    /// Whether the fault explains a problem.
    func explains(_ name: String, node: String?, agent: String? = nil, ifIndex: UInt32? = nil, at second: Int) -> Bool {
        guard let fault = run.fault, second >= fault.seconds.lowerBound, second <= resolutionDeadline(of: fault) else {
            return false
        }
        if name == fault.kind.jobProblem { return victimIDs.contains(node ?? "") }
        return name == fault.kind.networkProblem
            && fault.ports.contains { $0.agent.description == agent && $0.ifIndex == ifIndex }
    }

    private func isCause(_ problem: FabricProblem, at second: Int) -> Bool {
        let location = problem.location
        return explains(
            problem.kind.rawValue, node: location.node, agent: location.agent?.description, ifIndex: location.ifIndex,
            at: second)
    }

    private mutating func follow(_ message: Message) {
        if let open = pages.lastIndex(where: { $0.first.id == message.id && $0.resolved == nil }) {
            if !message.isFiring { pages[open].resolved = message.time }
        } else if message.isFiring, message.name != "collector_down" || !isDisturbed(at: Int(message.time), within: 60)
        {
            pages.append(Page(first: message))
            let about = message.conditions.first
            if !explains(
                message.name, node: about?.node, agent: about?.agent, ifIndex: about?.ifIndex, at: Int(message.time))
            {
                add(.falsePage, "unexpected \(message.name)", "\(message)")
            }
        }
    }

    private mutating func check(_ problem: FabricProblem, at second: Int) {
        let details = "\(second) \(problem.summary)"
        if [.jobSlowed, .jobStalled, .hashCollision, .railMismatch].contains(problem.kind),
            !isCause(problem, at: second)
        {
            return add(.wrongBlame, "unexpected \(problem.kind.rawValue)", details)
        }
        guard let fault = run.fault, fault.seconds.contains(second) else { return }
        // A suspect need not be reported any more: a checkpoint or the loss of a worker hides it while the fault
        // continues.
        let recent = run.problems[max(0, fault.seconds.lowerBound - 30)...second].reversed().joined()
        let suspects = (problem.job?.suspects ?? []).map { id in recent.first { $0.id == id } }
        let causes = suspects.count { $0.map { isCause($0, at: second) } ?? false }
        // A collision also unbalances its ECMP group.
        if causes + suspects.count(where: { $0?.kind == .ecmpImbalance && fault.kind == .hashCollision })
            < suspects.count
        {
            add(.wrongBlame, "wrong suspect", "\(details) \(problem.job?.suspects ?? [])")
        }
        guard let name = fault.kind.networkProblem else { return }
        if problem.job?.isComplete == true, suspects.isEmpty {
            add(.wrongBlame, "the network is cleared despite \(name)", details)
        }
        guard let due = pageDeadline(name, of: fault), second > due, !isDisturbed(at: second, within: 120) else {
            return
        }
        if problem.job != nil, configuration.hasHostAgents, causes == 0 {
            add(.wrongBlame, "\(name) is no suspect", details)
        }
        let origin = problem.origin?.location
        if problem.kind == .pfcPause, origin?.agent != fault.ports[0].agent || origin?.ifIndex != fault.ports[0].ifIndex
        {
            add(.wrongBlame, "wrong origin", details)
        }
    }

    private mutating func checkPages(named name: String, of fault: GPUFaultTruth) {
        let own = pages.filter { $0.first.name == name }
        let title = "\(name) for \(fault.kind.rawValue) \(fault.seconds)"
        // Without host agents, each rail of a ring may appear as a job.
        let isSplit = name == fault.kind.jobProblem && !configuration.hasHostAgents
        let allowed = isSplit ? min(configuration.rails, Set(own.map { $0.first.conditions.first?.node }).count) : 1
        if own.count > allowed { add(.duplicate, "another \(title)", "\(own[allowed].first)") }
        for page in own {
            let resolved = page.resolved.map { Int($0) } ?? .max
            let due = resolutionDeadline(of: fault)
            if resolved < fault.seconds.upperBound { add(.earlyResolved, "end of \(title)", "at \(resolved)") }
            if resolved > due { add(.neverResolved, "end of \(title)", "due at \(due)") }
        }
        guard let due = pageDeadline(name, of: fault), due <= fault.seconds.upperBound else { return }
        requiredPageCount += 1
        guard let time = own.first?.first.time else { return add(.missed, title, "due at \(due)") }
        if name == fault.kind.jobProblem { timesToPage.append(time - Double(fault.seconds.lowerBound)) }
        if Int(time) > due { add(.late, title, "due at \(due), paged at \(Int(time))") }
    }

    private func resolutionDeadline(of fault: GPUFaultTruth) -> Int {
        max(fault.seconds.upperBound, Int(outage?.end ?? 0)) + GPUJudge.resolutionSeconds
    }

    /// nil if the data cannot show the problem.
    private func pageDeadline(_ name: String, of fault: GPUFaultTruth) -> Int? {
        if !configuration.hasHostAgents, fault.kind == .hang || fault.kind == .swappedRails { return nil }
        let poll = configuration.pollingIntervalSeconds
        let start = fault.seconds.lowerBound
        let pause = run.scenario.pauseSeconds
        let observation =
            switch name {
            case "job_slowed", "hash_collision": Int(15 * (fault.stepSeconds ?? 0)) + 40 + pause
            case "job_stalled": 90
            case "rail_mismatch": 120 + pause
            case "link_down": 2 * poll
            default: 2 * poll + pause
            }
        let delay = observation + 10 + (run.scenario.loss > 0 ? poll : 0)
        guard let outage, Int(outage.start) <= start + delay else { return start + delay }
        // The history is in memory, so these lose the knowledge of the healthy job, and of the ports that were up.
        let losesHistory = outage.kind == .restart || outage.kind == .workerKill
        if losesHistory, name == fault.kind.jobProblem || name == "link_down", Int(outage.end) + delay + 60 > start {
            return nil
        }
        return max(start, Int(outage.end) + poll + 30) + delay
    }
}

extension GPUFault.Kind {
    fileprivate var jobProblem: String? {
        switch self {
        case .straggler, .errors, .hashCollision, .pfc: "job_slowed"
        case .hang, .linkDown: "job_stalled"
        case .swappedRails: nil
        }
    }

    fileprivate var networkProblem: String? {
        switch self {
        case .straggler, .hang: nil
        case .errors: "errors"
        case .linkDown: "link_down"
        case .hashCollision: "hash_collision"
        case .swappedRails: "rail_mismatch"
        case .pfc: "pfc_pause"
        }
    }
}
