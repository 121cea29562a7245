// Topology files of other tools.

import Definitions
import JSON
import NetworkTopology
import TopologyImport

/// The first byte selects the format, or its recognition.
func fuzzTopologyFile(_ input: [UInt8]) {
    guard let selector = input.first else { return }
    let formats = [nil] + TopologyFile.Format.allCases
    guard
        let file = try? TopologyFile(
            Array(input.dropFirst()), format: formats[Int(selector) % formats.count], node: "leaf1"),
        let document = try? file.document(addingTo: .empty, excluding: { $0 == "server1" })
    else { return }
    var warnings: [DefinitionWarning] = []
    guard let topology = try? Topology(json: document, &warnings) else { return }
    let ends = topology.links.flatMap { [$0.end1, $0.end2] }
    check(!ends.isEmpty && Set(ends).count == ends.count, "there are links, and no port has two")
    check(!ends.contains { $0.node == "server1" }, "excluded devices are left out")
    // Merging may identify the names of devices with and without their domain, and then reject the file.
    _ = try? file.document(addingTo: topology) { _ in false }
}
