/// Properties that are no settings of Weir: those of sFlow-RT without a meaning here, and those of applications.
extension SettingsTable {
    /// Properties of sFlow-RT that have no effect here, apart from those that are settings.
    static let sflowRTProperties = PropertyNames(
        names: [
            "http.requestheadersize", "http.requestbuffersize", "http.responseheadersize", "http.responsebuffersize",
            "prometheus.prefix", "geo.country6", "geo.asn6",
        ],
        prefixes: [
            "workers.", "script.", "snmp.", "bgp.", "openflow.",
            // Properties of the Java machine that runs sFlow-RT.
            "java.",
        ])

    static let applicationProperties = PropertyNames(
        names: [],
        prefixes: [
            "browse-flows.", "browse-drops.", "flow-trend.", "trace-flow.", "sunburst.", "particle.", "heatmap.",
            "viz.", "ddos_protect.",
            "ixp.", "ai.", "arm.",
        ])
}
