// Fabric problems as the conditions of one rule for each kind.

internal import AgentRecords
internal import Alerts
internal import Bytes
internal import Definitions
internal import FabricHealth

extension FabricReport {
    /// How long rates take to return after an outage: two polls, or the averaging of a flow. Unit: nanoseconds.
    static let settling: Int64 = 90_000_000_000

    /// - Parameter destinations: the lowest severity that each receives.
    func rules(for destinations: [String: AlertSeverity]) -> [AlertRule] {
        let byKind = Dictionary(grouping: problems + symptoms + formerProblems, by: \.kind)
        let former = Set(formerProblems.map(\.id))
        return FabricProblem.Kind.monitored.map { kind in
            var rule = AlertRule(.problem, name: kind.rawValue, destinations: destinations)
            rule.conditions = (byKind[kind] ?? []).map { problem in
                var condition = problem.condition
                let agents = [problem.location.agent, problem.peer?.agent].compactMap(\.self)
                condition.isStale =
                    kind == .switchSilent ? listeningSince == nil : !agents.isEmpty && agents.allSatisfy(isOverdue)
                condition.isExpiring = former.contains(problem.id) || condition.isStale && kind != .switchSilent
                if isOutdated(problem) { condition.isExpiring = true }
                condition.bundles = problem.traffic.map { IncidentObject(.traffic, $0) }
                if let lag = bundle(of: problem) { condition.bundles.insert(IncidentObject(.lag, lag), at: 0) }
                condition.lags = [problem.location, problem.peer].compactMap { $0.flatMap(lag(of:)) }.map(
                    AlertLocation.init)
                condition.pollingCycle = agents.map(liveness.pollingCycle).max() ?? 0
                condition.isOnLastCable = !condition.bundles.isEmpty && isOnLastCable(problem)
                // The first rates take two polls.
                condition.isStartAssumed = problem.start - 2 * condition.pollingCycle < listeningSince ?? .min
                return condition
            }
            if kind == .switchSilent { rule.undecidedAgents = Set(liveness.lateSwitches(at: time)) }
            rule.observed = time
            rule.isComplete = isComplete
            // Two or three faults at once without a common switch are a coincidence.
            rule.groupSizeMin = 4
            return rule
        }
    }

    /// Whether an agent has missed its polls, for whatever reason.
    func isOverdue(_ agent: IPAddress) -> Bool {
        liveness.pollingInterval(agent) > 0 && !liveness.isReporting(agent, at: time)
    }

    func recovery(of symptom: Symptom) -> Recovery? {
        guard let kind = FabricProblem.Kind(rawValue: symptom.rule.name) else { return nil }
        let location = symptom.condition.location
        let agent: IPAddress? = location.agent
        let object: Check.Object
        if kind == .collectorDown {
            object = symptom.condition.component?.checkedObject ?? .collector
        } else if kind.isOfJob, let job = location.node {
            object = .job(job, troubledSince: symptom.condition.since ?? 0)
        } else if let agent {
            object = .device(agent, ifIndex: location.ifIndex)
        } else {
            return recovery(ofUnlocated: symptom)
        }
        let isMild = symptom.condition.severity == .info
        var check: Check = Check(kind, of: object, since: symptom.lastFailing)
        check.magnitude = symptom.magnitude
        check.isShutdown = kind == .linkDown && isMild && symptom.condition.labels["link"] != nil
        guard case .healthy(let since, let reason) = result(of: check) else { return nil }
        guard let agent, reason == nil, !isMild, kind.mayRecur else { return Recovery(at: since, because: reason) }
        return Recovery(at: since, hold: liveness.recurrenceTime(agent))
    }

    /// Release 0.2 stored the locations of only three conditions of an alert. The others are over if they do not show
    /// again.
    func recovery(ofUnlocated symptom: Symptom) -> Recovery? {
        listeningSince.flatMap {
            time - max($0, symptom.lastFailing) > 3 * FabricReport.settling ? Recovery(at: time) : nil
        }
    }

    /// Flows and attacks end by disappearing, so the evidence is that Weir and the agent that sampled them would have
    /// noticed more.
    func recovery(ofTraffic symptom: Symptom, at now: Int64) -> Recovery? {
        // The collector is checked less often than traffic is.
        let slack: Int64 = 5_000_000_000
        guard var since = listeningSince else { return nil }
        if let agent = symptom.condition.location.agent, liveness.pollingInterval(agent) > 0 {
            guard let heard = liveness.heard(agent), heard.upperBound >= min(symptom.lastFailing, time) else {
                return nil
            }
            since = max(since, heard.lowerBound)
        } else if now - symptom.lastFailing < slack {
            return nil
        }
        let hasSettled = since - slack <= symptom.condition.since ?? .min || now - since >= FabricReport.settling
        return hasSettled ? Recovery(at: symptom.condition.lastSeen ?? symptom.lastFailing) : nil
    }
}

/// The part of a cluster that has lost its redundancy, in conditions of the kind `collector_down`.
private enum Component: String {
    case coordinator, link, placement

    static let label = "component"

    init?(_ problem: FabricProblem) {
        if problem.isOfCoordinators {
            self = .coordinator
        } else if problem.isOfClusterLinks {
            self = .link
        } else if problem.isOfPlacement {
            self = .placement
        } else {
            return nil
        }
    }

    var checkedObject: Check.Object {
        switch self {
        case .coordinator: .coordinators
        case .link: .clusterLinks
        case .placement: .placement
        }
    }
}

/// For conditions of the kind `collector_down`, whose magnitude is a number of workers.
extension AlertCondition {
    fileprivate var component: Component? { labels[Component.label].flatMap(Component.init(rawValue:)) }

    var isOfCoordinators: Bool { component == .coordinator }
    var isOfLostNodes: Bool { isOfCoordinators || magnitude != nil }
}

extension FabricProblem {
    var condition: AlertCondition {
        var labels = ["node": location.node]
        labels["port"] = location.port
        labels["peer"] = peer?.description
        labels["link"] = link
        labels["gpuJob"] = kind.isOfJob ? location.node : nil
        // Other workers receive the datagrams of a lost one.
        if case .expectedWorkers = magnitude { labels[Incident.dataLabel] = "complete" }
        if let component = Component(self) {
            labels[Incident.dataLabel] = "complete"
            labels[Component.label] = component.rawValue
        }
        labels["direction"] = ["in", "out"].first { self.id.hasSuffix(":\($0)") }
        let severity: AlertSeverity =
            switch severity {
            case .info: .info
            case .warning: .warning
            case .critical: .critical
            }
        // What is only informative may last for weeks. It must not keep the incident of a fault open.
        let hasMildForm = kind.isCongestion || kind == .linkDown && link != nil
        let variant = severity == .info && hasMildForm ? " mild" : ""
        let origin = AlertOrigin(
            agent: location.agent, dataSource: location.ifIndex.map(AlertDataSource.init(ifIndex:)))
        let scope: String = location.agent?.description ?? location.node
        var condition = AlertCondition(
            id: id + variant, scope: scope, severity: severity, origin: origin, labels: labels)
        condition.summary = summary.shortened(to: 1024)
        condition.since = start
        condition.peer = peer.map(AlertLocation.init)
        condition.magnitude = magnitude?.number
        condition.level = level
        condition.value = forwardingRate
        condition.floodedAgents = floodedAgents
        condition.subjects = subjects
        condition.suspectedSubjects = suspectedSubjects
        condition.commonCause = commonCause?.shortened(to: 1024)
        condition.isSeverityAssumed = isSeverityAssumed
        condition.isSecondary = isSymptom
        condition.isDormant = kind == .linkFlapping && evidence.contains { $0.name == "endsDown" && $0.value == 0 }
        return condition
    }
}

extension Symptom {
    /// nil unless it is a fabric problem that has one.
    var magnitude: Magnitude? {
        FabricProblem.Kind(rawValue: rule.name).flatMap { Magnitude(of: $0, number: condition.magnitude) }
    }

    /// For the kinds whose recovery takes a scan of the samples.
    var forwardingFault: (kind: FabricProblem.Kind, site: FaultSite)? {
        guard let kind = FabricProblem.Kind(rawValue: rule.name), kind.isOfForwarding else { return nil }
        guard let agent = condition.location.agent else { return nil }
        guard let ifIndex = condition.location.ifIndex else { return nil }
        return (kind, FaultSite(SwitchPort(agent, ifIndex), vlan: magnitude?.vlan))
    }
}

extension AlertLocation {
    init(_ location: FabricProblem.Location) {
        self.init(
            agent: location.agent, node: location.node,
            dataSource: location.ifIndex.map(AlertDataSource.init(ifIndex:)),
            port: location.port)
    }
}
