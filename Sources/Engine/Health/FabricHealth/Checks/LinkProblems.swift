// Reports links that are down or flapping, and recognizes the problems that they cause.

internal import AgentCoverage
internal import AgentRecords
internal import Alerts
internal import Bytes

struct LinkProblems {
    /// A cable that has failed or has only just recovered.
    private struct Failure {
        let subjects: [AlertSubject]
        /// When the congestion that it causes may have begun.
        let effects: ClosedRange<Int64>?
        /// When it was first polled up again; nil while it is down or flapping.
        var recovery: Int64?
        /// The cable's latest changes between up and not up.
        let transitions: [Int64]
        var kind: FabricProblem.Kind = .linkDown
        /// The rule for its effects on other links.
        var rule: CauseRule = .rerouting

        /// Whether a problem went on through a whole period in which the cable was up.
        func hasFlapped(during problem: FabricProblem) -> Bool {
            transitions.count { $0 > problem.episode?.start ?? problem.start } >= LinkStatus.flapsMin
        }
    }

    private let report: FabricReport
    private(set) var problems: [FabricProblem] = [], symptoms: [FabricProblem] = [], former: [FabricProblem] = []
    /// The ports whose other end was shut down and removed.
    private(set) var decommissioned: [Endpoint] = []
    private var impact: Impact
    /// Number of links to each silent switch that are down.
    private(set) var linksDown: [IPAddress: Int] = [:]
    private var failureAtPort: [Endpoint: Failure] = [:], failuresAtSwitch: [IPAddress: [Failure]] = [:]

    /// How long a port without a known link is reported after going down.
    static let edgeLifetime = StoredInventory.edgeLifetime
    /// How long its incident counts as failing. After that, unplugged ports must make room for new incidents.
    private static let edgeIncidentLifetime = 24 * hour
    /// A switch with at most so many links lacks so much capacity without one of them that this also explains later
    /// congestion.
    private static let fewLinks = 8

    init(_ report: FabricReport) {
        self.report = report
        impact = Impact(report)
        let survey = report.survey
        // An agent that is newer than the survey is checked after the next one. A LAG has only its members' faults.
        let changed = report.faulty.devices.flatMap { device in
            device.ports.filter(\.counters.hasChanged).compactMap {
                survey.inventory.endpoint(device.agent, $0.ifIndex)
            }
        }
        var checked: Set<Endpoint> = []
        for end in changed + survey.portsDown where survey.inventory.lags[end] == nil {
            let link = survey.linkAt[end].map { survey.links[$0] }
            // Servers add and remove virtual interfaces all the time, and their switches report their cables.
            let device = survey.inventory.devices[end.device]
            let isServer = device.isHost || survey.attachedServers.contains(device.agent)
            let isVirtual = isServer || survey.graph.kind(of: end) == .virtual
            guard link != nil || !isVirtual else { continue }
            noteRecovery(of: end)
            if checked.insert(link?.ends[0] ?? end).inserted { for cable in report.cables(at: end) { check(cable) } }
        }
        for (port, since) in report.memory.partnerLost.ordered(by: { $0.key < $1.key }) { checkLACP(port, since) }
    }

    /// The status of a cable and its signal are one object.
    private func subjects(_ ports: [Endpoint]) -> [AlertSubject] {
        ports.map(report.survey.inventory.location).flatMap { [Subject.status($0), Subject.signal($0)] }
    }

    /// A LAG member that LACP has taken out of service is down, although it has a carrier.
    private mutating func checkLACP(_ port: SwitchPort, _ since: Int64) {
        let survey = report.survey
        guard let end = survey.inventory.endpoint(port.agent, port.ifIndex), let state = report.port(end) else {
            return
        }
        guard !survey.isServer(port.agent), !report.liveness.isSilent(port.agent) else { return }
        if let failure = failureAtPort[end], failure.recovery == nil { return }
        let link = survey.linkAt[end].map { survey.links[$0] }
        let agents = link.map(report.agents(of:)) ?? [port.agent]
        let poll = state.counters
        let wasUsed = link != nil || state.frames.seen > 0
        let isNegotiating = poll.polled <= since || agents.contains { poll.polled < LinkStatus.endOfBoot($0, report) }
        guard wasUsed, !isNegotiating else { return }
        let location = survey.inventory.location(end)
        let ends = [end] + [survey.peers[end]].compactMap(\.self)
        var problem = FabricProblem(
            .linkDown, link == nil ? .warning : impact.severity(ofFailed: link), at: location, start: since,
            "\(location) has lost its LACP partner and carries no traffic")
        problem.link = link?.name
        problem.peer = survey.link(at: end)?.peer.map(survey.inventory.location)
        problem.subjects = subjects(ends)
        if let link, let text = impact.ofLink(link) { problem.summary += "; \(text)" }
        // A partner that hangs stops its sFlow too.
        if let hung = agents.first(where: { report.liveness.contacts[$0]?.lastArrival ?? .max < since }) {
            problem.subjects = [Subject.device(hung)]
            problem.isSymptom = true
        }
        problems.append(problem)
        let interval: Int64 = report.liveness.pollingInterval(port.agent)
        let effects: ClosedRange<Int64> = CauseRule.reroutingByLACP.onset(ofEffectsOf: since...since, period: interval)
        let failure = Failure(subjects: problem.subjects, effects: effects, transitions: [], rule: .reroutingByLACP)
        for end in ends { failureAtPort[end] = failure }
        if link != nil { for agent in agents { failuresAtSwitch[agent, default: []].append(failure) } }
    }

    private func transitions(at end: Endpoint) -> [Int64] { report.port(end)?.faults?.transitions ?? [] }

    private mutating func noteRecovery(of end: Endpoint) {
        let agent = report.survey.inventory.devices[end.device].agent
        let interval = report.liveness.pollingInterval(agent)
        guard let poll = report.port(end)?.counters, poll.status == .up, poll.hasChanged else { return }
        let peer = report.survey.link(at: end)?.peer.map { report.survey.inventory.devices[$0.device].agent }
        let slowest: Int64 = max(interval, peer.map(report.liveness.pollingInterval) ?? 0)
        guard report.time - poll.statusSince < CauseRule.ownCable.aftermath.length(period: slowest) else { return }
        let lastEffect: Int64 = poll.statusSince + CauseRule.ownCable.lag.length(period: interval)
        let failure = Failure(
            subjects: subjects([end]), effects: .min...lastEffect, recovery: poll.statusSince,
            transitions: transitions(at: end))
        failureAtPort[end] = failureAtPort[end] ?? failure
        if report.survey.linkAt[end] != nil { failuresAtSwitch[agent, default: []].append(failure) }
    }

    private mutating func check(_ cable: LinkStatus) {
        guard !cable.down.contains(where: { report.liveness.inventory.isRetired($0.agent, $0.end.ifIndex) }) else {
            return
        }
        let ends = cable.ends
        let isEdge = cable.link == nil
        let since = cable.since ?? report.time
        let verdict = cable.verdict
        var subjects = subjects(ends)
        var earliest: Int64? = since
        var latest = since
        switch verdict {
        case .up: return
        case .down where cable.isDecommissioned:
            decommissioned += cable.down.map(\.end)
            return
        case .pending, .down: break
        // Congestion that maintenance causes is news to the operator.
        case .shutDown: earliest = nil
        case .flapping(let flaps):
            earliest = flaps[0]
            latest = report.time
        case .explained(let agent): subjects.append(Subject.device(agent))
        }
        var problem = cable.problem(of: verdict)
        problem?.subjects = subjects
        if let problem { list(problem, of: cable, verdict) }
        // A shard that has lost its state does not know since when a port is down.
        let isStartKnown = cable.down.allSatisfy(\.poll.hasChanged)
        let effects: ClosedRange<Int64>? = earliest.map { from in
            let onset = CauseRule.rerouting.onset(ofEffectsOf: from...max(from, latest), period: cable.pollingInterval)
            return isStartKnown ? onset : Int64.min...onset.upperBound
        }
        let changes = ends.map(transitions).max { $0.count < $1.count } ?? []
        let failure = Failure(
            subjects: subjects, effects: effects, transitions: changes, kind: problem?.kind ?? .linkDown)
        for end in ends { failureAtPort[end] = failure }
        if !isEdge { for agent in cable.agents { failuresAtSwitch[agent, default: []].append(failure) } }
    }

    private mutating func list(_ found: FabricProblem, of cable: LinkStatus, _ verdict: LinkStatus.Verdict) {
        var problem = found
        switch (verdict, cable.link) {
        case (.shutDown, nil), (.explained, nil): break
        case (.shutDown, _): problems.append(problem)
        case (.explained(let agent), _):
            problem.isSymptom = true
            symptoms.append(problem)
            linksDown[agent, default: 0] += 1
        case (_, let link?):
            if problem.kind == .linkDown { problem.severity = impact.severity(ofFailed: link) }
            if !cable.down.isEmpty, let text = impact.ofLink(link) { problem.summary += "; \(text)" }
            problems.append(problem)
        case (_, nil):
            impact.weigh(&problem, atEdge: cable.near.end)
            let age: Int64 = report.time - found.start
            if problem.kind == .linkFlapping || age <= LinkProblems.edgeLifetime {
                problems.append(problem)
            } else if age <= LinkProblems.edgeIncidentLifetime {
                // Its incident knows best how severe it was, for example if the port closed a bridging loop.
                problem.isSeverityAssumed = true
                former.append(problem)
            }
        }
    }

    /// The problem as a symptom, if a failed link explains it: its own, or for congestion another one of the same
    /// switch. Congestion is a symptom without subjects while a poll that could show its cause is missing.
    func attributed(_ problem: FabricProblem) -> FabricProblem {
        guard !failureAtPort.isEmpty || problem.kind.isCongestion else { return problem }
        let locations = [problem.location, problem.peer].compactMap(\.self)
        let ends = locations.compactMap(report.endpoint)
        var causes = ends.compactMap { failureAtPort[$0] }
        causes.removeAll { !CauseRule.ownCable.explains(problem.kind, by: $0.kind) }
        var isCauseOpen = false
        // Errors and low power that a later poll still shows are not left over from the failure.
        if [.errors, .opticalPower].contains(problem.kind), let port = ends.first.flatMap(report.port),
            let agent = problem.location.agent,
            port.faults?.active.contains(where: { $0.kind.problemKind == problem.kind && !$0.isFading }) == true
        {
            let measured = port.counters.polled - report.liveness.pollingInterval(agent) / 2
            causes.removeAll { $0.recovery ?? .max < measured }
        }
        let rule: CauseRule = problem.losesTraffic ? .lossByRerouting : .rerouting
        let age: Int64 = report.time - (problem.episode?.start ?? problem.start)
        if rule.explains(problem.kind, age: age), let end = ends.first, report.survey.linkAt[end] != nil,
            !isLossWithoutLoad(problem, at: end)
        {
            // Missing capacity explains a high load at any time, but the start of traffic loss is news.
            let mayBeginLater = !problem.losesTraffic || !isStartKnown(of: problem, at: end)
            for agent in locations.compactMap(\.agent) {
                let links = report.survey.linksOfSwitch[agent] ?? []
                let hasFewLinks = links.count <= LinkProblems.fewLinks
                if hasFewLinks,
                    links.contains(where: { mayHaveFailedUnseen(report.survey.links[$0], at: agent, before: problem) })
                {
                    isCauseOpen = true
                }
                causes += (failuresAtSwitch[agent] ?? []).filter { failure in
                    guard rule.causes.contains(failure.kind) else { return false }
                    guard let effects = failure.effects, problem.start >= effects.lowerBound else { return false }
                    if problem.losesTraffic, failure.hasFlapped(during: problem) { return false }
                    let failureAge: Int64 = report.time - effects.upperBound
                    guard failure.rule.explains(problem.kind, by: failure.kind, age: failureAge) else { return false }
                    if problem.kind == .discards, let episode = problem.episode, episode.worsened > episode.start {
                        guard episode.worsened <= effects.upperBound else { return false }
                    }
                    if problem.start <= effects.upperBound { return true }
                    return failure.recovery == nil && hasFewLinks && mayBeginLater
                }
            }
        }
        guard !causes.isEmpty || isCauseOpen else { return problem }
        var symptom = problem
        symptom.subjects = causes.prefix(8).flatMap(\.subjects)
        symptom.isSymptom = true
        return symptom
    }

    /// Whether a link keeps losing traffic although it has capacity to spare, which rerouted traffic cannot explain.
    private func isLossWithoutLoad(_ problem: FabricProblem, at end: Endpoint) -> Bool {
        guard problem.losesTraffic, let port = report.port(end) else { return false }
        let interval = report.liveness.pollingInterval(report.survey.inventory.devices[end.device].agent)
        let isCurrent = (port.faults?.active ?? []).contains { fault in
            fault.kind.problemKind == problem.kind && fault.start == problem.start && !fault.isFading
        }
        // The loss while routes converge can span two polls.
        let outlastsConvergence = port.counters.polled - problem.start > interval / 2 * 3
        let peers = report.survey.link(at: end)?.peer.map(report.survey.inventory.physicalPorts) ?? []
        let isBusy = ([port] + peers.compactMap(report.port)).map(\.counters).contains { poll in
            let rates = [poll.inputRate, poll.outputRate, poll.previousOutputRate]
            return rates.contains { $0 >= Overloads.busy * poll.speed }
        }
        return isCurrent && outlastsConvergence && !isBusy
    }

    /// A problem that shows in the first rates that a shard has of an agent may be much older.
    private func isStartKnown(of problem: FabricProblem, at end: Endpoint) -> Bool {
        let device = report.survey.inventory.devices[end.device]
        return problem.start - device.firstArrival > silenceLimit(report.liveness.pollingInterval(device.agent))
    }

    /// Whether the poll that would have shown a link down before some congestion was lost. That delays a page by at
    /// most one poll.
    private func mayHaveFailedUnseen(_ link: FabricLink, at agent: IPAddress, before congestion: FabricProblem) -> Bool
    {
        let survey = report.survey
        let interval = report.liveness.pollingInterval(agent)
        guard report.time - congestion.start < CauseRule.rerouting.wait.length(period: interval) else { return false }
        let oldestPolls = link.ends.map { end in
            let polls = survey.inventory.physicalPorts(end).compactMap { report.port($0)?.counters }.filter {
                $0.status == .up
            }
            return (agent: survey.inventory.devices[end.device].agent, time: polls.map(\.polled).min() ?? .max)
        }
        return oldestPolls.allSatisfy {
            $0.time < ($0.agent == agent ? survey.time - interval - second : congestion.start - interval / 2)
        }
    }
}

extension FabricProblem {
    /// Whether it is congestion that drops or blocks traffic, as opposed to a high load.
    fileprivate var losesTraffic: Bool { kind == .discards || kind == .pfcPause && severity == .critical }
}
