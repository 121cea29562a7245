// Routes that show the labels. The rules are definitions (`DefinitionRoutes`).

package import APISupport
internal import Bytes
package import Definitions
package import HTTPRouter
package import JSON
internal import Labels
internal import NetworkModel

package struct LabelRoutes: Sendable {
    private let resolver: AgentResolver
    private let indent: Int

    package init(resolver: AgentResolver, indent: Int) {
        self.resolver = resolver
        self.indent = indent
    }

    package var routes: [Route] { [values, devices] }

    private var values: Route {
        Route(
            .get, "/labels/json", needs: .read, group: DefinitionKind.label.group,
            summary: "List the labels and their values",
            details: "Weir extension. Counts the `switches`, `ports`, `prefixes` and `segments` (VLANs and VNIs) "
                + "that have each label and value. `ports` includes those that inherit it.",
            queryParameters: [
                Route.Parameter(
                    "name", "Only this label; may be repeated.", example: "tier", isRepeatable: true, allowsEmpty: false
                ),
                Route.Parameter("limit", "Maximum number of values per label (default 1000).", example: "10"), .label,
            ] + Route.Parameter.paging(searching: "a value", limit: nil),
            answer: .object, problems: [400: "invalid parameter", 503: "the labels are not loaded yet"]
        ) { request in
            let page = try request.page(size: request.count("limit", default: 1_000, max: 1_000_000))
            let names = request.values("name").filter { !$0.isEmpty }
            let counts = try await resolver.labels.table(for: request).counts(matching: request.labelSelector())
            let wanted = counts.filter { names.isEmpty || names.contains($0.key) }.ordered { $0.key < $1.key }
            return .json(indent: indent) { json in
                json.object { json in
                    json.member("labels", objects: wanted) { $0.members(ofLabel: $1.key, $1.value, page) }
                }
            }
        }
    }

    private var devices: Route {
        Route(
            .get, "/labels/{agents}/json", needs: .read, group: DefinitionKind.label.group,
            summary: "Get the labels of devices and ports",
            details: "Weir extension. An object keyed by agent address.", pathParameters: [.agents],
            queryParameters: [
                Route.Parameter("ports", "true adds the ports by ifIndex, without inherited labels.", example: "true")
            ] + Route.Parameter.paging(searching: "the address or name of a device"),
            answer: .object, problems: [400: "invalid parameter", 503: "the labels are not loaded yet"]
        ) { request in
            let includesPorts = try request.isSet("ports")
            let page = try request.page()
            let selected = try await resolver.labeledDevices(of: request).filter {
                page.matches([$0.agent, $0.device.name])
            }
            return .json(indent: indent) { json in
                json.object { json in
                    for device in page.part(of: selected) {
                        json.member(device.agent) { $0.value(device.json(includesPorts: includesPorts)) }
                    }
                }
            }.counting(selected.count)
        }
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
