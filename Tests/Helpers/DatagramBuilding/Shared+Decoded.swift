// What sflowtool has read in the shared captures.

import Foundation

extension Shared {
    private struct Unreadable: Error { let path: String }

    /// One object for each datagram, from the lines of NAME.sflowtool.json.gz.
    package static func decoded(_ name: String) throws -> [[String: Any]] {
        let path = capture("\(name).sflowtool.json.gz")
        let gzip = Process()
        let output = Pipe()
        gzip.executableURL = URL(filePath: "/usr/bin/env")
        gzip.arguments = ["gzip", "-dc", path]
        gzip.standardOutput = output
        try gzip.run()
        // An array is split many times faster than `Data`.
        let bytes = [UInt8](try output.fileHandleForReading.readToEnd() ?? Data())
        gzip.waitUntilExit()
        guard gzip.terminationStatus == 0 else { throw Unreadable(path: path) }
        return try bytes.split(separator: UInt8(ascii: "\n")).map { line in
            guard let object = try JSONSerialization.jsonObject(with: Data(line)) as? [String: Any] else {
                throw Unreadable(path: path)
            }
            return object
        }
    }
}
