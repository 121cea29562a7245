// The routes that sFlow-RT has too. They accept every query that its clients may send; all others are strict.

extension Route {
    /// Routes are strict unless they are listed here, so a new one cannot be lenient by mistake.
    private static let sFlowRTPaths: Set<String> = [
        "/version", "/status", "/license/json", "/analyzer/json", "/agents/json", "/apps/json", "/scripts/json",
        "/metrics/json", "/metric/{agent}/json", "/metric/{agents}/{metrics}/json", "/table/{agents}/{metrics}/json",
        "/dump/{agents}/{metrics}/json", "/prometheus/analyzer/txt", "/prometheus/metrics/{agents}/{metrics}/txt",
        "/flowkeys/json", "/flow/json", "/flow/{name}/json", "/flows/json", "/activeflows/{agents}/{name}/json",
        "/flowvalue/{agent}/{flow}/json", "/flowlocations/{agents}/{name}/json",
        "/threshold/json", "/threshold/{name}/json", "/events/json",
        "/group/json", "/group/{name}/json", "/map/json", "/map/{name}/json", "/topology/json",
        "/forwarding/json", "/forwarding/{name}/json", "/tenant/json", "/tenant/{name}/json",
        "/bgp/flowspec/{router}/json", "/bgp/prefix/{router}/json", "/bgp/topprefixes/{router}/json",
        "/bgp/topprefixes6/{router}/json", "/bgp/routepusher/{router}/json",
        "/bgp/routepusher/{router}/{address}/{bits}/json",
    ]

    /// Applications and scripts are sFlow-RT's too, also the built-in ones.
    var isOfSFlowRT: Bool { Self.sFlowRTPaths.contains(path) || path.hasPrefix("/app/") || path.hasPrefix("/script/") }
}
