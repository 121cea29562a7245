// The server's own statistics for Prometheus.

package import ActiveDefinitions
package import AlertService
internal import Daemon
internal import Definitions
package import HTTPRouter
internal import Membership
internal import NIOCore
internal import Queries
internal import QueryDistribution
internal import QueryScope
package import ServerAPI
internal import TrafficQueries

package struct AnalyzerRoutes: Sendable {
    private let statistics: ServerStatistics
    /// The prefix of the legacy names.
    private let prefix: String
    /// Adds the metrics of alerts and their delivery.
    package var alerts: AlertService?
    /// Adds the metrics of lost definitions.
    package var definitions: DefinitionService?
    package var awaitsPromotion: @Sendable () -> Bool = { false }

    package init(_ statistics: ServerStatistics, prefix: String) {
        self.statistics = statistics
        self.prefix = prefix
    }

    package var routes: [Route] { [analyzer, legacyAnalyzer] }

    private var analyzer: Route {
        let process = ProcessStatistics(started: statistics.started)
        return Route(
            .get, "/prometheus/analyzer/txt", needs: .read, group: "Prometheus", summary: "Scrape server statistics",
            details: "The members of `/analyzer/json` as `sflow_analyzer_…`, the counters of each pipeline stage as "
                + "`sflow_analyzer_stage_counts_total{stage=…,what=…}`, and its current gauges as `sflow_analyzer_stage_present`. "
                + "`sflow_analyzer_stage_total` contains both, for existing dashboards.",
            answer: .text(example: "sflow_analyzer_agents 22")
        ) { request in
            let destinations = statistics.traffic.definitions().names(of: .notification)
            let deliveries = await alerts?.prometheusText(destinations: destinations) ?? ""
            let dependencies = await alerts?.dependencyText() ?? ""
            let losses = await definitions?.prometheusText() ?? ""
            let server = AnalyzerText(try await statistics.snapshot(process, for: request)).text
            let forwarding: String = forwardingText(statistics.forwarding)
            return .text(server + promotionText + forwarding + dependencies + losses + deliveries)
        }
    }

    private var promotionText: String {
        let name: String = "sflow_analyzer_unpromoted"
        let help: String = "1 while this is a restored or adopted copy that sends nothing."
        return PrometheusText.family(name, help: help, type: "gauge") + "\(name) \(awaitsPromotion() ? 1 : 0)\n"
    }

    private func forwardingText(_ collectors: [ForwardingStatistics]) -> String {
        guard !collectors.isEmpty else { return "" }
        let name = "sflow_analyzer_forwarding_total"
        var text = PrometheusText.family(
            name, help: "Forwarding to other collectors and tenants, by outcome.", type: "counter")
        for collector in collectors {
            for counter in collector.namedCounters {
                let labels = [
                    ("kind", collector.isTenant ? "tenant" : "forwarding"), ("name", collector.name),
                    ("what", counter.name),
                ]
                text += "\(name){\(PrometheusText.labels(labels))} \(counter.value)\n"
            }
        }
        return text
    }

    /// The members whose legacy names end with their unit.
    private static let inMilliseconds: Set = ["uptime", "gcTime", "cpuTime"]

    /// At the path and with the names of sFlow-RT's application `prometheus`.
    private var legacyAnalyzer: Route {
        let process = ProcessStatistics(started: statistics.started)
        return Route(
            .get, "\(ExportRoutes.path)/analyzer/txt", needs: .read, group: "Prometheus",
            summary: "Scrape server statistics under their legacy names",
            details: "The members of `/analyzer/json` as `sflow_rt_…`.", answer: .text(example: "sflow_rt_agents 22")
        ) { request in
            let text = try await statistics.snapshot(process, for: request).figures.map { figure in
                let member = figure.name.hasPrefix("sFlow") ? String(figure.name.dropFirst("sFlow".count)) : figure.name
                let unit = Self.inMilliseconds.contains(member) ? "_ms" : ""
                let name = PrometheusText.name("\(prefix)rt_\(snakeCase(member))\(unit)")
                let type = figure.isCounter ? "counter" : "gauge"
                return PrometheusText.family(name, help: figure.help, type: type)
                    + "\(name) \(figure.value.decimalText)\n"
            }
            return .text(text.joined())
        }
    }
}

/// `/prometheus/analyzer/txt`
private struct AnalyzerText {
    private(set) var text = ""

    /// Names that existing dashboards use, in addition to those derived from the members' names.
    private static let fieldNames = [
        "sFlowAgents": ["agents", "agent_count"], "sFlowBytesReceived": ["received_bytes"],
        "sFlowDatagramsReceived": ["received_datagrams"], "sFlowDatagramsDiscarded": ["discarded_datagrams"],
        "heapUsed": ["heap_used_bytes"],
    ]

    init(_ snapshot: AnalyzerSnapshot) {
        for figure in snapshot.figures {
            for name in [snakeCase(figure.name)] + (AnalyzerText.fieldNames[figure.name] ?? []) {
                family("sflow_analyzer_\(name)", help: figure.help, isCounter: figure.isCounter)
                text += "sflow_analyzer_\(name) \(figure.value.decimalText)\n"
            }
        }
        let isPresent = AnalyzerSnapshot.presentEntries.contains
        family("sflow_analyzer_stage_counts_total", help: "Input of each pipeline stage, by outcome.", isCounter: true)
        addStages(of: snapshot, to: "sflow_analyzer_stage_counts_total") { !isPresent($0) }
        family(
            "sflow_analyzer_stage_present", help: "Current gauges of each pipeline stage, such as queue depths.",
            isCounter: false)
        addStages(of: snapshot, to: "sflow_analyzer_stage_present", where: isPresent)
        family(
            "sflow_analyzer_stage_total", help: "Counters and gauges of each pipeline stage, by outcome.",
            isCounter: true)
        addStages(of: snapshot, to: "sflow_analyzer_stage_total") { _ in true }
        family("sflow_analyzer_build_info", help: "Server version, in the version label.", isCounter: false)
        text += "sflow_analyzer_build_info{\(PrometheusText.labels([("version", snapshot.version)]))} 1\n"
    }

    private mutating func addStages(of snapshot: AnalyzerSnapshot, to name: String, where isWanted: (String) -> Bool) {
        for (stage, entries) in snapshot.stages {
            for entry in entries where isWanted(entry.name) {
                text += "\(name){\(PrometheusText.labels([("stage", stage), ("what", entry.name)]))} \(entry.value)\n"
            }
        }
    }

    private mutating func family(_ name: String, help: String, isCounter: Bool) {
        text += PrometheusText.family(name, help: help, type: isCounter ? "counter" : "gauge")
    }
}
