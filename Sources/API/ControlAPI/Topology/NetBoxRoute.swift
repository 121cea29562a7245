// The state of the NetBox import.

package import HTTPRouter
internal import JSON
package import NetBox
internal import NetworkModel
package import RestAPI

package enum NetBoxRoute {
    package static func route(_ context: APIContext, _ source: NetBoxSource?) -> Route {
        Route(
            .get, "/netbox/json", needs: .read, group: TopologyQuestions.group,
            summary: "Get the state of the NetBox import",
            details:
                "Weir extension. `state` is `disabled`, `reading` until the first result, `ok`, or `failing` with an "
                + "`error`. `devices`, `prefixes` and `cables` count what was read at `lastSuccess`. Of the cables "
                + "between switches, `links` are in the topology, and `overriddenLinks` yield to configured links.",
            answer: .object
        ) { _ in
            let status = await source?.status ?? .members(["state": .string("disabled")])
            return .json(indent: context.indent) { $0.value(status) }
        }
    }
}
