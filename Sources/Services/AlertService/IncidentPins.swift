// Pins the history around the start of each fabric incident, at the switches of its symptoms. Other incidents have
// events, which `EventPins` pins.

internal import Alerts
internal import Bytes
package import History
internal import Monitors
package import Supervision

package actor IncidentPins {
    private let alerts: AlertService
    private let history: HistoryCoordinator
    /// By the ID of an open incident. A flapping symptom must not displace all other pins.
    private var pinned: [String: Set<IPAddress>] = [:]

    package init(_ alerts: AlertService, history: HistoryCoordinator) {
        self.alerts = alerts
        self.history = history
    }

    package nonisolated var job: Job {
        Job("incident-pins", every: .seconds(1), [.leaderOnly, .followsData]) { _ in await self.poll() }
    }

    private func poll() async {
        let incidents = await alerts.open.filter { $0.rule.source == .problem }
        let known = exchange(&pinned, with: [:])
        var pins: [IPAddress: Intervals] = [:]
        for incident in incidents {
            var agents = known[incident.id] ?? []
            for condition in incident.symptoms.prefix(Incident.symptomsListedMax).map(\.condition) {
                for case let agent? in [condition.location.agent, condition.peer?.agent] {
                    guard agents.insert(agent).inserted else { continue }
                    let start = condition.since ?? incident.start
                    pins[agent, default: Intervals()].formUnion(EventPins.times(around: start))
                }
            }
            pinned[incident.id] = agents
        }
        if !pins.isEmpty { await history.pin(pins) }
    }
}
