/// The input or output of a sampled packet: an interface, several, none, or the device itself. Not a plain integer, because the
/// compact and the expanded form encode this in different bits, and an expanded ifIndex may use all 32.
/// Source: sFlow version 5, section 5, `interface` and `interface_expanded`, and the errata on internal interfaces.
public struct Interface: Hashable, Sendable, BitwiseCopyable {
    public enum Kind: UInt8, Sendable, BitwiseCopyable {
        /// Unknown; the value is 0, or that of an undefined format.
        case unknown
        /// One interface; the value is its ifIndex.
        case single
        /// The packet was dropped; the value is a reason code, see ``DiscardReason``. For outputs only.
        case discarded
        /// Several output interfaces; the value is their number, 0 when unknown. For outputs only.
        case multiple
        /// The device itself was the source or the destination.
        case `internal`
    }

    public let kind: Kind
    public let value: UInt32

    @inlinable
    public init(kind: Kind, value: UInt32) {
        self.kind = kind
        self.value = value
    }

    public static let unknown = Interface(kind: .unknown, value: 0)

    /// The ifIndex, if there is exactly one interface.
    public var ifIndex: UInt32? { kind == .single ? value : nil }

    /// The value of an internal interface in a compact word; several agents use it in expanded samples as well.
    @usableFromInline static let internalCompact: UInt32 = 0x3FFF_FFFF
    @usableFromInline static let internalExpanded: UInt32 = 0xFFFF_FFFF

    /// - Parameter raw: the complete word, which is kept for an undefined format.
    @inlinable
    @inline(__always)
    init(format: UInt32, value: UInt32, raw: UInt32, isExpanded: Bool) {
        switch format {
        case 0 where value == 0: self.init(kind: .unknown, value: 0)
        case 0 where value == Interface.internalCompact || isExpanded && value == Interface.internalExpanded:
            self.init(kind: .internal, value: 0)
        case 0: self.init(kind: .single, value: value)
        case 1: self.init(kind: .discarded, value: value)
        case 2: self.init(kind: .multiple, value: value)
        default: self.init(kind: .unknown, value: raw)
        }
    }

    /// Splits a compact word: the format is in the top 2 bits, the value in the low 30.
    @inlinable
    @inline(__always)
    init(compact word: UInt32) {
        self.init(format: word >> 30, value: word & 0x3FFF_FFFF, raw: word, isExpanded: false)
    }

    @inlinable
    public init(format: UInt32, expanded value: UInt32) {
        self.init(format: format, value: value, raw: value, isExpanded: true)
    }

    /// An ifIndex without format bits, as in discarded packet notifications; 0 means unknown.
    @inlinable
    @inline(__always)
    public init(plain ifIndex: UInt32) {
        self.init(kind: ifIndex == 0 ? .unknown : .single, value: ifIndex)
    }
}
