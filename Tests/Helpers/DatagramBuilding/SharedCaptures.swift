// The location of the captures that several projects share. Tests that need them are skipped without them.

import Glibc

package enum Shared {
    package static let skipped = "shared captures not found: skipped"

    /// The folder in the environment variable WEIR_SHARED, or else the one beside the package.
    private static let root: String = {
        if let root = getenv("WEIR_SHARED").map({ String(cString: $0) }) { return root }
        let parts = #filePath.split(separator: "/").dropLast(4)
        return "/" + parts.dropLast().joined(separator: "/") + "/shared"
    }()

    /// For tests that hold for any capture: the name of a simulated one, and those of these that are available.
    package static func simulated(and names: [String]) -> [String] { [SimulatedCapture.name] + available(names) }

    /// All of these if the shared captures are there, and otherwise those in the repository.
    private static func available(_ names: [String]) -> [String] {
        exists(capture("ecmp.pcap")) ? names : names.filter { Inputs.capture("\($0).pcap") != nil }
    }

    package static func capture(_ name: String) -> String {
        if name == "\(SimulatedCapture.name).pcap" { return SimulatedCapture.path }
        return Inputs.capture(name) ?? "\(root)/data/captures/\(name)"
    }

    package static func reference(_ name: String) -> String { "\(root)/reference/\(name)" }
    package static func exists(_ path: String) -> Bool { access(path, R_OK) == 0 }
}
