// Whether a sampled header is long enough to show whose packet it is.

extension LayerStack {
    /// Whether the sampled bytes end before the addresses of the innermost packet, as in a tunnel with 64 bytes.
    package var endsBeforeAddresses: Bool {
        guard ending == .truncated else { return false }
        return switch endKind {
        case .tcp, .udp, .udpLite, .sctp, .dccp, .icmp, .icmp6, .igmp, .ospf, .esp, .arp: false
        case .dns, .infinibandBTH, .ultraEthernet: false
        default: true
        }
    }

    /// Whether the header has an unknown protocol, or is malformed before any IP address.
    package var isUnreadable: Bool {
        count == 0 || ending == .malformed && !(0..<count).contains(where: hasAddresses)
    }
}
