// Definitions that use names of the topology or of hosts. Unlike the rest of the environment these names differ from shard to
// shard, so each shard binds such definitions to its own names.

extension CompiledFlow {
    /// Whether a key, a value or the filter uses `link:`, `ifname:`, `node:`, `host:` or the label of a port.
    package var asksNames: Bool {
        program.ops.contains { $0.code == .link || $0.code == .interfaceName || $0.code == .node || $0.code == .host || $0.isSwitchLabel }
    }

    /// Whether it uses `link:` or `node:`, which have no value without a topology.
    package var needsTopology: Bool { program.ops.contains { $0.code == .link || $0.code == .node } }

    /// For each use of `group:`, the groups that it searches.
    package var groupLookups: [[String]] {
        program.ops.filter { $0.code == .group }.map { op in
            Array(program.groupNames.dropFirst(Int(op.table)).prefix(Int(op.tableCount)))
        }
    }

    /// A copy of the definition that looks names up in `names`; the rest of its environment stays.
    package func bound(to names: any TopologyNames & HostDirectory) -> CompiledFlow {
        var environment = environment
        environment.topology = names
        environment.hosts = names
        return bound(to: environment)
    }
}
