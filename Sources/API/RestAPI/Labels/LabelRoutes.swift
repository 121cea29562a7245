// Routes that show the labels. The rules are definitions (`DefinitionRoutes`).

internal import Bytes
package import Definitions
package import HTTPRouter
package import JSON
package import Labels
internal import NetworkModel
internal import NetworkTopology
internal import QueryDistribution
internal import QueryScope

package enum LabelRoutes {
    package static func routes(_ context: APIContext) -> [Route] { [values(context), devices(context)] }

    private static func values(_ context: APIContext) -> Route {
        Route(
            .get, "/labels/json", needs: .read, group: DefinitionKind.label.group,
            summary: "List the labels and their values",
            details: "Weir extension. Counts the `switches`, `ports`, `prefixes` and `segments` (VLANs and VNIs) "
                + "that have each label and value. `ports` includes those that inherit it.",
            queryParameters: [
                Route.Parameter("name", "Only this label; may be repeated.", example: "tier"),
                Route.Parameter("limit", "Maximum number of values per label (default 1000).", example: "10"), .label,
            ] + Route.Parameter.paging(searching: "a value", limit: nil),
            answer: .object, problems: [400: "invalid parameter", 503: "the labels are not loaded yet"]
        ) { request in
            let page = try request.page(size: request.count("limit", default: 1_000, max: 1_000_000))
            let names = request.values("name").filter { !$0.isEmpty }
            let counts = try await context.labelTable(for: request).counts(matching: request.labelSelector())
            let wanted = counts.filter { names.isEmpty || names.contains($0.key) }.ordered { $0.key < $1.key }
            return .json(indent: context.indent) { json in
                json.object { json in
                    json.member("labels", objects: wanted) { $0.members(ofLabel: $1.key, $1.value, page) }
                }
            }
        }
    }

    private static func devices(_ context: APIContext) -> Route {
        Route(
            .get, "/labels/{agents}/json", needs: .read, group: DefinitionKind.label.group,
            summary: "Get the labels of devices and ports",
            details: "Weir extension. An object keyed by agent address.", pathParameters: [RestAPI.agents],
            queryParameters: [
                Route.Parameter("ports", "true adds the ports by ifIndex, without inherited labels.", example: "true")
            ] + Route.Parameter.paging(searching: "the address or name of a device"),
            answer: .object, problems: [400: "invalid parameter", 503: "the labels are not loaded yet"]
        ) { request in
            let includesPorts = try request.isSet("ports")
            let page = try request.page()
            let selected = try await context.labeledDevices(of: request).filter {
                page.matches([$0.agent, $0.device.name])
            }
            return .json(indent: context.indent) { json in
                json.object { json in
                    for device in page.part(of: selected) {
                        json.member(device.agent) { $0.value(device.json(includesPorts: includesPorts)) }
                    }
                }
            }.counting(selected.count)
        }
    }
}

package struct SelectedDevice: Sendable {
    package let agent: String
    package let device: DeviceLabels
    fileprivate let selection: PortSet

    package var ports: [(ifIndex: UInt32, labels: LabelSet)] { device.ports.filter { selection.contains($0.ifIndex) } }

    fileprivate func json(includesPorts: Bool) -> JSONValue {
        var listed = JSONObject()
        for port in includesPorts ? ports : [] { listed.set("\(port.ifIndex)", port.labels.json) }
        return .members([
            "name": .string(device.name), "labels": device.labels.json, "ports": includesPorts ? .object(listed) : nil,
        ])
    }
}

extension APIContext {
    /// Those that `{agents}` and the selector select, including silent switches, ordered by address.
    package func labeledDevices(of request: RouteRequest) async throws -> [SelectedDevice] {
        let agents = try await resolve(request.agents)
        guard ![.topology, .edge, .core].contains(agents) else {
            throw HTTPProblem.badRequest("select ALL or a list of agents; label.kind selects ports by their kind")
        }
        let scope = LabelScope(try request.labelSelector(), in: try await labelTable(for: request))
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

extension RuleOutcome {
    package var json: JSONValue {
        .members([
            "switches": .count(counts.switches), "ports": .count(counts.ports), "prefixes": .count(counts.prefixes),
            "segments": counts.segments > 0 ? .count(counts.segments) : nil,
            "unknownSwitches": unknownSwitches > 0 ? .count(unknownSwitches) : nil,
            "error": error.map(JSONValue.string),
        ])
    }
}

extension JSONWriter {
    fileprivate mutating func members(ofLabel name: String, _ values: [String: LabelCounts], _ page: ListPage) {
        let values = values.filter { page.matches([$0.key]) }
        member("name", name)
        members(of: values.values.reduce(into: LabelCounts()) { $0.add($1) })
        member("valueCount", values.count)
        member("values", objects: page.part(of: values.ordered { $0.key < $1.key })) { json, entry in
            json.member("value", entry.key)
            json.members(of: entry.value)
        }
    }

    private mutating func members(of counts: LabelCounts) {
        member("switches", counts.switches)
        member("ports", counts.ports)
        member("prefixes", counts.prefixes)
        if counts.segments > 0 { member("segments", counts.segments) }
    }
}
