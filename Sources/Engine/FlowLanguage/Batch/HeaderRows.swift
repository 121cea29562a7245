// Which common samples of a batch have which headers.

internal import Packets

/// The rows of either the outer or the encapsulated frames.
struct HeaderRows: BitwiseCopyable {
    private(set) var all: RowSet = 0
    private var tagged: RowSet = 0, ipv6: RowSet = 0, udp: RowSet = 0

    @inline(__always)
    mutating func insert(_ row: RowSet, _ shape: FastPathShape) {
        all |= row
        tagged |= shape.isTagged ? row : 0
        ipv6 |= shape.isIPv6 ? row : 0
        udp |= shape.isUDP ? row : 0
    }

    @inline(__always)
    func rows(with presence: CommonKey.Presence) -> RowSet {
        switch presence {
        case .always: all
        case .tagged: tagged
        case .ipv4: all & ~ipv6
        case .ipv6: ipv6
        case .tcp: all & ~udp
        case .udp: udp
        case .vxlan, .geneve, .furtherLayer, .never: 0
        }
    }
}
