// Labels of virtual machines and containers in scrapes.

internal import MetricCatalogue

/// Labels derived from a guest's name. The name itself becomes a label only if it has no stable parts: a container's
/// name includes an identifier, and would create a new series at each restart.
package struct GuestLabels {
    package let labels: [(String, String)]

    /// nil for a guest to leave out: the sandbox of a Kubernetes pod, which runs nothing.
    package init?(_ name: String) {
        guard !name.hasPrefix("k8s_POD_") else { return nil }
        let parts: [(String, VirtualNames.Part)] = [
            ("k8s_name", .kubernetesPod), ("k8s_namespace", .kubernetesNamespace), ("swarm_name", .swarmService),
        ]
        let lasting: [(String, String)] = parts.compactMap { label, part in
            VirtualNames.part(part, of: name).map { (label, $0) }
        }
        labels = lasting.isEmpty ? [("vir_host", name)] : lasting
    }
}
