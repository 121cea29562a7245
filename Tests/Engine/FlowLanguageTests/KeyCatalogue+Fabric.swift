// Samples for the keys of GPU fabrics.
import PacketBuilding

private func overIPv4(_ name: String, _ packet: Octets, _ expected: (key: String, text: String?)...) -> KeyCase {
    KeyCase(name: name, sample: Sample(packet: ethernet(0x0800, packet)), expected: expected)
}

private func overIPv6(_ name: String, _ packet: Octets, _ expected: (key: String, text: String?)...) -> KeyCase {
    KeyCase(name: name, sample: Sample(packet: ethernet(0x86DD, packet)), expected: expected)
}

private func acknowledgement(_ syndrome: UInt8) -> Octets { ipv4(17, udp(1, 4791, bth(0x11, [syndrome, 0, 0, 1]))) }

extension KeyCatalogue {
    static let fabric: [KeyCase] = ultraEthernet + srv6 + trimming

    private static let ultraEthernet: [KeyCase] = [
        overIPv4(
            "UET request", ipv4(17, uetWrite()), ("stack", "eth.ip.udp.uet"), ("uet_offset", "42"), ("uettype", "2"),
            ("uettypename", "RUD_REQ"), ("uetpsn", "9"), ("uetsourcepdc", "3"), ("uetdestinationpdc", "4"),
            ("uetretransmit", "false"),
            ("uetopcode", "1"), ("uetopname", "WRITE"), ("uetjobid", "77"), ("uetrequestlen", "8192"),
            ("uetecnecho", nil),
            ("uetnackcode", nil), ("uetreturncode", nil), ("istrimmed", "false")),
        overIPv4(
            "UET retransmitted SYN", ipv4(17, uetWrite(flags: 0x14)), ("uetretransmit", "true"),
            ("uetdestinationpdc", nil)),
        overIPv4(
            "UET ACK with a response",
            ipv4(17, uet(type: 8, next: 4, flags: 0x30, zeros(30) + [0xC1, 9, 0, 0, 1, 0, 0, 77])),
            ("uetecnecho", "true"), ("uetretransmit", nil), ("uetopname", "RESPONSE"), ("uetreturncode", "9"),
            ("uetjobid", "77")),
        overIPv4(
            "UET NACK", ipv4(17, uet(type: 10, [1] + zeros(30))), ("uetnackcode", "1"), ("uetnackname", "TRIMMED"),
            ("uetjobid", nil)),
        overIPv4(
            "UET encrypted", ipv4(17, uet(type: 1, next: 3, zeros(60))), ("uettypename", "TSS"), ("uetpsn", nil),
            ("uetjobid", nil)),
        overIPv4("UET reserved type", ipv4(17, uet(type: 15, zeros(60))), ("stack", "eth.ip.udp"), ("uettype", nil)),
        overIPv4("RoCE ACK", acknowledgement(0x1F), ("ibbtaethtype", "ACK"), ("ibbtnakname", nil)),
        overIPv4(
            "RoCE RNR NAK", acknowledgement(0x2C), ("ibbtaethtype", "RNR_NAK"), ("ibbtnakname", "RECEIVER_NOT_READY")),
        overIPv4("RoCE NAK", acknowledgement(0x60), ("ibbtaethtype", "NAK"), ("ibbtnakname", "PSN_SEQUENCE_ERROR")),
    ]

    private static let routed = ipv6(43, segmentRouting(next: 17, left: 2, path: [1, 2, 0xE3], uetWrite()))
    private static let srv6: [KeyCase] = [
        overIPv6(
            "SRH", routed, ("srv6segments", "FC00:0:1::-FC00:0:2::-FC00:0:E3::"), ("srv6segmentcount", "3"),
            ("srv6segmentsleft", "2"),
            ("srv6nextsegment", "FC00:0:2::"), ("srv6finalsegment", "FC00:0:E3::"), ("srv6tag", "7"),
            ("uetjobid", "77"),
            ("usid:srv6finalsegment", "E3"), ("usid:srv6finalsegment:32:32", "E30000"),
            ("usid:ip6source:0", "2001-DB8"),
            ("usid:ip6source", nil), ("usid:ip6source:112", "1"), ("usid:ip6source:112:32", nil)),
        overIPv6("inner SRH", ipv6(41, routed), ("srv6tag", nil), ("srv6tag.1", "7")),
        overIPv6(
            "truncated SRH", Octets(routed.prefix(90)), ("srv6segments", nil), ("srv6finalsegment", "FC00:0:E3::")),
        overIPv6(
            "SRH at the last segment", ipv6(43, segmentRouting(next: 59, left: 0, path: [1])), ("srv6nextsegment", nil)),
        overIPv6("SRH shorter than its list", ipv6(43, [59, 2, 4, 0, 255] + zeros(19)), ("srv6segmentcount", nil)),
        overIPv6(
            "another routing header", ipv6(43, extensionHeader(next: 59, extra: 2, [])), ("srv6segmentsleft", nil)),
    ]

    private static let long = udp(1, 2, zeros(20), length: 4000)
    private static let trimming: [KeyCase] = [
        overIPv4("trimmed", ipv4(17, long), ("istrimmed", "true")),
        overIPv4(
            "trimmed UET", ipv4(17, Octets(uetWrite().prefix(24))), ("istrimmed", "true"), ("uetpsn", "9"),
            ("uetjobid", nil)),
        overIPv6("trimmed in a tunnel", ipv6(4, ipv4(17, long, totalLength: 4020)), ("istrimmed", "true")),
        overIPv4("truncated by the agent", ipv4(17, long, totalLength: 4020), ("istrimmed", "false")),
        overIPv4(
            "truncated by a mirror", ipv4(47, gre(0, 0x0800, ipv4(17, long, totalLength: 4020))), ("istrimmed", "false")
        ),
        overIPv4("first IPv4 fragment", ipv4(17, long, flagsAndOffset: 0x2000), ("istrimmed", nil)),
        overIPv6("first IPv6 fragment", ipv6(44, fragment(next: 17, offset: 0, more: true, long)), ("istrimmed", nil)),
        overIPv4("segmentation offload", ipv4(17, long, totalLength: 0), ("istrimmed", nil)),
    ]
}
