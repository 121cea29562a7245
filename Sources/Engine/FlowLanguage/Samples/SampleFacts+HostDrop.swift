// Recognizes the drops of a machine's own sockets and transport protocols. Linux reports them like those of forwarding,
// also on a switch, but the network has delivered these packets.

internal import SFlow

extension SampleFacts {
    /// Reasons that only the receiver or the source of a packet can have.
    private static let hostReasons: Set<UInt32> = Set(
        [
            "port_unreachable", "protocol_unreachable", "ip_noproto", "dup_frag", "skb_ucopy_fault", "socket_filter",
            "bpf_cgroup_egress", "tcp_md5notfound", "tcp_md5unexpected", "tcp_md5failure", "tcp_flags",
            "tcp_zerowindow", "tcp_old_data", "tcp_overwindow", "tcp_ofomerge", "tcp_rfc7323_paws",
            "tcp_invalid_sequence", "tcp_reset", "tcp_invalid_syn", "tcp_close", "tcp_fastopen", "tcp_old_ack",
            "tcp_too_old_ack", "tcp_ack_unsent_data", "tcp_ofo_queue_prune", "tcp_ofo_drop", "tcp_minttl",
        ].compactMap(DiscardReason.code))

    private static let linuxReason: RecordField = .at(1042, .text, limit: 16)
    private static let function: RecordField = .at(1038, .text, limit: 16)
    /// A full socket buffer has the reason code of a full queue. The kernel's own reason tells them apart. A
    /// flooded frame for another MAC address (`OTHERHOST`) has the code of a routing failure.
    private static let linuxReasonPrefixes: [[UInt8]] =
        ["SOCKET_", "PROTO_MEM", "NO_SOCKET", "OTHERHOST", "TCP_", "UDP_", "ICMP_"].map { Array($0.utf8) }
    /// Older kernels report no reason, but only the function that has freed the packet.
    private static let functionPrefixes: [[UInt8]] =
        ["tcp_", "udp_", "udpv6_", "__udp", "raw_", "rawv6_", "sk_stream_", "unix_"].map { Array($0.utf8) }
    /// These are named after a transport protocol, but encapsulate or segment packets that the machine forwards.
    private static let forwardingPrefixes: [[UInt8]] =
        ["UDP_TUNNEL", "udp_tunnel", "udp_gro_", "__udp_gso_", "tcp_gro_", "tcp_gso_"].map { Array($0.utf8) }

    /// Missing unless the sample is a drop notification.
    @inline(never)
    func readIsHostDrop(_ datagram: RawSpan, _ text: inout FixedBytes) -> Value {
        guard kind == .notification else { return .null }
        if Self.hostReasons.contains(reason) { return .boolean(true) }
        if isOfHost(Self.linuxReason, by: Self.linuxReasonPrefixes, datagram, &text) { return .boolean(true) }
        return .boolean(isOfHost(Self.function, by: Self.functionPrefixes, datagram, &text))
    }

    private func isOfHost(
        _ field: RecordField, by prefixes: [[UInt8]], _ datagram: RawSpan, _ text: inout FixedBytes
    ) -> Bool {
        let start: Int = text.count
        let value: Value = read(field, occurrence: 0, datagram, &text)
        let bytes: [UInt8] = value.kind == .text ? value.textRange.map { text[$0] } : []
        text.truncate(to: start)
        if Self.forwardingPrefixes.contains(where: { bytes.starts(with: $0) }) { return false }
        return prefixes.contains { bytes.starts(with: $0) }
    }
}
