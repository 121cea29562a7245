// The devices and ports that a request selects, with their labels.

package import APISupport
internal import Bytes
package import HTTPRouter
internal import JSON
package import Labels
internal import NetworkModel
internal import NetworkTopology
internal import QueryScope

package struct SelectedDevice: Sendable {
    package let agent: String
    package let device: DeviceLabels
    fileprivate let selection: PortSet

    package var ports: [(ifIndex: UInt32, labels: LabelSet)] { device.ports.filter { selection.contains($0.ifIndex) } }

    func json(includesPorts: Bool) -> JSONValue {
        var listed = JSONObject()
        for port in includesPorts ? ports : [] { listed.set("\(port.ifIndex)", port.labels.json) }
        return .members([
            "name": .string(device.name), "labels": device.labels.json, "ports": includesPorts ? .object(listed) : nil,
        ])
    }
}

extension AgentResolver {
    /// Those that `{agents}` and the selector select, including silent switches, ordered by address.
    package func labeledDevices(of request: RouteRequest) async throws -> [SelectedDevice] {
        let agents = try await resolve(request.agents, for: request)
        guard ![.topology, .edge, .core].contains(agents) else {
            throw HTTPProblem.badRequest("select ALL or a list of agents; label.kind selects ports by their kind")
        }
        let scope = LabelScope(try request.labelSelector(), in: try await labels.table(for: request))
        let silent = scope.table.silentAgents(namedBy: try request.agents, resolved: agents)
        func isRequested(_ agent: IPAddress) -> Bool { agents.mayInclude(agent) || silent.contains(agent) }
        let selected = scope.table.devices.filter { isRequested($0.key) && scope.contains($0.key) }
        return selected.ordered { $0.key < $1.key }.map {
            SelectedDevice(agent: "\($0.key)", device: $0.value, selection: scope.ports?[$0.key] ?? .all)
        }
    }
}

extension LabelTable {
    /// After a restart, no live agent has the name of a silent switch.
    fileprivate func silentAgents(namedBy selector: AgentSelector, resolved: AgentSelector) -> Set<IPAddress> {
        guard case .listed(_, let names) = selector, !names.isEmpty else { return [] }
        let index = HostNameIndex<IPAddress>(devices.map { (name: $0.value.name, element: $0.key) })
        var silent: Set<IPAddress> = []
        for name in names {
            let named = index.closest(to: HostName(name))
            if !named.contains(where: resolved.mayInclude) { silent.formUnion(named) }
        }
        return silent
    }
}

extension LabelSet {
    fileprivate var json: JSONValue {
        .object(ordered { $0.key < $1.key }.reduce(into: JSONObject()) { $0.set($1.key, .string($1.value)) })
    }
}
