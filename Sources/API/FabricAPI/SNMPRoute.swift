// The state of SNMP polling, which explains why a port has no name.

internal import AgentRecords
package import APISupport
internal import Bytes
package import HTTPRouter
internal import JSON
internal import Membership
internal import NetworkModel
internal import Queries
internal import QueryDistribution
internal import SNMP
package import SNMPPolling
package import TrafficQueries

package enum SNMPRoute {
    package static func route(_ poller: SNMPPoller, traffic: TrafficService, resolver: AgentResolver, indent: Int)
        -> Route
    {
        Route(
            .get, "/snmp/{agents}/json", needs: .read, group: "Agents", summary: "Get the state of SNMP polling",
            details: """
                Weir extension. An object keyed by agent. `state` is `disabled`, `unavailable`, `not_allowed`, \
                `pending`, `ok`, `partial` or \
                `failed`, with the reason in `error`. `address` is where the agent is polled, if `snmp.address` sets \
                it. \
                `interfaces` counts the names that were polled, `unnamed` the interfaces that have a name \
                from neither sFlow nor SNMP, and `unnamedIfIndexes` lists the first five. `neighbors` are the LLDP \
                neighbors. `lastPoll` \
                and `nextPoll` are milliseconds from now.
                """,
            pathParameters: [.agents],
            queryParameters: Route.Parameter.paging(searching: "the address") + [
                Route.Parameter(
                    "problems", "`true` for only the agents with unnamed interfaces, or whose polling fails.",
                    example: "true")
            ],
            answer: .json(schema: #"{"type":"object","additionalProperties":{"type":"object"}}"#),
            problems: [400: "invalid agents"]
        ) { request in
            let all = try await traffic.queries(for: request).gather(
                NamingQuery(agents: resolver.agents(of: request)), at: traffic.now)
            let page = try request.page()
            var matching = all.filter { page.matches(["\($0.agent)"]) }
            if try request.isSet("problems") {
                let states = await poller.statuses(of: matching.map(\.agent)).map(\.state)
                matching = zip(matching, states).filter { agent, state in
                    agent.unnamedCount > 0 || [.failed, .partial, .unavailable].contains(state)
                }.map(\.0)
            }
            let agents = page.part(of: matching)
            let statuses = await poller.statuses(of: agents.map(\.agent))
            return .json(indent: indent) { json in
                json.object { json in
                    for (agent, status) in zip(agents, statuses) {
                        json.member("\(agent.agent)") { $0.object { write(agent, status, &$0) } }
                    }
                }
            }.counting(matching.count)
        }
    }

    private static func write(_ agent: NamingSummary, _ status: SNMPPoller.Status, _ json: inout JSONWriter) {
        json.member("state", status.state.rawValue)
        if let error = status.error { json.member("error", error) }
        if let address = status.address { json.member("address", address.description) }
        if let name = status.names?.systemName { json.member("sysName", name) }
        json.member("interfaces", status.names?.names.count ?? 0)
        json.member("unnamed", agent.unnamedCount)
        json.member("unnamedIfIndexes") { $0.value(.array(agent.unnamed.map { .number(Double($0)) })) }
        if let time = status.sinceLastPoll { json.member("lastPoll", time.milliseconds) }
        if let time = status.untilNextPoll { json.member("nextPoll", time.milliseconds) }
        json.member("neighbors") { json in
            json.array { json in
                for neighbor in status.neighbors {
                    json.element { json in
                        json.object { json in
                            json.member("ifindex", "\(neighbor.ifIndex)")
                            let members = [
                                ("ifname", status.names?.names[neighbor.ifIndex]), ("sysName", neighbor.systemName),
                                ("chassisId", neighbor.chassisMAC?.description),
                                ("portId", neighbor.portName ?? neighbor.portMAC?.description),
                                ("portDesc", neighbor.portDescription),
                            ]
                            for case (let name, let value?) in members { json.member(name, value) }
                        }
                    }
                }
            }
        }
    }
}
