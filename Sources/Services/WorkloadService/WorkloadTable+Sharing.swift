// Finds workloads that run on one host at the same time. Packets do not show which of them sent them.

package import Workloads

extension WorkloadTable {
    /// Schedulers round starts to seconds and report ends late, so successive jobs overlap a little. Unit: nanoseconds.
    private static let handover = 2000 * Workload.millisecond

    /// Whether the traffic of some workload's host counts for another workload in the interval.
    package func hasSharedHost(in interval: Range<Int64>) -> Bool {
        workloadsByHost(in: interval).values.contains { workloads in
            var busyUntil: Int64 = 0
            for workload in workloads {
                let end = workload.end ?? .max
                if min(busyUntil, end) - workload.start > WorkloadTable.handover { return true }
                if canResume(workload.name, at: workload.start) { busyUntil = max(busyUntil, end) }
            }
            return false
        }
    }

    /// Returns a function that lists the workloads which run on a host at the time, the earliest first.
    package func occupants(at time: Int64) -> (_ host: String) -> [Workload] {
        let byHost = workloadsByHost(in: time..<time + 1)
        return { host in
            let name = host.lowercased()
            let shortName = String(name.unicodeScalars.prefix { $0 != "." })
            return (byHost[name] ?? byHost[shortName] ?? []).filter { canResume($0.name, at: time) }
        }
    }

    /// By the names of their hosts in lower case, the earliest first.
    private func workloadsByHost(in interval: Range<Int64>) -> [String: [Workload]] {
        guard hostInterval != nil else { return [:] }
        var byHost: [String: [Workload]] = [:]
        for workload in listed(where: { !$0.hosts.isEmpty && $0.overlaps(interval) }).reversed() {
            for host in Set(workload.hosts.map { $0.lowercased() }) { byHost[host, default: []].append(workload) }
        }
        return byHost
    }
}
