// The short keys, such as `source` and `service`, as expressions of header fields. These texts must not change: stored
// definitions and links to exports contain them, and summaries recognize them.

extension FlowDefinition {
    /// A comparison such as `service=443` in a match expression reads packets, whatever fields custom flows have.
    /// - Returns: the filter with expansions, which no custom field can shadow.
    package static func expandingShortKeys(of filter: String) -> String {
        replacingKeys(inFilter: filter) { mention in
            guard mention.role == .subject, let key = EndKey(name: mention.name) else { return nil }
            return key.level == .outer ? key.expansion : nil
        }
    }
}

extension EndKey {
    /// VXLAN, Geneve, and VXLAN on Linux.
    private static let tunnelPorts: [Int] = [4789, 6081, 8472]
    /// No packet has so many headers.
    private static let missingKey: String = "ipttl.9"
    private static let ifUDP: String = "if:[or:ipprotocol:ip6nexthdr]:17"

    package static let namesByExpansion: [String: String] = EndKey.all.reduce(into: [:]) { names, key in
        if let expansion = key.expansion { names[expansion] = key.name }
    }

    /// nil unless it is a short key.
    var expansion: String? {
        guard !needsSwitchEndpoints else { return nil }
        let end: String = field.end?.rawValue ?? ""
        switch field {
        case .sourceAddress, .destinationAddress:
            return nil
        case .source, .destination:
            return "\(either("ip" + end, "ip6" + end)):mac\(end)"
        case .sourceWorkload, .destinationWorkload:
            return Self.optional("or:[workload:ip\(end)\(suffix)]:[workload:ip6\(end)\(suffix)]")
        case .sourcePort, .destinationPort:
            return Self.optional(level == .inner ? port(of: end) : "\(Self.ifUDP):udp\(end)port:[\(port(of: end))]")
        case .transport:
            return Self.optional(either("ipprotocol", "ip6nexthdr"))
        case .service:
            if level == .inner { return Self.optional(servicePort) }
            return Self.optional("or:[\(Self.ifUDP):[\(Self.tunnelPort)]:\(Self.missingKey)]:[\(servicePort)]")
        }
    }

    /// The destination port, or the source port if that one is ephemeral.
    var servicePort: String {
        let source: String = port(of: "source")
        let destination: String = port(of: "destination")
        return "if:[range:[\(destination)]:0:\(SummaryInputs.ephemeralPortMin - 1)]:true:[\(destination)]:[\(source)]"
    }

    private var suffix: String { level == .inner ? ".inner" : "" }

    private func either(_ first: String, _ second: String) -> String { "or:\(first)\(suffix):\(second)\(suffix)" }

    private func port(of end: String) -> String { either("tcp\(end)port", "udp\(end)port") }

    private static func optional(_ expression: String) -> String { "null:[\(expression)]:\(FlowKeys.absent)" }

    /// Summaries allow a port only in `range:`, so each result is a constant.
    private static var tunnelPort: String {
        tunnelPorts.reduce(missingKey) { others, port in
            "if:[range:udpdestinationport:\(port):\(port)]:true:[null:\(missingKey):\(port)]:[\(others)]"
        }
    }
}
