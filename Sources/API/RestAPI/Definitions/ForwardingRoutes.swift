// What responses about forwarding definitions and tenants contain besides the definition, and their documentation.

internal import Definitions
internal import JSON
internal import Membership

enum ForwardingRoutes {
    /// Adds the member `state`.
    static func add(_ reports: [ForwardingStatistics], to definition: JSONValue, _ kind: DefinitionKind, name: String) -> JSONValue {
        var object = definition.object ?? JSONObject()
        object.set("state", .object(state(ForwardingStatistics(name: name, isTenant: kind == .tenant, in: reports))))
        return .object(object)
    }

    /// For `/analyzer/json`.
    static func list(_ collectors: [ForwardingStatistics]) -> JSONValue {
        .array(
            collectors.map { collector in
                var object = state(collector)
                object.set("kind", .string(collector.isTenant ? "tenant" : "forwarding"))
                object.set("name", .string(collector.name))
                return .object(object)
            })
    }

    private static func state(_ statistics: ForwardingStatistics) -> JSONObject {
        var state = JSONObject()
        for counter in statistics.namedCounters { state.set(counter.name, .number(Double(counter.value))) }
        if let error = statistics.error { state.set("error", .string(error)) }
        return state
    }

    /// The list of tenants, which has the number of forwarded samples in place of each definition.
    static func tenants(_ reports: [ForwardingStatistics], in set: DefinitionSet) -> JSONValue {
        .object(
            set.names(of: .tenant).reduce(into: JSONObject()) {
                $0.set($1, .number(Double(ForwardingStatistics(name: $1, isTenant: true, in: reports).samples)))
            })
    }

    private static let stateDetails =
        "`state` counts the `datagrams` and `bytes` sent, and datagrams not sent: `dropped` (queue full), `failed` and `looped`. "
        + "`unreachable` counts ICMP errors, and `error` is the latest failure."

    static let forwardingDetails =
        "Forwards each accepted datagram unchanged to `address` (or host name) and `port` over UDP. `agents` limits this to agent "
        + "addresses or prefixes. " + stateDetails

    static let tenantDetails =
        "Forwards the samples that match any of the `filters`: `ifindex` (`AGENT_IFINDEX`) and `ifname` (`AGENT_IFNAME`) select a "
        + "port's packet samples, drop notifications and counters; `cidr` and `mac` select packets by source or destination, except "
        + "samples taken on links of the topology. Sequence numbers and sample pools are recalculated. " + stateDetails

    static let forwardingSchema = """
        {"type":"object","required":["address"],"properties":{"address":{"type":"string"},"port":{"type":"integer"},\
        "agents":{"type":"array","items":{"type":"string"}},"state":{"type":"object"}},"example":{"address":"127.0.0.1","port":6344}}
        """

    static let tenantSchema = """
        {"type":"object","required":["collectorAddress","filters"],"properties":{"collectorAddress":{"type":"string"},\
        "collectorPort":{"type":"integer"},"filters":{"type":"object","additionalProperties":{"type":"array","items":{"type":"string"}}},\
        "state":{"type":"object"}},"example":{"collectorAddress":"127.0.0.1","collectorPort":6345,"filters":{"cidr":["10.1.0.0/24"]}}}
        """
}
