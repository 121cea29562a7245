// What kind of storage a directory of a Kubernetes pod is on.

internal import DataFiles
internal import Glibc

/// Whether this is a pod, and the directory is on an emptyDir or in the container itself. A pod cannot see the size
/// limit of those, and is evicted for exceeding it.
func isEphemeralStorageOfPod(_ directory: String) -> Bool {
    guard getenv("KUBERNETES_SERVICE_HOST") != nil else { return false }
    let path: [Substring] = canonicalPath(directory)
    // Of several mounts at one point, the last hides the others.
    let candidates: [Mount] = Mount.all().reversed().filter { path.starts(with: $0.point) }
    guard let mount = candidates.max(by: { $0.point.count < $1.point.count }) else { return true }
    return mount.point.isEmpty || mount.fileSystem == "tmpfs" || mount.root.contains("kubernetes.io~empty-dir")
}

/// A line of /proc/self/mountinfo; see proc_pid_mountinfo(5).
private struct Mount {
    /// The components of the mounted directory's path in its own file system, and in this process.
    let root: [Substring], point: [Substring]
    let fileSystem: Substring

    static func all() -> [Mount] {
        let bytes: [UInt8]? = try? Descriptor.file(path: "/proc/self/mountinfo").readAll(sizeMax: 16 << 20)
        return String(decoding: bytes ?? [], as: UTF8.self).split(separator: "\n").compactMap(Mount.init)
    }

    private init?(line: Substring) {
        let fields: [Substring] = line.split(separator: " ")
        guard fields.count > 4, let type = fields.drop(while: { $0 != "-" }).dropFirst().first else { return nil }
        root = fields[3].split(separator: "/")
        point = fields[4].replacing("\\040", with: " ").split(separator: "/")
        fileSystem = type
    }
}
