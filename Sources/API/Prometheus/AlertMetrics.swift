// Metrics of alerts and their delivery, which are part of the server's statistics.

internal import AlertService
internal import Alerts
internal import Bytes
internal import Notifications
internal import Queries

extension AlertService {
    func dependencyText() async -> String {
        let dependencies = await dependencies()
        func gauge(_ name: String, of kind: Dependency.Kind, label: String, help: String) -> String {
            var text = PrometheusText.family(name, help: help, type: "gauge")
            for dependency in dependencies where dependency.kind == kind {
                guard let isUp = dependency.isUp else { continue }
                text += "\(name){\(PrometheusText.labels([(label, dependency.name)]))} \(isUp ? 1 : 0)\n"
            }
            return text
        }
        let workloads = gauge(
            "sflow_workload_source_up", of: .workloadSource, label: "source",
            help: "0 while a source of workload names fails.")
        let storage = gauge(
            "sflow_history_storage_up", of: .historyStorage, label: "storage",
            help: "0 while the history's disk or bucket fails, or usage is running out of room, on any node.")
        let netBox = gauge("sflow_netbox_up", of: .netBox, label: "url", help: "0 while the import from NetBox fails.")
        return workloads + storage + netBox
    }

    /// - Parameter destinations: those that are defined. They start at 0, so that a first failure is an increase.
    func prometheusText(destinations: [String]) -> String {
        let statistics = notifier.statistics
        let names = Set(destinations).union(statistics.keys).ordered()
        guard !names.isEmpty else { return "" }
        var text = ""
        func add(_ name: String, _ type: String, _ help: String, by label: String, _ values: [(String, Int)]) {
            text += PrometheusText.family(name, help: help, type: type)
            for (key, value) in values { text += "\(name){\(PrometheusText.labels([(label, key)]))} \(value)\n" }
        }
        func add(_ name: String, _ type: String, _ help: String, _ value: (Notifier.Statistics) -> Int) {
            add(
                "sflow_notifications_\(name)", type, help, by: "destination",
                names.map { ($0, statistics[$0].map(value) ?? 0) })
        }
        add("sent_total", "counter", "Notifications that were delivered.", \.sent)
        add("failed_total", "counter", "Notifications that were given up.", \.failed)
        add("retries_total", "counter", "Failed attempts that were followed by another.", \.retries)
        add("queued", "gauge", "Notifications that are not delivered yet.", \.queued)
        let firing = firing
        let sources: [AlertRule.Source] = [.threshold, .problem, .attack]
        add(
            "sflow_alerts_firing", "gauge", "Alerts that fire.", by: "source",
            sources.map { source in (source.rawValue, firing.count { $0.rule.source == source }) })
        let open = open
        add(
            "sflow_incidents_open", "gauge", "Open incidents, including muted ones.", by: "state",
            [Symptom.State.failing, .unknown].map { state in (state.rawValue, open.count { $0.state == state }) })
        text += PrometheusText.family(
            "sflow_alerts_suppressed", help: "Conditions that do not alert because of the limits.", type: "gauge")
        return text + "sflow_alerts_suppressed \(suppressedCount)\n"
    }
}
