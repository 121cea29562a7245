// Settings for workloads and the Kubernetes watcher.

/// Read like the members of `SettingKeys`: `settings.workloadsMemory`.
package final class WorkloadKeys: Sendable {
    package static let shared = WorkloadKeys()

    /// Unit: bytes.
    package let workloadsMemory = SettingKey<Int>(
        "workloads.memory", .bytes(1 << 16...1 << 36), default: 256 << 20, for: [.serve, .coordinator],
        help: "Memory for workloads, here and on every worker. At the limit, the oldest ended ones are evicted")
    /// Unit: seconds.
    package let workloadsRetention = SettingKey<Int>(
        "workloads.retention", .wholeSeconds(1...315_360_000), default: 604_800, for: [.serve, .coordinator],
        help: "Time for which ended workloads are retained even if the history is shorter")
    package let workloadsKubernetes = SettingKey<Bool>(
        "workloads.kubernetes", .boolean, default: false, for: [.serve, .coordinator],
        help: "Watch the pods of a Kubernetes cluster, and name their addresses by namespace and workload")
    package let workloadsKubernetesLabels = SettingKey<[String]>(
        "workloads.kubernetes.labels", .list(of: .text), default: [], for: [.serve, .coordinator],
        help: "Pod labels to copy to workloads")
    package let workloadsKubernetesURL = SettingKey<String?>(
        "workloads.kubernetes.url", .optional(.serverAddress), default: nil, for: [.serve, .coordinator],
        help:
            "URL of the Kubernetes API server. By default Weir uses the cluster and the service account of its own pod")
    package let workloadsKubernetesTokenFile = SettingKey<String?>(
        "workloads.kubernetes.token.file", .optional(.file), default: nil, for: [.serve, .coordinator],
        help: "File with the bearer token for workloads.kubernetes.url")
    package let workloadsKubernetesCAFile = SettingKey<String?>(
        "workloads.kubernetes.ca.file", .optional(.file), default: nil, for: [.serve, .coordinator],
        help: "CA certificates in PEM for workloads.kubernetes.url; defaults to those of the system")

    var group: SettingGroup {
        SettingGroup(
            "Workloads", workloadsMemory, workloadsRetention, workloadsKubernetes, workloadsKubernetesLabels,
            workloadsKubernetesURL,
            workloadsKubernetesTokenFile, workloadsKubernetesCAFile)
    }
}
