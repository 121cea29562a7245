// The memory limit of this process.

internal import Glibc
internal import Settings

/// Unit: bytes.
func memoryMax(_ settings: Settings) -> Int { settings.memoryMax ?? availableMemory / 4 * 3 }

/// The memory of the machine, or less if a container or a service has a limit of its own (cgroups). Unit: bytes.
var availableMemory: Int {
    let machine = sysconf(Int32(_SC_PHYS_PAGES)) * sysconf(Int32(_SC_PAGESIZE))
    let groups = ControlGroups.directories(of: "memory")
    let files = groups.version1.map { "\($0)/memory.limit_in_bytes" } + groups.version2.map { "\($0)/memory.max" }
    return files.flatMap(ControlGroups.numbers).reduce(machine, min)
}
