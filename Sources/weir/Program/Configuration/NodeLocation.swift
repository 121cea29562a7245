// The machine and zone that a node reports to the leader.

internal import Membership
internal import Settings

func nodeLocation(_ settings: Settings) -> Location {
    Location(machine: settings.nodeMachine ?? bootID() ?? machineName(), zone: settings.nodeZone)
}

/// Unlike the host name and /etc/machine-id, it is the same in all containers of a machine.
private func bootID() -> String? {
    let text: [UInt8]? = try? readConfigurationFile("/proc/sys/kernel/random/boot_id")
    return text?.split(separator: UInt8(ascii: "\n")).first.map { String(decoding: $0, as: UTF8.self) }
}
