// The settings of workloads, as their services need them.

internal import ClusterStore
internal import History
internal import Settings
internal import Supervision
internal import WorkloadService

/// nil if pods are not watched.
func podClient(_ settings: Settings) throws -> PodClient? { try podAccess(settings).map { try PodClient($0) } }

/// The Kubernetes API and its credentials; nil if pods are not watched.
func podAccess(_ settings: Settings) throws -> KubernetesAccess? {
    guard settings.workloadsKubernetes else { return nil }
    if let url = settings.workloadsKubernetesURL {
        return KubernetesAccess(
            server: url, namespace: "", tokenFile: settings.workloadsKubernetesTokenFile ?? "",
            authoritiesFile: settings.workloadsKubernetesCAFile)
    }
    guard Weir.environment()["KUBERNETES_SERVICE_HOST"] != nil else {
        throw StoreFault(.rejected, "outside a pod, --workloads-kubernetes needs --workloads-kubernetes-url")
    }
    return try KubernetesAccess(environment: Weir.environment())
}

func workloadRetentionJob(_ settings: Settings, _ service: WorkloadService, history: HistoryCoordinator) -> Job {
    service.retentionJob(.seconds(settings.workloadsRetention)) {
        do {
            let status = try await history.status()
            // Archives that cannot be read may reach further back.
            guard status.bucketError == nil else { return 0 }
            // A history that reports no times may be on workers that have yet to join.
            let visibleSince = status.interval?.lowerBound ?? 0
            return min(visibleSince, status.hiddenSince ?? visibleSince)
        } catch HistoryError.disabled {
            return nil
        }
    }
}
