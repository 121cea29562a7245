// The captures in Tests/Inputs.

import Foundation
import Synchronization

enum Inputs {
    private static let captures = URL(filePath: #filePath).deletingLastPathComponent().path + "/../../Inputs/captures"
    private static let unpackedPaths = Mutex<[String: String]>([:])

    /// The path of a file, or nil if the repository does not have it. A compressed one is unpacked at its first use.
    static func capture(_ name: String) -> String? {
        let path = "\(captures)/\(name)"
        if Shared.exists(path) { return path }
        guard Shared.exists(path + ".gz") else { return nil }
        return unpackedPaths.withLock { paths in
            if paths[name] == nil { paths[name] = unpack(path + ".gz") }
            return paths[name]
        }
    }

    /// The resulting file is removed when the process ends.
    private static func unpack(_ archive: String) -> String {
        guard let file = tmpfile() else { fatalError("no temporary file for \(archive): errno \(errno)") }
        let gzip = Process()
        gzip.executableURL = URL(filePath: "/usr/bin/env")
        gzip.arguments = ["gzip", "-dc", archive]
        gzip.standardOutput = FileHandle(fileDescriptor: fileno(file), closeOnDealloc: false)
        do { try gzip.run() } catch { fatalError("gzip cannot be started: \(error)") }
        gzip.waitUntilExit()
        guard gzip.terminationStatus == 0 else { fatalError("\(archive) cannot be unpacked") }
        return "/proc/self/fd/\(fileno(file))"
    }
}
