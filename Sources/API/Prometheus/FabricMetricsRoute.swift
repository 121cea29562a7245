// Fabric problems for Prometheus.

internal import AgentRecords
package import AlertService
internal import Bytes
internal import FabricHealth
package import HTTPRouter
package import Monitors
internal import Queries

package enum FabricMetricsRoute {
    /// Bounds the series that a storm creates.
    private static let problemsMax = 10_000

    package static func route(_ monitor: FabricMonitor, _ alerts: AlertService?) -> Route {
        Route(
            .get, "/prometheus/fabric/txt", needs: .read, group: "Prometheus", summary: "Fabric problems",
            details:
                """
                The problems of `/fabric/problems/json`: counts by kind and severity, and a series for each of the \
                first 10,000.
                """,
            answer: .text(example: #"sflow_fabric_problems{kind="link_down",severity="critical"} 1"#)
        ) { request in
            let report = await monitor.current(reportingTo: request.completeness)
            let listed = Array(report.problems.prefix(problemsMax))
            return .text(text(report, listing: await alerts?.backdated(listed) ?? listed))
        }
    }

    private static func text(_ report: FabricReport, listing problems: [FabricProblem]) -> String {
        var text = PrometheusText.family("sflow_fabric_problems", help: "Current problems.", type: "gauge")
        let byKind = Dictionary(grouping: report.problems, by: \.kind)
        for kind in FabricProblem.Kind.monitored {
            for severity in FabricProblem.Severity.allCases {
                let count = byKind[kind, default: []].count { $0.severity == severity }
                text += "sflow_fabric_problems{kind=\"\(kind.rawValue)\",severity=\"\(severity.rawValue)\"} \(count)\n"
            }
        }
        text += PrometheusText.family(
            "sflow_fabric_problem_start_time_seconds", help: "Start of each current problem, as a Unix time.",
            type: "gauge")
        for problem in problems {
            let location = problem.location
            let labels: [(name: String, value: String?)] = [
                ("id", problem.id), ("kind", problem.kind.rawValue), ("severity", problem.severity.rawValue),
                ("agent", location.agent?.description), ("node", location.node),
                ("ifindex", location.ifIndex?.description),
                ("port", location.port), ("link", problem.link),
            ]
            let known = labels.compactMap { label in label.value.map { (name: label.name, value: $0) } }
            text +=
                """
                sflow_fabric_problem_start_time_seconds{\(PrometheusText.labels(known))} \
                \(problem.start / 1_000_000_000)\n
                """
        }
        text += PrometheusText.family(
            "sflow_fabric_partial", help: "1 while the checks miss the agents of some shards.", type: "gauge")
        return text + "sflow_fabric_partial \(report.isComplete ? 0 : 1)\n"
    }
}
