// The table of all kinds of definitions. A new kind needs a `DefinitionValue` type, a case and an entry here; its routes, its file, its
// section in the cluster store and its replication follow from the entry.

internal import BGP
internal import FlowLanguage
internal import Labels
internal import NetworkTopology
internal import Protection

/// The kinds of definitions that users can change at run time, in the order of a definition document. Each has the properties of its
/// `KindDescriptor`.
@dynamicMemberLookup
package enum DefinitionKind: Int, CaseIterable, Sendable {
    case flow, threshold, group, map, topology
    case neighbor, route, rule, source, nextHops
    case protection, baseline, notification, forwarding, tenant, mute, label
    case assignedName

    private static let table = allCases.map(\.entry)

    package subscript<Value>(dynamicMember property: KeyPath<KindDescriptor, Value>) -> Value {
        DefinitionKind.table[rawValue][keyPath: property]
    }

    private var entry: KindDescriptor {
        switch self {
        case .flow:
            KindDescriptor(
                valueType: FlowDefinition.self, name: "flow", member: "flows", path: "/flow",
                // A dot separates the data source from the metric.
                namePunctuation: "", category: .analytics, comesFromSFlowRT: true, canBelongToScripts: true,
                permission: .writeOrProtect(if: "DDoS detection uses this flow") { _, _ in false },
                group: "Flows", noun: "flow definition", example: "tcp",
                details: """
                    `keys` and `value` define what is measured and `filter` selects the samples. The top `n` flows per data source are \
                    reported, smoothed over `t` seconds. The name of the definition is also a metric. A field of a custom flow becomes a \
                    valid key once such a flow has been received. Filters accept prefixes (`ipsource=198.51.100.0/24`), protocol names and \
                    hexadecimal numbers. The key `dns:ipsource` is the reverse DNS name of the address, resolved by each process through \
                    `dns.servers` or the system's name servers; packets are not counted until the name is known. The key \
                    `host:macsource:host_name` identifies the host with that MAC address (also uuid, machine_type, os_name and os_release; \
                    prefix `vir_` for guests). It uses only what the packet's own agent reports about its host and guests, and for an IP \
                    address only the agent's own, so results do not depend on how agents are distributed across workers. With `log`, \
                    completed flows become records at `/flows/json`. With `ipfixCollectors` (`HOST`, `HOST:PORT` or `[IPV6]:PORT`; default \
                    port 4739; at most 16 per definition and 64 in total) they are exported as IPFIX over UDP, with or without `log`. \
                    IPFIX supports the values `bytes` and `frames` and the keys macsource, macdestination, ethernetprotocol, vlan, \
                    priority, ipprotocol, ipsource, ipdestination, ip6source, ip6destination, ip6nexthdr, tcpsourceport, \
                    tcpdestinationport, udpsourceport, udpdestinationport, inputifindex and outputifindex (0 if there is no single \
                    interface). `match` is a filter in the style of tcpdump, which is translated and stored as part of `filter`.
                    """,
                schema: """
                    {"type":"object","required":["value"],"properties":{"keys":{"type":"string"},"value":{"type":"string"},\
                    "values":{"type":"string"},"filter":{"type":"string"},"n":{"type":"integer"},"t":{"type":"number"},\
                    "dropped":{"type":"boolean"},"fs":{"type":"string"},"log":{"type":"boolean"},"flowStart":{"type":"boolean"},\
                    "activeTimeout":{"type":"number"},"ipfixCollectors":{"type":"array","items":{"type":"string"}},\
                    "customFields":{"type":"array","items":{"type":"string"}},\
                    "aggMode":{"type":"string"},"match":{"type":"string"}},"example":{"keys":"ipsource,ipdestination","value":"bytes"}}
                    """)
        case .threshold:
            KindDescriptor(
                valueType: ThresholdDefinition.self, name: "threshold", member: "thresholds", path: "/threshold",
                namePunctuation: ".", category: .analytics, comesFromSFlowRT: true, canBelongToScripts: true, permission: .write,
                itemLimit: .init(DefinitionLimits.thresholdPatterns, "patterns across all thresholds"),
                group: "Thresholds and events", noun: "threshold", example: "busy",
                details: """
                    An event is raised when `metric` exceeds `value` on a data source that matches `filter`; with `byFlow`, once per flow. \
                    The threshold re-arms after the metric has stayed at or below `value` for `timeout` seconds. `notify` names the \
                    destinations of alerts, which fire when the threshold has been exceeded for `duration` seconds. With `aggMode`, a \
                    mode of `/activeflows` or a statistic of `/metric`, it applies to one value for all matching data sources.
                    """,
                schema: """
                    {"type":"object","required":["metric","value"],"properties":{"metric":{"type":"string"},"value":{"type":"number"},\
                    "filter":{"type":"object","additionalProperties":{"type":"array","items":{"type":"string"}}},\
                    "aggMode":{"type":"string"},\
                    "byFlow":{"type":"boolean"},"timeout":{"type":"number"},"notify":{"type":"array","items":{"type":"string"}},\
                    "duration":{"type":"number"},"severity":{"type":"string","enum":["info","warning","critical"]}},\
                    "example":{"metric":"ifinutilization","value":80,"filter":{"ifspeed":["1000000000"]}}}
                    """)
        case .group:
            KindDescriptor(
                valueType: AddressGroupDefinition.self, name: "group", member: "groups", path: "/group",
                namePunctuation: ".", category: .analytics, comesFromSFlowRT: true,
                permission: .writeOrProtect(if: "this group lists the protected addresses") { $0.listsProtectedAddresses(group: $1) },
                hasLongLists: true, itemLimit: .init(DefinitionLimits.groupPrefixes, "prefixes across all groups"),
                group: "Groups and maps", noun: "address group", example: "site",
                details: "Maps labels to address prefixes. `group:ipsource:NAME` returns the label of the longest matching prefix.",
                schema: """
                    {"type":"object","additionalProperties":{"type":"array","items":{"type":"string"}},"example":{"private":["10.0.0.0/8",\
                    "fc00::/7"]}}
                    """)
        case .map:
            KindDescriptor(
                valueType: ValueMapDefinition.self, name: "map", member: "maps", path: "/map",
                namePunctuation: ".", category: .analytics, comesFromSFlowRT: true, permission: .write,
                hasLongLists: true, itemLimit: .init(DefinitionLimits.mapValues, "values across all maps"),
                group: "Groups and maps", noun: "map", example: "services",
                details: "Maps labels to values. `map:tcpdestinationport:NAME` returns the label of a value.",
                schema: """
                    {"type":"object","additionalProperties":{"type":"array","items":{"type":"string"}},"example":{"web":["80","443"]}}
                    """)
        case .topology:
            KindDescriptor(
                valueType: Topology.self, name: "topology", member: "topology", path: "/topology",
                emptyValue: Topology.empty, category: .analytics, comesFromSFlowRT: true,
                permission: .writeOrProtect(if: "DDoS mitigation is enabled and depends on the topology") { set, _ in set.mitigates },
                hasLongLists: true,
                group: "Topology", noun: "topology",
                details: """
                    `links` lists the connected ports. `nodes` maps nodes and ports to agents and interfaces where they cannot be matched \
                    by name. `version` increases with every change.
                    """,
                schema: """
                    {"type":"object","properties":{"version":{"type":"integer"},"nodes":{"type":"object",\
                    "additionalProperties":{"type":"object","properties":{"agent":{"type":"string"},"ports":{"type":"object",\
                    "additionalProperties":{"type":"object","properties":{"ifindex":{"type":"string"}}}}}}},"links":{"type":"object",\
                    "additionalProperties":{"type":"object","required":["node1","port1","node2","port2"],\
                    "properties":{"node1":{"type":"string"},"port1":{"type":"string"},"node2":{"type":"string"},\
                    "port2":{"type":"string"}}}}},"example":{"links":{"link1":{"node1":"leaf1","port1":"swp1","node2":"spine1",\
                    "port2":"swp1"}}}}
                    """)
        case .neighbor:
            KindDescriptor(
                valueType: NeighborDefinition.self, name: "neighbor", member: "neighbors", path: "/bgp/neighbor",
                category: .other, canBelongToScripts: true, needsBGP: true, permission: .protect, secrets: ["password": .masked],
                group: "BGP", noun: "BGP neighbor", example: "edge1",
                details: """
                    A BGP peer to which routes and FlowSpec rules are advertised. `as` is its ASN; `localAs` is Weir's ASN and defaults to \
                    `as`. The peer connects to `bgp.port`; if `port` is set, Weir connects to that port on the peer. `id` is Weir's router \
                    ID (default: its local address). `password` enables TCP MD5 signatures and is never returned. `hops` rejects segments \
                    from more hops away (1: directly connected only). `multipath` requests all of the peer's paths for a prefix. `state` \
                    reports the session state and the reason if it is down.
                    """,
                schema: """
                    {"type":"object","required":["address"],"properties":{"address":{"type":"string"},"as":{"type":"integer"},\
                    "localAs":{"type":"integer"},"id":{"type":"string"},"port":{"type":"integer"},"holdTime":{"type":"integer"},\
                    "restartTime":{"type":"integer"},"families":{"type":"array","items":{"type":"string","enum":["ipv4","ipv6","flowspec",\
                    "flowspec6"]}},"multipath":{"type":"boolean"},"password":{"type":"string"},"hops":{"type":"integer"},\
                    "maxRoutes":{"type":"integer"},"maxRules":{"type":"integer"},"state":{"type":"object"}},\
                    "example":{"address":"198.51.100.1","as":65000}}
                    """)
        case .route:
            KindDescriptor(
                valueType: RouteDefinition.self, name: "route", member: "routes", path: "/bgp/route",
                category: .mitigations, canBelongToScripts: true, needsBGP: true, permission: .protect,
                scriptLimit: .init(DefinitionLimits.scriptRoutes, "routes of scripts"),
                group: "BGP", noun: "BGP route", example: "victim",
                details: """
                    Advertised to `neighbors`, or to all neighbors by default. `communities` takes values such as `65000:666-65000:1` or \
                    `blackhole`. With `ttl` the route is withdrawn after that many seconds. `state` reports for each neighbor whether it \
                    was advertised. With `whileUp` it is deleted when none of its neighbors has an established session.
                    """,
                schema: """
                    {"type":"object","required":["prefix","nexthop"],"properties":{"prefix":{"type":"string"},"nexthop":{"type":"string"},\
                    "nexthoplinklocal":{"type":"string"},"communities":{"type":"string"},"largecommunities":{"type":"string"},\
                    "extendedcommunities":{"type":"string"},"localpref":{"type":"integer"},"med":{"type":"integer"},\
                    "aspath":{"type":"string"},"origin":{"type":"string"},"neighbors":{"type":"array","items":{"type":"string"}},\
                    "ttl":{"type":"number"},"expires":{"type":"number"},"whileUp":{"type":"boolean"},"force":{"type":"boolean"},\
                    "state":{"type":"object"}},"example":{"prefix":"203.0.113.7","nexthop":"198.51.100.66","communities":"blackhole"}}
                    """)
        case .rule:
            KindDescriptor(
                valueType: RuleDefinition.self, name: "rule", member: "rules", path: "/bgp/flow",
                category: .mitigations, canBelongToScripts: true, needsBGP: true, permission: .protect,
                group: "BGP", noun: "BGP rule", example: "ntp",
                details: """
                    A FlowSpec rule: routers apply `then` to packets that satisfy every condition in `match`. Comparisons are written \
                    `=53`, `>=1024&<2048` or `=80|=443`, and flags `=SA`. `traffic-rate` is in bytes per second; 0 discards. A rule that \
                    matches all packets or discards all TCP requires `force`. `ttl` and `whileUp` work as for routes.
                    """,
                schema: """
                    {"type":"object","required":["match","then"],"properties":{"match":{"type":"object"},"then":{"type":"object"},\
                    "neighbors":{"type":"array","items":{"type":"string"}},"ttl":{"type":"number"},"expires":{"type":"number"},\
                    "whileUp":{"type":"boolean"},"force":{"type":"boolean"},"state":{"type":"object"}},\
                    "example":{"match":{"destination":"203.0.113.7","protocol":"=17","source-port":"=123"},"then":{"traffic-rate":"0"}}}
                    """)
        case .source:
            KindDescriptor(
                valueType: SourceDefinition.self, name: "source", member: "sources", path: "/bgp/source",
                category: .analytics, canBelongToScripts: true, needsBGP: true, permission: .protect,
                group: "BGP", noun: "route source", example: "edge",
                details: """
                    Enriches samples from `agents` (addresses, ALL or EDGE) that carry no routing information with the routes received \
                    from `neighbor`, for the keys `bgp…`, `ipsourceprefix` and `ipdestinationprefix`. `neighbor6` is used for IPv6 packets \
                    and defaults to `neighbor`. `t` and `value` (bytes or frames) apply to `/bgp/topprefixes`, where EDGE counts only \
                    traffic at the edge ports of the topology.
                    """,
                schema: """
                    {"type":"object","required":["neighbor"],"properties":{"agents":{"type":"array","items":{"type":"string"}},\
                    "neighbor":{"type":"string"},"neighbor6":{"type":"string"},"t":{"type":"number"},"value":{"type":"string",\
                    "enum":["bytes","frames"]},"state":{"type":"object"}},"example":{"agents":["10.0.0.1"],"neighbor":"edge1"}}
                    """)
        case .nextHops:
            KindDescriptor(
                valueType: NextHops.self, name: "nextHops", member: "nextHops", path: "/bgp/nexthops",
                emptyValue: NextHops.none, category: .other, needsBGP: true, permission: .protect,
                group: "BGP", noun: "next-hop list",
                details: """
                    The MAC addresses of next hops. If a `multipath` neighbor has several paths for a prefix, a packet is attributed to \
                    the path whose next hop has the packet's destination MAC address.
                    """,
                schema: #"{"type":"object","additionalProperties":{"type":"string"},"example":{"198.51.100.1":"0200000000AA"}}"#)
        case .protection:
            KindDescriptor(
                valueType: ProtectionDefinition.self, name: "protection", member: "protection", path: "/protection",
                emptyValue: ProtectionDefinition.none, category: .other, needsBGP: true, permission: .protect,
                group: "Protection", noun: "protection",
                details: """
                    `groups` lists the prefixes that DDoS detection monitors. `mode` selects the response: `watch` (alert only), `ask` \
                    (mitigate after approval) or `automatic`. The DDoS mitigation guide describes all members.
                    """,
                schema: """
                    {"type":"object","properties":{"groups":{"type":"object","additionalProperties":{"type":"object"}},\
                    "mode":{"type":"string","enum":["watch","ask","automatic"]},"actions":{"type":"array","items":{"type":"string"}}},\
                    "example":{"groups":{"web":{"prefixes":["192.0.2.0/24"]}},"mode":"ask"}}
                    """)
        case .baseline:
            KindDescriptor(
                valueType: Baseline.self, name: "baseline", member: "baseline", path: "/protection/baseline",
                emptyValue: Baseline(), category: .other, permission: .protect,
                group: "Protection", noun: "traffic baseline",
                details: """
                    The baseline that DDoS detection has learned over the last week where `learn` is enabled: by group and hour, the peak \
                    traffic to one address (`hosts`) and to one prefix, in packets, bits and sources per second. Deleting it restarts \
                    learning.
                    """,
                schema: """
                    {"type":"object","additionalProperties":{"type":"object"},\
                    "example":{"web":{"1766372400000":{"hosts":{"ntp":{"packets":3000}}}}}}
                    """)
        case .notification:
            KindDescriptor(
                valueType: NotificationDefinition.self, name: "notification", member: "notifications", path: "/notification",
                category: .other, permission: .admin, secrets: ["url": .maskedWithVersion, "key": .omitted],
                countLimit: .init(DefinitionLimits.notifications, "notification destinations"),
                group: "Alerts", noun: "notification destination", example: "noc",
                details: """
                    A webhook, mail server or syslog server that receives alerts: those of thresholds that name it, fabric `problems` of \
                    at least the given severity, and `attacks`. The defaults of `problems` and `attacks` apply if both are missing. \
                    `from`, `to`, `user`, `password` and `tls` are for the format `email`. \
                    `url`, `key` and `password` are secrets, and no response has them. `state` has the delivery \
                    statistics. With `heartbeat`, a message is sent at that interval in seconds, so that the receiver can detect an outage \
                    of Weir. `filter` limits it to incidents with some labels, as in `{"label.site":["ams1"]}`. \
                    `state.unconfirmed` is true for UDP, where `sent` does not prove delivery.
                    """,
                schema: """
                    {"type":"object","properties":{"url":{"type":"string","writeOnly":true},"key":{"type":"string","writeOnly":true},\
                    "format":{"type":"string","enum":["json","slack","alertmanager","pagerduty","syslog","teams","email","ddos-protect"]},\
                    "from":{"type":"string"},"to":{"type":"array","items":{"type":"string"}},"user":{"type":"string"},\
                    "password":{"type":"string","writeOnly":true},"tls":{"type":"boolean"},\
                    "problems":{"oneOf":[{"type":"boolean"},{"type":"string","enum":["info","warning","critical"]}],\
                    "default":"\(NotificationDefinition.defaults.problems.rawValue)"},\
                    "filter":{"type":"object","additionalProperties":{"type":"array","items":{"type":"string"}}},\
                    "attacks":{"type":"boolean","default":\(NotificationDefinition.defaults.attacks)},\
                    "heartbeat":{"type":"integer","minimum":10,"maximum":86400}},"example":{"url":"udp://127.0.0.1:514","format":"syslog"}}
                    """)
        case .forwarding:
            KindDescriptor(
                valueType: ForwardingDefinition.self, name: "forwarding", member: "forwarding", path: "/forwarding",
                category: .forwarding, canBelongToScripts: true, permission: .admin,
                countLimit: .init(DefinitionLimits.forwardings, "forwarding definitions"),
                group: "Forwarding", noun: "forwarding definition", example: "archive",
                details: """
                    Forwards each accepted datagram unchanged to `address` (or host name) and `port` over UDP. `agents` limits this to \
                    agent addresses or prefixes. \(DefinitionKind.forwardingState)
                    """,
                schema: """
                    {"type":"object","required":["address"],"properties":{"address":{"type":"string"},"port":{"type":"integer"},\
                    "agents":{"type":"array","items":{"type":"string"}},"state":{"type":"object"}},"example":{"address":"127.0.0.1",\
                    "port":6344}}
                    """)
        case .tenant:
            KindDescriptor(
                valueType: TenantDefinition.self, name: "tenant", member: "tenants", path: "/tenant",
                category: .forwarding, canBelongToScripts: true, permission: .admin,
                countLimit: .init(DefinitionLimits.tenants, "tenants"),
                group: "Forwarding", noun: "tenant", example: "acme",
                details: """
                    Forwards the samples that match any of the `filters`: `ifindex` (`AGENT_IFINDEX`) and `ifname` (`AGENT_IFNAME`) select \
                    a port's packet samples, drop notifications and counters; `cidr` and `mac` select packets by source or destination, \
                    except samples taken on links of the topology. Sequence numbers and sample pools are recalculated. \
                    \(DefinitionKind.forwardingState)
                    """,
                schema: """
                    {"type":"object","required":["collectorAddress","filters"],"properties":{"collectorAddress":{"type":"string"},\
                    "collectorPort":{"type":"integer"},"filters":{"type":"object","additionalProperties":{"type":"array",\
                    "items":{"type":"string"}}},"state":{"type":"object"}},"example":{"collectorAddress":"127.0.0.1","collectorPort":6345,\
                    "filters":{"cidr":["10.1.0.0/24"]}}}
                    """)
        case .mute:
            KindDescriptor(
                valueType: MuteDefinition.self, name: "mute", member: "mutes", path: "/mute",
                category: .other, permission: .write, countLimit: .init(DefinitionLimits.mutes, "mutes"),
                group: "Alerts", noun: "mute", example: "maintenance",
                details: """
                    Suppresses notifications of incidents on the listed `switches` (names or agent addresses) and `ports` (`SWITCH:PORT`, \
                    with a port name or an ifIndex), or everywhere if neither is given. `kinds` limits it to those kinds of incidents. \
                    `*` matches any text, and `filter` selects by labels, as in `{"label.site":["ams1"]}`. It applies from `start` \
                    until `end` (epoch milliseconds or RFC 3339), or until it is deleted. Muted incidents are still recorded.
                    """,
                schema: """
                    {"type":"object","additionalProperties":false,"properties":{"switches":{"type":"array","items":{"type":"string"}},\
                    "ports":{"type":"array","items":{"type":"string"}},"kinds":{"type":"array","items":{"type":"string"}},\
                    "filter":{"type":"object","additionalProperties":{"type":"array","items":{"type":"string"}}},\
                    "start":{"oneOf":[{"type":"integer"},{"type":"string"}]},\
                    "end":{"oneOf":[{"type":"integer"},{"type":"string"}]},"comment":{"type":"string"}},\
                    "example":{"ports":["leaf1:swp3"],"kinds":["discards"],"comment":"backup traffic"}}
                    """)
        case .label:
            KindDescriptor(
                valueType: LabelRule.self, name: "label", member: "labels", path: "/label",
                category: .other, permission: .write, countLimit: .init(LabelRule.countMax, "label rules"),
                itemLimit: .init(LabelRule.itemsMax, "switches, ports, prefixes, VLANs and VNIs across all label rules"),
                group: "Labels", noun: "label rule", example: "ams1",
                details: """
                    Assigns `labels` to the switches that match `switches` and `name`, to their ports that match `ports` and \
                    `description`, or to `prefixes`, `vlans` and `vnis`. In names, `*` matches any text. `name` and `description` are regular \
                    expressions, whose groups the values can use as `$1` to `$9`. `state` counts the matches.
                    """,
                schema: """
                    {"type":"object","required":["labels"],"properties":{"switches":{"type":"array","items":{"type":"string"}},\
                    "name":{"type":"string"},"ports":{"type":"array","items":{"type":"string"}},"description":{"type":"string"},\
                    "prefixes":{"type":"array","items":{"type":"string"}},"state":{"type":"object"},\
                    "vlans":{"type":"array","items":{"type":"string"}},"vnis":{"type":"array","items":{"type":"string"}},\
                    "labels":{"type":"object","additionalProperties":{"type":"string"}}},\
                    "example":{"switches":["ams1-*"],"labels":{"site":"ams1"}}}
                    """)
        case .assignedName:
            KindDescriptor(
                valueType: AssignedNames.self, name: "name", member: "names", path: "/name",
                category: .analytics, permission: .write, itemLimit: .init(DefinitionLimits.namedPorts, "named ports"),
                group: "Agents", noun: "name assignment", example: "10.0.0.1",
                details: """
                    Names the switch whose agent address is the name of the definition. `name` is shown instead of its host name, \
                    which remains in the metric `host_name`. `ports` maps \
                    the name that the switch sends for a port, or an ifIndex, to the name that replaces it. Selectors match both the \
                    assigned and the original names. The topology and the identity of ports are unaffected.
                    """,
                schema: """
                    {"type":"object","additionalProperties":false,"properties":{"name":{"type":"string"},\
                    "ports":{"type":"object","additionalProperties":{"type":"string"}}},\
                    "example":{"name":"edge-router","ports":{"swp49":"uplink"}}}
                    """)
        }
    }

    private static let forwardingState = """
        `state` counts the `datagrams` and `bytes` sent, and datagrams not sent: `dropped` (queue full), `failed` and `looped`. \
        `unreachable` counts ICMP errors, and `error` is the latest failure.
        """
}
