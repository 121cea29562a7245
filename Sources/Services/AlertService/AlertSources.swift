// Collects what is wrong, as the conditions of rules, and the evidence that it is over: for thresholds, fabric problems
// and attacks.

package import Alerts
package import Bytes
internal import Definitions
package import EventLogs
internal import FabricHealth
package import Monitors
package import QueryDistribution
internal import ShardEngine
package import TrafficQueries

package struct AlertSources: Sendable {
    package typealias Attacks = (conditions: [AlertCondition], isComplete: Bool)

    struct Observation: Sendable {
        let set: DefinitionSet
        let instant: Instant
        let report: FabricReport
        let labels: LabelMonitor.Snapshot?
        let rules: [AlertRule]
        /// The `firstEvent` of the next observation.
        let nextEvent: Int64

        /// Retiring an agent ends its symptoms, whether or not their checks are running.
        func retirement(of symptom: Symptom, at now: Int64) -> Recovery? {
            symptom.condition.location.agent.flatMap(report.liveness.retirement).map { Recovery(at: now, because: $0) }
        }

        var pastOutages: [(condition: AlertCondition, end: Int64)] {
            report.pastOutages.map { outage in
                var condition = outage.problem.condition
                if !outage.hasLostData { condition.labels[Incident.dataLabel] = "complete" }
                return (condition, outage.end)
            }
        }
    }

    /// Those that are enabled.
    package var dependencies: @Sendable () async -> [Dependency] = { [] }
    /// nil while they are not loaded.
    package var labels: @Sendable () async -> LabelMonitor.Snapshot? = { nil }
    /// Looks up an address in the directory of hosts.
    package var hostName: @Sendable (IPAddress) async -> String? = { _ in nil }
    let queries: QueryCoordinator
    private let thresholds: ThresholdRules
    private let fabricMonitor: FabricMonitor
    private let attacks: @Sendable () -> Attacks

    package init(
        queries: QueryCoordinator, events: EventLog, fabricThresholds: FabricThresholds, fabricMonitor: FabricMonitor,
        attacks: @escaping @Sendable () -> Attacks
    ) {
        self.queries = queries
        self.fabricMonitor = fabricMonitor
        self.attacks = attacks
        thresholds = ThresholdRules(queries: queries, events: events, fabric: fabricThresholds)
    }

    var details: AlertDetails { AlertDetails(queries: queries, fabric: thresholds.fabric, hostName: hostName) }

    var nextEvent: Int64 { thresholds.events.events.nextID }

    /// - Parameter firstEvent: ID of the first event that no earlier call has seen.
    func observe(_ set: DefinitionSet, firstEvent: Int64, at instant: Instant) async -> Observation {
        let report = await fabricMonitor.report
        let found = await thresholds.rules(in: set, firstEvent: firstEvent, naming: report, at: instant)
        let problems = report.rules(for: set.notifications.dictionary.compactMapValues(\.problems))
        let dependencyRules = Dependency.rules(for: await dependencies(), in: set)
        return Observation(
            set: set, instant: instant, report: report, labels: await labels(),
            rules: found.rules + problems + [attackRule(set)] + dependencyRules,
            nextEvent: found.nextEvent)
    }

    /// Retires the unplugged edge ports, the sub-agents or the lost nodes of an incident. They would otherwise open
    /// another incident when it is closed.
    func retireCauses(of incident: Incident) async throws {
        if incident.rule.kind == FabricProblem.Kind.collectorDown.rawValue {
            for condition in incident.symptoms.map(\.condition) where condition.isOfLostNodes {
                await fabricMonitor.retireLostNodes(areCoordinators: condition.isOfCoordinators)
            }
        }
        for symptom in incident.symptoms where symptom.rule.source == .problem {
            guard case .subAgent(let subAgent) = symptom.magnitude else { continue }
            guard let agent = symptom.condition.location.agent else { continue }
            try await fabricMonitor.retire(subAgent: subAgent, of: agent)
        }
        let key = AlertRule(.problem, name: FabricProblem.Kind.linkDown.rawValue, destinations: [:]).key
        let ports = incident.symptoms.compactMap { symptom -> (agent: IPAddress, ifIndex: UInt32)? in
            let location: AlertLocation = symptom.condition.location
            guard symptom.rule == key, let agent = location.agent, let ifIndex = location.ifIndex else { return nil }
            return (agent, ifIndex)
        }
        if !ports.isEmpty { try await fabricMonitor.retire(edgePorts: ports) }
    }

    private func attackRule(_ set: DefinitionSet) -> AlertRule {
        let subscribed = set.notifications.dictionary.filter { $0.value.attacks && $0.value.format != .ddosProtect }
        var rule = AlertRule(.attack, name: "ddos_attack", destinations: subscribed.mapValues { _ in .info })
        let current = attacks()
        rule.conditions = current.conditions
        rule.isComplete = current.isComplete
        rule.groupWait = 0
        return rule
    }

    /// - Parameters:
    ///   - symptoms: those that the observation lacks.
    ///   - number: of the evaluation. Not each one repeats the queries for agents that are away.
    func recoveries(of symptoms: [Symptom], after observation: Observation, number: Int, at now: Int64) async
        -> [Symptom.Key: Recovery]
    {
        var found: [Symptom.Key: Recovery] = [:]
        let report = observation.report
        let byRule = Dictionary(grouping: symptoms, by: \.rule)
        for rule in observation.rules {
            guard let symptoms = byRule[rule.key] else { continue }
            switch rule.key.source {
            case .problem where Dependency.Kind(rawValue: rule.key.name) != nil:
                let current = await dependencies()
                for symptom in symptoms {
                    found[symptom.key] = Dependency.recovery(of: symptom, among: current, at: now)
                }
            case .problem:
                for symptom in symptoms {
                    found[symptom.key] = report.recovery(of: symptom)
                    guard let (kind, site) = symptom.forwardingFault else { continue }
                    await fabricMonitor.recheck(kind, at: site, start: symptom.condition.since ?? now)
                }
            case .attack, .test:
                for symptom in symptoms where rule.isComplete {
                    let retirement = observation.retirement(of: symptom, at: now)
                    found[symptom.key] = retirement ?? report.recovery(ofTraffic: symptom, at: now)
                }
            case .threshold:
                guard let threshold = observation.set.thresholds[rule.key.name] else { continue }
                let due = symptoms.filter { number % 5 == 0 || now - $0.lastFailing < 5_000_000_000 }
                let evidence = ThresholdRecovery(
                    queries: queries, observation: observation, threshold: threshold, isComplete: rule.isComplete,
                    now: now)
                found.merge(await evidence.recoveries(of: due)) { $1 }
            }
        }
        return found
    }
}
