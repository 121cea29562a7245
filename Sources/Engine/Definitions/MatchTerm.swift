// One term of a match expression: a comparison in the flow language, or
//
//     [not] [tcp|udp] [src|dst] [host|net|port|portrange|vlan] OPERAND

internal import Bytes
internal import FlowLanguage
internal import Labels

struct MatchTerm: Sendable {
    private(set) var isNegated = false
    /// Without `not`.
    let text: String
    private var transport: TransportProtocol?
    /// nil for both ends.
    private var direction: PacketEnd?
    private var kind: String?
    /// nil for a comparison, and for anything that has another form.
    private var operand: String?

    init(_ bytes: ArraySlice<UInt8>) {
        var rest = String(decoding: bytes, as: UTF8.self).trimmed[...]
        while rest.prefix(4).prefix(while: { !$0.isWhitespace }).lowercased() == "not" {
            isNegated.toggle()
            rest = rest.dropFirst(3).drop(while: \.isWhitespace)
        }
        if rest.first == "!" {
            isNegated.toggle()
            rest = rest.dropFirst().drop(while: \.isWhitespace)
        }
        text = String(rest)
        guard !text.utf8.contains(where: "=!~\"'\\".utf8.contains) else { return }
        var words = text.split(whereSeparator: \.isWhitespace)[...]
        func take(_ keywords: String...) -> String? {
            guard words.count > 1, let word = words.first?.lowercased(), keywords.contains(word) else { return nil }
            words.removeFirst()
            return word
        }
        transport = take("tcp", "udp").flatMap(TransportProtocol.init(rawValue:))
        direction = take("src", "dst").map { $0 == "src" ? .source : .destination }
        kind = take("host", "net", "port", "portrange", "vlan")
        operand = words.count == 1 ? words.joined() : nil
    }

    /// As in tcpdump, `vlan 10 or 20` means `vlan 10 or vlan 20`.
    mutating func inheritQualifiers(of previous: MatchTerm) {
        let isBare = transport == nil && direction == nil && kind == nil
        guard isBare, operandType != nil, operandType == previous.operandType else { return }
        transport = previous.transport
        direction = previous.direction
        kind = previous.kind
    }

    private enum OperandType { case number, range, host }

    /// nil for a comparison or a protocol.
    private var operandType: OperandType? {
        guard let operand, Self.protocols[text.lowercased()] == nil else { return nil }
        if kind == "host" || kind == "net" { return .host }
        if port != nil { return .number }
        return rangeCondition(operand) == nil ? .host : .range
    }

    private var port: UInt16? { operand.flatMap { UInt16($0) ?? Self.services[$0.lowercased()] } }

    var citation: String { "'\(String(text.unicodeScalars.prefix(100)))' in the filter" }

    /// Of the host or workload that it selects.
    var name: String? { canBeHost && literalCondition == nil && qualifiedAddress == nil ? operand : nil }

    /// Without its negation; nil if its `text` needs no translation. That is empty beside a parenthesis.
    func condition(_ referents: [String: MatchExpression.Referent]) throws(DefinitionError) -> SampleFilter? {
        if text.isEmpty || text.utf8.contains(where: "=~".utf8.contains) { return addressComparison }
        if let literalCondition { return literalCondition }
        if let qualifiedAddress { return try condition(of: qualifiedAddress) }
        guard let name, let referent = referents[name] else {
            throw .match(
                "\(citation) is not a known name, address or service. "
                    + "Write, for example, host 10.1.1.1, tcp port 443 or vlan=101")
        }
        switch referent {
        case .host(let addresses): return addressCondition(addresses.map(\.description))
        case .workload:
            return atEnds { end in
                .any(Self.anyHeader.map { Self.workload(at: end, in: $0).equals(name) })
            }
        }
    }

    private var canBeHost: Bool { transport == nil && [nil, "host", "net"].contains(kind) }

    private var qualifiedAddress: QualifiedAddress? { canBeHost ? operand.flatMap { QualifiedAddress($0) } : nil }

    /// A tunnel shows the tenant of both ends. A VLAN shows only that of the sender, because routing changes it.
    private func condition(of host: QualifiedAddress) throws(DefinitionError) -> SampleFilter {
        guard host.segment.kind == .vlan else {
            let isInVNI: SampleFilter = SampleKey.vni.equals(Int(host.segment.id))
            return isInVNI.and(addressCondition([host.address.description])).parenthesized
        }
        guard direction != .destination else {
            throw .match("\(citation): samples do not show the VLAN of a destination; write dst \(host.address)")
        }
        let source: SampleKey<IPAddress> = .address(of: .source, IPVersion(of: host.address))
        return source.reading(as: String.self).qualifiedByVLAN.equals(host.description)
    }

    /// `source=10.1.1.1` means the same as `src 10.1.1.1`. nil for any other comparison.
    private var addressComparison: SampleFilter? {
        let subject = text.prefix { !"=!~".contains($0) }
        guard let end = PacketEnd(rawValue: String(subject).trimmed) else { return nil }
        let test = text[subject.endIndex...]
        let isExclusion = test.hasPrefix("!=")
        guard isExclusion || test.hasPrefix("=") else { return nil }
        let values = test.dropFirst(isExclusion ? 2 : 1).split(separator: ",").map { String($0).trimmed }
        guard !values.isEmpty, values.allSatisfy({ AddressPrefix($0) != nil }) else { return nil }
        let condition = Self.condition(values, at: end)
        return isExclusion ? condition.negated : condition
    }

    /// nil unless the operand is a number, an address, a protocol or a service.
    private var literalCondition: SampleFilter? {
        guard let operand else { return nil }
        if kind == "vlan" { return transport == nil ? vlanCondition(operand) : nil }
        if kind == "portrange" { return rangeCondition(operand) }
        if let port, kind == nil || kind == "port" { return atEnds { portKey(of: $0).equals(Int(port)) } }
        guard canBeHost else { return nil }
        if AddressPrefix(operand) != nil { return addressCondition([operand]) }
        if let mac = Self.macAddress(operand) { return atEnds { SampleKey.mac(of: $0).equals(mac) } }
        return Self.protocols[text.lowercased()]
    }

    /// Frames at an access port have no tag, but the switch reports their VLAN.
    private func vlanCondition(_ vlans: String) -> SampleFilter {
        let reported = atEnds { SampleKey.reportedVLAN(of: $0).isIn(written: vlans) }
        return direction == nil ? SampleKey.vlanTag.isIn(written: vlans).or(reported) : reported
    }

    private func rangeCondition(_ range: String) -> SampleFilter? {
        let bounds = range.split(separator: "-", omittingEmptySubsequences: false)
        guard bounds.count == 2, let low = UInt16(bounds[0]), let high = UInt16(bounds[1]) else { return nil }
        return atEnds { portKey(of: $0).isWithin(min(low, high)...max(low, high)) }
    }

    private func addressCondition(_ addresses: [String]) -> SampleFilter {
        atEnds { Self.condition(addresses, at: $0) }
    }

    private static func condition(_ addresses: [String], at end: PacketEnd) -> SampleFilter {
        .has(addresses.map { $0.lowercased() }, at: end, in: anyHeader)
    }

    private func atEnds(_ condition: (PacketEnd) -> SampleFilter) -> SampleFilter {
        direction.map(condition) ?? .any(PacketEnd.allCases.map(condition))
    }

    private static func macAddress(_ text: String) -> MACAddress? {
        let groups = text.split(omittingEmptySubsequences: false, whereSeparator: ":-.".contains)
        // Four groups would be a mistyped IPv4 address.
        guard [1, 3, 6].contains(groups.count) else { return nil }
        let isValid = groups.allSatisfy { $0.utf8.count == 12 / groups.count && $0.allSatisfy(\.isHexDigit) }
        return isValid ? UInt64(groups.joined(), radix: 16).map { MACAddress($0) } : nil
    }
}

// MARK: Vocabulary

extension MatchTerm {
    private func portKey(of end: PacketEnd) -> SampleKey<Int> { .transportPort(of: end, transport) }

    private static func workload(at end: PacketEnd, in header: HeaderPosition) -> SampleKey<String> {
        .first(of: IPVersion.allCases.map { SampleKey.address(of: end, $0, in: header).workload })
    }

    /// The headers of a switch's tunnel, the hosts, and their guests.
    private static let anyHeader: [HeaderPosition] = [.first, .second, .third]

    private static let protocols: [String: SampleFilter] = [
        "tcp": SampleKey.ipProtocol(in: .first).equals(6),
        "udp": SampleKey.ipProtocol(in: .first).equals(17),
        "icmp": SampleKey.ipProtocol(in: .first).isIn([1, 58]),
        "ip": SampleKey.address(of: .source, .v4).isPresent,
        "ip6": SampleKey.address(of: .source, .v6).isPresent,
        "arp": SampleKey.etherType.equals(0x0806),
    ]

    private static let services: [String: UInt16] = [
        "ssh": 22, "smtp": 25, "dns": 53, "http": 80, "ntp": 123, "snmp": 161, "bgp": 179, "ldap": 389, "https": 443,
        "smb": 445, "syslog": 514, "nfs": 2049, "etcd": 2379, "iscsi": 3260, "mysql": 3306, "nvme": 4420,
        "vxlan": 4789, "roce": 4791, "uet": 4793, "iperf": 5201, "postgres": 5432, "geneve": 6081, "sflow": 6343,
        "redis": 6379, "kubernetes": 6443, "kafka": 9092, "memcached": 11211,
    ]
}
