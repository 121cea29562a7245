// Selects an IP header of either version, with the transport header that follows it.

package import Packets

/// The raw values are occurrences, like those of `TunnelOccurrence`.
package enum IPHeader: Int, Sendable {
    /// The first one, if it carries a tunnel. The sample may end before the encapsulated packet.
    case encapsulating = 251
    case second, third

    /// Layers that show a tunnel without the IP header in it.
    package static let tunnelLayers: [LayerKind] = [.vxlan, .vxlanGPE, .geneve, .gre, .nvgre]

    @inline(__always)
    static func isOccurrence(_ occurrence: Int) -> Bool { occurrence >= 251 && occurrence <= 253 }

    /// The number of layers of a kind that precede the one in this header; nil if the header has none.
    func occurrence(of kind: LayerKind, in stack: LayerStack) -> Int? {
        let wanted = self == .encapsulating ? 1 : self == .second ? 2 : 3
        var headerCount = 0
        var preceding = 0
        var found: Int?
        for index in 0..<stack.count {
            if stack.hasAddresses(at: index) { headerCount += 1 }
            guard stack[index].kind == kind else { continue }
            let isTruncatedHeader = (kind == .ipv4 || kind == .ipv6) && !stack.hasAddresses(at: index)
            if headerCount == wanted, found == nil, !isTruncatedHeader { found = preceding }
            preceding += 1
        }
        guard self == .encapsulating, headerCount < 2 else { return found }
        return Self.tunnelLayers.contains { stack.kinds.contains($0) } ? found : nil
    }
}

extension KeyOrigin {
    /// The layer of the attributes that can be read in an ``IPHeader``.
    var layerInIPHeader: LayerKind? {
        switch self {
        case .ipv4: .ipv4
        case .ipv6: .ipv6
        case .transport(.tcpSourcePort), .transport(.tcpDestinationPort): .tcp
        case .transport(.udpSourcePort), .transport(.udpDestinationPort): .udp
        default: nil
        }
    }
}
