// Documentation of each kind of definition in the API's description.

internal import Definitions
internal import NetworkTopology

extension DefinitionKind {
    /// Group in the documentation.
    var group: String {
        switch self {
        case .flow: "Flows"
        case .notification: "Alerts"
        case .threshold: "Thresholds and events"
        case .group, .map: "Groups and maps"
        case .topology: "Topology"
        case .neighbor, .route, .rule, .source, .nextHops: "BGP"
        case .protection, .baseline: "Protection"
        case .forwarding, .tenant: "Forwarding"
        }
    }

    var noun: String {
        switch self {
        case .flow: "flow definition"
        case .notification: "notification destination"
        case .threshold: "threshold"
        case .group: "address group"
        case .map: "map"
        case .topology: "topology"
        case .neighbor: "BGP neighbor"
        case .route: "BGP route"
        case .rule: "BGP rule"
        case .source: "route source"
        case .nextHops: "next-hop list"
        case .protection: "protection"
        case .baseline: "traffic baseline"
        case .forwarding: "forwarding definition"
        case .tenant: "tenant"
        }
    }

    var plural: String { self == .source ? "route sources" : noun + "s" }

    /// Where the definitions are in the API.
    var path: String {
        switch self {
        case .flow, .threshold, .group, .map, .topology: "/\(rawValue)"
        case .notification: "/notification"
        case .forwarding, .tenant: "/\(rawValue)"
        case .neighbor: "/bgp/neighbor"
        case .route: "/bgp/route"
        case .rule: "/bgp/flow"
        case .source: "/bgp/source"
        case .nextHops: "/bgp/nexthops"
        case .protection: "/protection"
        case .baseline: "/protection/baseline"
        }
    }

    /// An example of a name.
    var example: String {
        switch self {
        case .flow: "tcp"
        case .notification: "noc"
        case .threshold: "busy"
        case .group: "site"
        case .map: "services"
        case .topology, .nextHops, .protection, .baseline: ""
        case .neighbor: "edge1"
        case .route: "victim"
        case .rule: "ntp"
        case .source: "edge"
        case .forwarding: "archive"
        case .tenant: "acme"
        }
    }

    var details: String {
        switch self {
        case .flow:
            "`keys` and `value` define what is measured and `filter` selects the samples. The top `n` flows per data source are "
                + "reported, smoothed over `t` seconds. The name of the definition is also a metric. A field of a custom flow becomes a "
                + "valid key once such a flow has been received. Filters accept prefixes (`ipsource=198.51.100.0/24`), protocol names "
                + "and hexadecimal numbers. The key `dns:ipsource` is the reverse DNS name of the address, resolved by each process "
                + "through `dns.servers` or the system's name servers; packets are not counted until the name is known. The key "
                + "`host:macsource:host_name` identifies the host with that MAC address (also uuid, machine_type, os_name and "
                + "os_release; prefix `vir_` for guests). It uses only what the packet's own agent reports about its host and guests, "
                + "and for an IP address only the agent's own, so results do not depend on how agents are distributed across workers. "
                + "With `log`, completed flows become records at `/flows/json`. With `ipfixCollectors` (`HOST`, `HOST:PORT` or "
                + "`[IPV6]:PORT`; default port 4739; at most 16 per definition and 64 in total) they are exported as IPFIX over UDP, "
                + "with or without `log`. IPFIX supports the values `bytes` and `frames` and the keys macsource, macdestination, "
                + "ethernetprotocol, vlan, priority, ipprotocol, ipsource, ipdestination, ip6source, ip6destination, ip6nexthdr, "
                + "tcpsourceport, tcpdestinationport, udpsourceport, udpdestinationport, inputifindex and outputifindex (0 if there is "
                + "no single interface)."
        case .threshold:
            "An event is raised when `metric` exceeds `value` on a data source that matches `filter`; with `byFlow`, once per "
                + "flow. The threshold re-arms after the metric has stayed at or below `value` for `timeout` seconds. `notify` "
                + "names the destinations of alerts, which fire when the threshold has been exceeded for `duration` seconds."
        case .notification:
            "A webhook or syslog server that receives alerts: those of thresholds that name it, fabric `problems` of at least the given "
                + "severity, and `attacks`. `url` and `key` are secrets, and no response has them. `state` has the delivery statistics."
        case .forwarding: ForwardingRoutes.forwardingDetails
        case .tenant: ForwardingRoutes.tenantDetails
        case .group: "Maps labels to address prefixes. `group:ipsource:NAME` returns the label of the longest matching prefix."
        case .map: "Maps labels to values. `map:tcpdestinationport:NAME` returns the label of a value."
        case .topology:
            "`links` lists the connected ports. `nodes` maps nodes and ports to agents and interfaces where they cannot be "
                + "matched by name. `version` increases with every change."
        case .neighbor:
            "A BGP peer to which routes and FlowSpec rules are advertised. `as` is its ASN; `localAs` is Weir's ASN and defaults "
                + "to `as`. The peer connects to `bgp.port`; if `port` is set, Weir connects to that port on the peer. `id` is Weir's "
                + "router ID (default: its local address). `password` enables TCP MD5 signatures and is never returned. `hops` rejects "
                + "segments from more hops away (1: directly connected only). `multipath` requests all of the peer's paths for a "
                + "prefix. `state` reports the session state and the reason if it is down."
        case .route:
            "Advertised to `neighbors`, or to all neighbors by default. `communities` takes values such as `65000:666-65000:1` or "
                + "`blackhole`. With `ttl` the route is withdrawn after that many seconds. `state` reports for each neighbor whether it "
                + "was advertised. With `whileUp` it is deleted when none of its neighbors has an established session."
        case .rule:
            "A FlowSpec rule: routers apply `then` to packets that satisfy every condition in `match`. Comparisons are written "
                + "`=53`, `>=1024&<2048` or `=80|=443`, and flags `=SA`. `traffic-rate` is in bytes per second; 0 discards. A rule that "
                + "matches all packets requires `force`. `ttl` and `whileUp` work as for routes."
        case .source:
            "Enriches samples from `agents` (addresses, ALL or EDGE) that carry no routing information with the routes received "
                + "from `neighbor`, for the keys `bgp…`, `ipsourceprefix` and `ipdestinationprefix`. `neighbor6` is used for IPv6 "
                + "packets and defaults to `neighbor`. `t` and `value` (bytes or frames) apply to `/bgp/topprefixes`, where EDGE counts "
                + "only traffic at the edge ports of the topology."
        case .nextHops:
            "The MAC addresses of next hops. If a `multipath` neighbor has several paths for a prefix, a packet is attributed to "
                + "the path whose next hop has the packet's destination MAC address."
        case .protection:
            "`groups` lists the prefixes that DDoS detection monitors. `mode` selects the response: `watch` (alert only), `ask` "
                + "(mitigate after approval) or `automatic`. The DDoS mitigation guide describes all members."
        case .baseline:
            "The baseline that DDoS detection has learned over the last week where `learn` is enabled: by group and hour, the "
                + "peak traffic to one address (`hosts`) and to one prefix, in packets, bits and sources per second. Deleting it "
                + "restarts learning."
        }
    }

    /// The OpenAPI schema object of a definition.
    var schema: String {
        switch self {
        case .flow: DefinitionKind.flowSchema
        case .notification: DefinitionKind.notificationSchema
        case .threshold: DefinitionKind.thresholdSchema
        case .group:
            #"{"type":"object","additionalProperties":{"type":"array","items":{"type":"string"}},"example":{"private":["10.0.0.0/8","fc00::/7"]}}"#
        case .map:
            #"{"type":"object","additionalProperties":{"type":"array","items":{"type":"string"}},"example":{"web":["80","443"]}}"#
        case .topology: DefinitionKind.topologySchema
        case .neighbor: DefinitionKind.neighborSchema
        case .route: DefinitionKind.routeSchema
        case .rule: DefinitionKind.ruleSchema
        case .source: DefinitionKind.sourceSchema
        case .forwarding: ForwardingRoutes.forwardingSchema
        case .tenant: ForwardingRoutes.tenantSchema
        case .nextHops:
            #"{"type":"object","additionalProperties":{"type":"string"},"example":{"198.51.100.1":"0200000000AA"}}"#
        case .protection: DefinitionKind.protectionSchema
        case .baseline:
            #"{"type":"object","additionalProperties":{"type":"object"},"example":{"web":{"1766372400000":{"hosts":{"ntp":{"packets":3000}}}}}}"#
        }
    }

    private static let flowSchema = """
        {"type":"object","required":["value"],"properties":{"keys":{"type":"string"},"value":{"type":"string"},\
        "values":{"type":"string"},"filter":{"type":"string"},"n":{"type":"integer"},"t":{"type":"number"},\
        "dropped":{"type":"boolean"},"fs":{"type":"string"},"log":{"type":"boolean"},"flowStart":{"type":"boolean"},\
        "activeTimeout":{"type":"number"},"ipfixCollectors":{"type":"array","items":{"type":"string"}},\
        "aggMode":{"type":"string"}},"example":{"keys":"ipsource,ipdestination","value":"bytes"}}
        """
    private static let thresholdSchema = """
        {"type":"object","required":["metric","value"],"properties":{"metric":{"type":"string"},\
        "value":{"type":"number"},"filter":{"type":"object","additionalProperties":{"type":"array",\
        "items":{"type":"string"}}},"byFlow":{"type":"boolean"},"timeout":{"type":"number"},\
        "notify":{"type":"array","items":{"type":"string"}},"duration":{"type":"number"},\
        "severity":{"type":"string","enum":["info","warning","critical"]}},\
        "example":{"metric":"ifinutilization","value":80,"filter":{"ifspeed":["1000000000"]}}}
        """
    private static let notificationSchema = """
        {"type":"object","properties":{"url":{"type":"string","writeOnly":true},"key":{"type":"string","writeOnly":true},\
        "format":{"type":"string","enum":["json","slack","alertmanager","pagerduty","syslog","ddos-protect"]},\
        "problems":{"enum":[false,true,"info","warning","critical"]},"attacks":{"type":"boolean"}},\
        "example":{"url":"udp://127.0.0.1:514","format":"syslog"}}
        """
    private static let topologySchema = """
        {"type":"object","properties":{"version":{"type":"integer"},"nodes":{"type":"object",\
        "additionalProperties":{"type":"object","properties":{"agent":{"type":"string"},"ports":{"type":"object",\
        "additionalProperties":{"type":"object","properties":{"ifindex":{"type":"string"}}}}}}},\
        "links":{"type":"object","additionalProperties":{"type":"object",\
        "required":["node1","port1","node2","port2"],"properties":{"node1":{"type":"string"},\
        "port1":{"type":"string"},"node2":{"type":"string"},"port2":{"type":"string"}}}}},\
        "example":{"links":{"link1":{"node1":"leaf1","port1":"swp1","node2":"spine1","port2":"swp1"}}}}
        """
    private static let neighborSchema = """
        {"type":"object","required":["address"],"properties":{"address":{"type":"string"},"as":{"type":"integer"},\
        "localAs":{"type":"integer"},"id":{"type":"string"},"port":{"type":"integer"},"holdTime":{"type":"integer"},\
        "restartTime":{"type":"integer"},"families":{"type":"array","items":{"type":"string",\
        "enum":["ipv4","ipv6","flowspec","flowspec6"]}},\
        "multipath":{"type":"boolean"},"password":{"type":"string"},"hops":{"type":"integer"},\
        "maxRoutes":{"type":"integer"},"maxRules":{"type":"integer"},"state":{"type":"object"}},\
        "example":{"address":"198.51.100.1","as":65000}}
        """
    private static let routeSchema = """
        {"type":"object","required":["prefix","nexthop"],"properties":{"prefix":{"type":"string"},\
        "nexthop":{"type":"string"},"nexthoplinklocal":{"type":"string"},"communities":{"type":"string"},"largecommunities":{"type":"string"},\
        "extendedcommunities":{"type":"string"},"localpref":{"type":"integer"},"med":{"type":"integer"},\
        "aspath":{"type":"string"},"origin":{"type":"string"},"neighbors":{"type":"array","items":{"type":"string"}},\
        "ttl":{"type":"number"},"expires":{"type":"number"},"whileUp":{"type":"boolean"},"force":{"type":"boolean"},"state":{"type":"object"}},\
        "example":{"prefix":"203.0.113.7","nexthop":"198.51.100.66","communities":"blackhole"}}
        """
    private static let sourceSchema = """
        {"type":"object","required":["neighbor"],"properties":{"agents":{"type":"array","items":{"type":"string"}},\
        "neighbor":{"type":"string"},"neighbor6":{"type":"string"},"t":{"type":"number"},\
        "value":{"type":"string","enum":["bytes","frames"]},"state":{"type":"object"}},\
        "example":{"agents":["10.0.0.1"],"neighbor":"edge1"}}
        """
    private static let protectionSchema = """
        {"type":"object","properties":{"groups":{"type":"object","additionalProperties":{"type":"object"}},\
        "mode":{"type":"string","enum":["watch","ask","automatic"]},"actions":{"type":"array","items":{"type":"string"}}},\
        "example":{"groups":{"web":{"prefixes":["192.0.2.0/24"]}},"mode":"ask"}}
        """
    private static let ruleSchema = """
        {"type":"object","required":["match","then"],"properties":{"match":{"type":"object"},"then":{"type":"object"},\
        "neighbors":{"type":"array","items":{"type":"string"}},"ttl":{"type":"number"},"expires":{"type":"number"},\
        "whileUp":{"type":"boolean"},"force":{"type":"boolean"},"state":{"type":"object"}},"example":{"match":{"destination":"203.0.113.7",\
        "protocol":"=17","source-port":"=123"},"then":{"traffic-rate":"0"}}}
        """
}
