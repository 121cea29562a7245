// The CPU cores that this process can use. More threads than that only wait for each other, and lose datagrams.

internal import Glibc
internal import Settings

/// Number of threads that own shards.
func executorCount(_ settings: Settings) -> Int { settings.executors > 0 ? settings.executors : availableCores }

/// The cores of the machine, or fewer if the process has an affinity mask or a CPU quota.
private var availableCores: Int {
    let limits: [Int] = coresOfQuotas + [coresInAffinityMask].compactMap(\.self)
    return max(1, limits.reduce(sysconf(Int32(_SC_NPROCESSORS_ONLN)), min))
}

/// It also reflects the cpuset of a cgroup.
private var coresInAffinityMask: Int? {
    let label = "Cpus_allowed:"
    let line = kernelText(at: "/proc/self/status").split(separator: "\n").first { $0.hasPrefix(label) }
    return line?.dropFirst(label.count).compactMap(\.hexDigitValue).reduce(0) { $0 + $1.nonzeroBitCount }
}

/// Each is rounded up, so that the threads can use all of it.
private var coresOfQuotas: [Int] {
    let groups = ControlGroups.directories(of: "cpu")
    let version1: [[Int]] = groups.version1.map { directory in
        ["cpu.cfs_quota_us", "cpu.cfs_period_us"].flatMap { ControlGroups.numbers(in: "\(directory)/\($0)") }
    }
    let version2: [[Int]] = groups.version2.map { ControlGroups.numbers(in: "\($0)/cpu.max") }
    return (version1 + version2).compactMap { numbers -> Int? in
        guard numbers.count == 2, numbers[1] > 0 else { return nil }
        let (cores, remainder) = numbers[0].quotientAndRemainder(dividingBy: numbers[1])
        return remainder > 0 ? cores + 1 : cores
    }
}
