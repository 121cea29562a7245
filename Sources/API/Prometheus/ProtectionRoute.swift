// Metrics of protection for Prometheus, also under the names that dashboards made for sFlow-RT's ddos-protect read.

internal import BGP
package import BGPSpeaker
internal import Bytes
package import HTTPRouter
internal import Packets
internal import Protection
package import ProtectionService
internal import Queries

package enum ProtectionRoute {
    /// - Parameter speaker: nil when BGP is off.
    package static func route(_ protector: Protector, _ speaker: Speaker?) -> Route {
        Route(
            .get, "/prometheus/protection/txt", needs: .read, group: "Prometheus",
            summary: "Attack and mitigation metrics",
            details: """
                Labeled by attack kind, never by address. `sflow_ddos_protect_…` are the names that dashboards for \
                sFlow-RT's ddos-protect use.
                """,
            answer: .text(example: #"sflow_protection_attacks{kind="ntp"} 1"#)
        ) { _ in
            let sessions = await speaker?.statuses.map(\.status.isUp) ?? []
            return .text(text(await protector.report, sessions: sessions))
        }
    }

    /// The path at which existing jobs scrape the application; it defers to the application if that is installed.
    package static func applicationRoute(_ protector: Protector, _ speaker: Speaker?, prefix: String) -> Route {
        Route(
            .get, "/app/ddos-protect/scripts/ddos.js/prometheus/txt", needs: .read, group: "Prometheus",
            summary: "Mitigation metrics at the path of sFlow-RT's ddos-protect",
            details:
                """
                The `sflow_ddos_protect_…` metrics of `/prometheus/protection/txt`, unless that application is \
                installed.
                """,
            answer: .text(example: #"sflow_ddos_protect_controls{status="active"} 1"#)
        ) { _ in
            let sessions = await speaker?.statuses.map(\.status.isUp) ?? []
            let lines = text(await protector.report, sessions: sessions).split(separator: "\n").filter {
                $0.hasPrefix("sflow_ddos_protect_")
            }
            return .text(lines.map { prefix + $0.dropFirst("sflow_".count) + "\n" }.joined())
        }
    }

    /// - Parameter sessions: for each BGP neighbour whether there is one.
    private static func text(_ report: ProtectionReport, sessions: [Bool]) -> String {
        var text = ""
        func add(
            _ name: String, _ type: String, _ help: String, _ values: [(labels: [(String, String)], value: Double)]
        ) {
            guard !values.isEmpty else { return }
            text += PrometheusText.family(name, help: help, type: type)
            for (labels, value) in values {
                text += "\(name)\(labels.isEmpty ? "" : "{\(PrometheusText.labels(labels))}") \(value)\n"
            }
        }
        // Those that have not occurred are 0, so that the first one is an increase.
        let kinds = Set(FloodKind.names).union(report.begunCounts.keys).ordered()
        func ofKinds(_ value: (Load) -> Double) -> [(labels: [(String, String)], value: Double)] {
            kinds.map { kind in
                (
                    [("kind", kind)],
                    report.attacks.reduce(0) { $0 + ($1.attack.key.kind.name == kind ? value($1.attack.load) : 0) }
                )
            }
        }
        add("sflow_protection_attacks", "gauge", "Ongoing attacks.", ofKinds { _ in 1 })
        add(
            "sflow_protection_attacks_total", "counter", "Attacks detected.",
            kinds.map { ([("kind", $0)], Double(report.begunCounts[$0] ?? 0)) })
        add("sflow_protection_attack_packets", "gauge", "Attack traffic, packets/s.", ofKinds(\.packets))
        add("sflow_protection_attack_bits", "gauge", "Attack traffic, bits/s.", ofKinds(\.bits))
        let states: [(String, [ProtectionReport.State])] = [
            ("active", [.active]), ("pending", [.waiting]), ("failed", [.failed, .impossible]),
        ]
        add(
            "sflow_ddos_protect_controls", "gauge", "Attacks by mitigation state.",
            states.map { name, states in
                ([("status", name)], Double(report.attacks.count { states.contains($0.status.state) }))
            })
        add(
            "sflow_protection_mitigations", "gauge",
            "Ongoing attacks by the state of their mitigation; failed: it has reached no router.",
            ProtectionReport.State.allCases.map { state in
                ([("state", state.rawValue)], Double(report.attacks.count { $0.status.state == state }))
            })
        add(
            "sflow_protection_stale_mitigations", "gauge", "Withdrawn rules and routes that routers may still apply.",
            [([], Double(Set(report.stale.map(\.name)).count))])
        add(
            "sflow_protection_enabled", "gauge", "1 while at least one prefix is protected.",
            [([], report.isDetecting ? 1 : 0)])
        add(
            "sflow_protection_partial", "gauge", "1 while detection misses some shards, or is at its limit of attacks.",
            [([], report.isDetecting && report.blindSpot != nil ? 1 : 0)])
        add("sflow_ddos_protect_connections_current", "gauge", "BGP sessions.", [([], Double(sessions.count { $0 }))])
        add("sflow_ddos_protect_connections_configured", "gauge", "BGP neighbors.", [([], Double(sessions.count))])
        return text
    }
}
