// The names of nodes for which none is set. They are unique on a machine.

internal import Glibc
internal import Settings

func nodeName(_ settings: Settings, port: Int) -> String { settings.name ?? "\(machineName())-\(port)" }

/// A worker must return under its former name, or the leader waits for that one. A random port does not outlast a
/// restart, but the worker's directory does.
func workerName(_ settings: Settings, port: Int) -> String {
    let hasRandomPort: Bool = settings.clusterPort ?? 0 == 0
    guard settings.name == nil, hasRandomPort, let path = exclusiveDirectory(settings) else {
        return nodeName(settings, port: port)
    }
    return "\(machineName())-\(String(digest(ofDirectory: path), radix: 16))"
}

/// The directory that no other worker can use. Workers that store nothing in their data directory may share it.
private func exclusiveDirectory(_ settings: Settings) -> String? {
    guard historyMemory(settings) > 0, historyDirectory(settings) != nil else { return nil }
    return settings.historyDir ?? dataDirectory(settings)
}

/// FNV-1a. The inode tells apart the volumes of containers that have the same host name and path.
private func digest(ofDirectory path: String) -> UInt32 {
    var status: stat = stat()
    let inode: UInt = stat(path, &status) == 0 ? status.st_ino : 0
    return "\(inode):\(path)".utf8.reduce(0x811c_9dc5) { hash, byte in (hash ^ UInt32(byte)) &* 0x0100_0193 }
}
