// The state of attacks and mitigations, for the REST API, the web console and Prometheus.

internal import ActiveDefinitions
package import BGP
package import Bytes
internal import Definitions
internal import FlowLanguage
internal import NetworkTopology
package import Protection

package struct ProtectionReport: Sendable {
    package enum State: String, CaseIterable, Sendable {
        /// No mitigation is wanted.
        case watching
        /// For an operator's approval, or for the announcement to be sent.
        case waiting
        /// At least one router was sent the mitigation.
        case active
        /// It is wanted and has reached no router.
        case failed
        /// The policy allows none.
        case impossible
    }

    package struct Delivery: Sendable {
        package let mitigation: Mitigation
        /// By neighbor; nil if the mitigation is only proposed.
        package private(set) var states: [String: AdjRIBOut.State]?

        init(mitigation: Mitigation) { self.mitigation = mitigation }

        mutating func define(_ states: [String: AdjRIBOut.State]) { self.states = states }

        var advertisedTo: Set<String> { Set((states ?? [:]).filter { $0.value == .advertised }.keys) }
    }

    package struct Status: Sendable {
        package var state: State
        /// Why it is not active, or not at all neighbors.
        package var reason: String?
        /// Announced or proposed.
        package var mitigations: [Delivery] = []
        /// The neighbors that have all of them.
        package var routers: Set<String> = []
        package var needsApproval = false

        func with(_ state: State, _ reason: String? = nil) -> Status {
            var status = self
            (status.state, status.reason) = (state, reason)
            return status
        }
    }

    package struct Source: Sendable {
        package let address: IPAddress
        /// Of the attack's packets, from 0 to 1.
        package let share: Double
        package let country: String?
        package let network: String?
    }

    package struct Entry: Sendable {
        package let attack: Attack
        package let status: Status
        /// The largest first.
        package let sources: [Source]
        package let ports: [(port: UInt16, share: Double)]
    }

    /// The latest first, as are those that have ended.
    package fileprivate(set) var attacks: [Entry] = []
    package fileprivate(set) var past: [Attack] = []
    /// Attacks so far, by kind.
    package fileprivate(set) var begunCounts: [String: Int] = [:]
    package fileprivate(set) var stale: [StaleRoute] = []
    /// The tunnels that mitigations spare.
    package fileprivate(set) var tunnels: [Tunnel] = []
    /// Whether this process runs the detection.
    package fileprivate(set) var isDetecting = false
    /// Why detection may miss an attack.
    package fileprivate(set) var blindSpot: String?
    /// Whether the rates at several agents should be added, but neither a topology nor the history says which.
    package fileprivate(set) var lacksTopology = false
}

extension Protector {
    /// Number of sources and of ports that are listed.
    private static let listedMax = 10

    package var report: ProtectionReport {
        get async {
            var report = ProtectionReport()
            let database = await dependencies.definitions.addressDatabase
            guard let detector else { return report }
            for attack in detector.attacks.ordered(by: { ($0.began, $0.key.name) > ($1.began, $1.key.name) }) {
                let profile = detector.profile(of: attack.key)
                let sources = (profile?.sources ?? []).prefix(Protector.listedMax).map { address, share in
                    ProtectionReport.Source(
                        address: address, share: share, country: database.country(of: address)?.code,
                        network: database.autonomousSystem(of: address).map { "\($0.number) \($0.description)" })
                }
                let ports = Array((profile?.ports ?? []).prefix(Protector.listedMax))
                report.attacks.append(
                    .init(attack: attack, status: await status(of: attack, detector), sources: sources, ports: ports))
            }
            report.past = detector.past.reversed()
            report.begunCounts = detector.begunCounts
            let addsAgents: Bool = detector.policy.aggregation == .edge && detector.hasSeveralAgents
            let needsTopology: Bool = addsAgents && entryPortSearch.isHistoryDisabled
            report.lacksTopology = needsTopology && dependencies.definitions.active.topology.isEmpty
            report.tunnels = detector.tunnels
            report.stale = staleRoutes.current
            (report.isDetecting, report.blindSpot) = (!detector.policy.groups.allSatisfy(\.prefixes.isEmpty), blindSpot)
            return report
        }
    }
}
