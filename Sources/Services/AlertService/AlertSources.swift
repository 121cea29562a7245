// Collects what is wrong, as the conditions of rules: triggered thresholds, fabric problems and attacks.

package import Alerts
internal import Bytes
internal import Definitions
package import EventLogs
package import Monitors
package import QueryDistribution
internal import ShardEngine

package struct AlertSources: Sendable {
    package typealias Attacks = (conditions: [AlertCondition], isComplete: Bool)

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

    var nextEvent: Int64 { thresholds.events.events.nextID }

    /// - Parameter firstEvent: ID of the first event that no earlier call has seen.
    /// - Returns: the rules that have a destination, and the `firstEvent` of the next call.
    func rules(in set: DefinitionSet, firstEvent: Int64, at instant: Instant) async -> (rules: [AlertRule], nextEvent: Int64) {
        let found = await thresholds.rules(in: set, firstEvent: firstEvent, at: instant)
        let problems = await fabricMonitor.report.rules(for: set.notifications.dictionary.compactMapValues(\.problems))
        return ((found.rules + problems + [attackRule(set)]).filter { !$0.destinations.isEmpty }, found.nextEvent)
    }

    private func attackRule(_ set: DefinitionSet) -> AlertRule {
        let subscribed = set.notifications.dictionary.filter { $0.value.attacks && $0.value.format != .ddosProtect }
        var rule = AlertRule(.attack, name: "ddos_attack", destinations: subscribed.mapValues { _ in .info })
        (rule.conditions, rule.isComplete) = attacks()
        rule.groupWait = 0
        return rule
    }
}
