// The segment routing header of SRv6. RFC 8754 section 2.
package import Bytes

package struct SegmentRoutingHeader {
    package let segmentsLeft: UInt8, segmentCount: UInt8
    package let tag: UInt16
    private let layer: Layer

    /// nil for another type of routing header, and for a segment list that exceeds the header's length.
    fileprivate init?(_ layer: Layer, in header: RawSpan) {
        guard layer.uint8(at: 2, in: header) == 4, let length = layer.uint8(at: 1, in: header),
            let left = layer.uint8(at: 3, in: header),
            let lastEntry = layer.uint8(at: 4, in: header), let tag = layer.uint16(at: 6, in: header),
            lastEntry < length / 2
        else { return nil }
        (segmentsLeft, segmentCount, self.tag, self.layer) = (left, lastEntry + 1, tag, layer)
    }

    /// Index 0 is the end of the path. nil outside the list or the captured bytes.
    package func segment(_ index: Int, in header: RawSpan) -> IPAddress? {
        (0..<Int(segmentCount)).contains(index) ? layer.ipv6(at: 8 + 16 * index, in: header) : nil
    }
}

extension LayerStack {
    /// - Parameter occurrence: counts IPv6 headers.
    package func segmentRoutingHeader(in header: RawSpan, occurrence: Int = 0) -> SegmentRoutingHeader? {
        for index in ipv6Extensions(occurrence: occurrence) ?? 0..<0 where layers[index].kind == .ipv6Routing {
            return SegmentRoutingHeader(layers[index], in: header)
        }
        return nil
    }
}
