// The memory limit of this process.

internal import DataFiles
internal import Glibc
internal import Settings

/// Unit: bytes.
func memoryMax(_ settings: Settings) -> Int { settings.memoryMax ?? availableMemory / 4 * 3 }

/// The memory of the machine, or less if a container or a service has a limit of its own (cgroups). Unit: bytes.
var availableMemory: Int {
    let machine = sysconf(Int32(_SC_PHYS_PAGES)) * sysconf(Int32(_SC_PAGESIZE))
    // Each line is ID:CONTROLLERS:PATH. Version 2 has no controllers there.
    let files = text(of: "/proc/self/cgroup").split(separator: "\n").flatMap { line -> [String] in
        let fields = line.split(separator: ":", maxSplits: 2, omittingEmptySubsequences: false)
        guard fields.count == 3 else { return [] }
        if fields[1].isEmpty { return ancestors(of: fields[2]).map { "/sys/fs/cgroup\($0)/memory.max" } }
        guard fields[1].split(separator: ",").contains("memory") else { return [] }
        return ancestors(of: fields[2]).map { "/sys/fs/cgroup/memory\($0)/memory.limit_in_bytes" }
    }
    return files.compactMap { Int(text(of: $0).prefix { $0.isNumber }) }.reduce(machine, min)
}

/// A cgroup and all above it, such as a systemd slice or a Kubernetes pod: each of their limits applies.
private func ancestors(of group: Substring) -> [String] {
    let names = group.split(separator: "/")
    return (0...names.count).map { names.prefix($0).map { "/" + $0 }.joined() }
}

private func text(of path: String) -> String {
    String(decoding: (try? Descriptor.file(path: path).readAll(sizeMax: 4096)) ?? [], as: UTF8.self)
}
