// The limits that a container or a service has through its control groups (cgroups).

internal import DataFiles

enum ControlGroups {
    /// The directories of this process's groups and of all above them, such as a systemd slice or a Kubernetes pod:
    /// each of their limits applies.
    /// - Parameter controller: its name in version 1.
    static func directories(of controller: Substring) -> (version1: [String], version2: [String]) {
        var found: (version1: [String], version2: [String]) = ([], [])
        // Each line is ID:CONTROLLERS:PATH. Version 2 has no controllers there.
        for line in kernelText(at: "/proc/self/cgroup").split(separator: "\n") {
            let fields = line.split(separator: ":", maxSplits: 2, omittingEmptySubsequences: false)
            guard fields.count == 3 else { continue }
            if fields[1].isEmpty {
                found.version2 += ancestors(of: fields[2]).map { "/sys/fs/cgroup\($0)" }
            } else if fields[1].split(separator: ",").contains(controller) {
                found.version1 += ancestors(of: fields[2]).map { "/sys/fs/cgroup/\(controller)\($0)" }
            }
        }
        return found
    }

    /// The numbers in a file, without the `max` or -1 that stands for no limit.
    static func numbers(in path: String) -> [Int] {
        kernelText(at: path).split(whereSeparator: \.isWhitespace).compactMap { Int($0) }.filter { $0 >= 0 }
    }

    private static func ancestors(of group: Substring) -> [String] {
        let names = group.split(separator: "/")
        return (0...names.count).map { names.prefix($0).map { "/" + $0 }.joined() }
    }
}

/// A small file in /proc or /sys; empty if it cannot be read.
func kernelText(at path: String) -> String {
    String(decoding: (try? Descriptor.file(path: path).readAll(sizeMax: 1 << 16)) ?? [], as: UTF8.self)
}
