// Single components of packed keys, for tables that store them separately. PackedKey.swift describes the format.

internal import Bytes

extension PackedKey {
    /// The length of the first component, including its tag. Invalid bytes all belong to that component.
    package static func firstComponentLength(_ packed: RawSpan) -> Int {
        guard let tag = try? packed.uint8(at: 0) else { return 0 }
        let bodyBytes =
            switch tag {
            case KeyTag.ipv4: 4
            case KeyTag.ipv4Prefix: 5
            case KeyTag.ipv6: 16
            case KeyTag.ipv6Prefix: 17
            case KeyTag.mac: 6
            case KeyTag.float: 8
            case KeyTag.number...KeyTag.number + 8: Int(tag - KeyTag.number)
            case KeyTag.isFalse, KeyTag.isFalse + 1: 0
            case KeyTag.bits + 1...KeyTag.bits + 16: 2
            case KeyTag.text: 2 + Int((try? packed.uint16(at: 1)) ?? 0)
            default: packed.byteCount
            }
        return min(1 + bodyBytes, packed.byteCount)
    }

    /// nil unless that is the length of an IP or MAC address.
    package static func addressTag(byteCount: Int) -> UInt8? {
        switch byteCount {
        case 4: KeyTag.ipv4
        case 6: KeyTag.mac
        case 16: KeyTag.ipv6
        default: nil
        }
    }

    /// - Parameter byteCount: of the number without leading zeros, at most 8.
    package static func numberTag(byteCount: Int) -> UInt8 { KeyTag.number + UInt8(byteCount) }

    package static func isAddress(_ component: RawSpan) -> Bool {
        guard let tag = addressTag(byteCount: component.byteCount - 1) else { return false }
        return (try? component.uint8(at: 0)) == tag
    }

    /// nil if the component is no integer.
    package static func number(_ component: RawSpan) -> UInt64? {
        let byteCount = component.byteCount - 1
        guard (0...8).contains(byteCount), (try? component.uint8(at: 0)) == numberTag(byteCount: byteCount) else {
            return nil
        }
        return component.bigEndianWord(at: 1) >> (64 - 8 * byteCount)
    }
}
