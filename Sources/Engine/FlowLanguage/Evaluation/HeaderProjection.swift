// The bytes of a common packet's headers that a definition reads. Packets of one shape that agree in them have the same
// result.

package import Packets

package struct HeaderProjection: Sendable {
    /// By the number of the shape.
    private var bytes = [Set<Int>](repeating: [], count: 8)

    /// nil if a key has no fixed position. What the definition reads apart from headers is in `FlowInputs`.
    package init?(_ flow: CompiledFlow) {
        for op in flow.program.ops where op.code == .key {
            let key = CommonKey(op, of: flow.program)
            guard !key.needsFurtherLayer else { continue }
            for number in bytes.indices {
                let shape = FastPathShape(number: UInt8(number))
                guard let start = key.presence.offset(in: shape) else { continue }
                switch key.reading {
                case .field(_, let bit, let width):
                    bytes[number].formUnion(start + Int(bit) / 8...start + (Int(bit) + Int(width) - 1) / 8)
                // The ports may suggest a further layer that was not sampled.
                case .byShape where shape.isUDP:
                    bytes[number].formUnion(shape.transportOffset..<shape.transportOffset + 4)
                case .interpreted: return nil
                default: break
                }
            }
        }
    }

    /// From the start of the packet. The shape must have no payload layer.
    package func offsets(of shape: FastPathShape) -> Set<Int> { bytes[Int(shape.number)] }
}

extension CommonKey.Presence {
    /// Of the header from which a field is counted; nil if the shape lacks it.
    fileprivate func offset(in shape: FastPathShape) -> Int? {
        switch self {
        case .always: 0
        case .tagged: shape.isTagged ? 0 : nil
        case .ipv4, .ipv6: shape.isIPv6 == (self == .ipv6) ? shape.networkOffset : nil
        case .tcp, .udp: shape.isUDP == (self == .udp) ? shape.transportOffset : nil
        case .vxlan, .geneve, .furtherLayer, .never: nil
        }
    }
}
