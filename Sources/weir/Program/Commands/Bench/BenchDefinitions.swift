// The definitions with which `weir bench` measures.

internal import ActiveDefinitions
internal import Bytes
internal import FlowLanguage
internal import Definitions
internal import NetworkTopology
internal import ShardEngine

struct BenchDefinitions {
    let topology: Topology
    let flows: [ActiveFlow]

    /// - Parameter file: path of a file with flow definitions, and possibly a topology.
    init(_ file: String?) throws {
        let set = try file.map { try defineFile($0).set } ?? .empty
        topology = set.topology
        var environment = FlowEnvironment(seed: .random(in: .min ... .max))
        environment.replace(.empty, by: set)
        flows = try set.flows.sorted { $0.key < $1.key }.map { name, definition in
            ActiveFlow(name: name, compiled: try CompiledFlow(definition, environment: environment))
        }
    }
}
