// Selects headers by their role in a tunnel, whatever the IP versions inside and outside.

/// Occurrences that are no numbers.
package enum TunnelOccurrence {
    /// From the innermost IP header on. Without a tunnel, that is the only one.
    package static let inner = 255
    /// From the outermost IP header up to the next one. Absent without a tunnel.
    package static let tunnel = 254
}

extension LayerStack {
    /// Whether an Ethernet frame has an IP packet inside another.
    package static func isTunneled(_ frame: RawSpan) -> Bool {
        guard FastPathPacket(frame) == nil else { return false }
        let stack = LayerStack()
        stack.dissect(frame, headerProtocol: 1, frameLength: 0)
        return !stack.indices(of: TunnelOccurrence.tunnel).isEmpty
    }

    /// Whether the layer is an IP header that was sampled up to its destination address.
    package func hasAddresses(at index: Int) -> Bool {
        let layer = self[index]
        return layer.kind == .ipv4 && layer.length >= 20 || layer.kind == .ipv6 && layer.length >= 40
    }

    /// The layers that a ``TunnelOccurrence`` selects.
    func indices(of occurrence: Int) -> Range<Int> {
        let all = 0..<count
        if occurrence == TunnelOccurrence.inner { return (all.last(where: hasAddresses) ?? 0)..<count }
        guard let outer = all.first(where: hasAddresses) else { return 0..<0 }
        return outer..<((outer + 1..<count).first(where: hasAddresses) ?? outer)
    }
}
