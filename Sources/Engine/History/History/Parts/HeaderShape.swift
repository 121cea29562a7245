// Where a stable header has the fields that parts store in columns: in its first two Ethernet, VLAN, IP, and TCP or UDP
// headers. The second ones are usually those inside a tunnel.

internal import Bytes
internal import FlowLanguage
internal import Packets
internal import Vectors

struct FieldColumn: Hashable {
    let attribute: PacketField.Attribute
    /// 0 for the outer header, 1 for the inner one.
    let depth: Int

    static let all = HeaderShape.depths.flatMap { depth in
        PacketField.Attribute.allCases.map { FieldColumn(attribute: $0, depth: depth) }
    }

    var index: Int { depth * PacketField.Attribute.allCases.count + attribute.rawValue }
}

/// Some bits of a big-endian word in a stable header.
struct HeaderBits: BitwiseCopyable {
    var offset = 0
    /// 0 if the header lacks them.
    var mask: UInt32 = 0
    /// The position of the value's lowest bit.
    var shift: UInt32 = 0
}

struct HeaderShape: Hashable, NumberingKey, BitwiseCopyable {
    /// Headers that share their columns.
    private enum Family: Int {
        case ethernet, vlan, ip, transport

        init?(_ kind: LayerKind) {
            switch kind {
            case .ethernet: self = .ethernet
            case .vlan: self = .vlan
            case .ipv4, .ipv6: self = .ip
            case .tcp, .udp: self = .transport
            default: return nil
            }
        }

        init(_ attribute: PacketField.Attribute) {
            switch attribute {
            case .sourceMAC, .destinationMAC: self = .ethernet
            case .vlan: self = .vlan
            case .source, .destination, .ttl, .flowLabel: self = .ip
            case .sourcePort, .destinationPort: self = .transport
            }
        }

        func kind(isAlternate: Bool) -> LayerKind {
            switch self {
            case .ethernet: .ethernet
            case .vlan: .vlan
            case .ip: isAlternate ? .ipv6 : .ipv4
            case .transport: isAlternate ? .udp : .tcp
            }
        }
    }

    /// 16 bits for each family: the offset in the stable header, or 0, above a bit for IPv6 or UDP.
    private var outer: UInt64 = 0, inner: UInt64 = 0
    /// A `LayerKindSet`. Ports can decide which layers follow, so equal templates may differ in it.
    private var layerKinds: UInt64 = 0

    static let depths = 0..<2
    static let wordCount = 6
    private static let ethernetBytes = 14, tagBytes = 4
    private static let commonLayers: Set<LayerKind> = [
        .ethernet, .vlan, .ipv4, .ipv6, .tcp, .udp, .vxlan, .geneve, .dns, .infinibandBTH, .ultraEthernet,
    ]

    /// Creates a shape without any field.
    init() {}

    @inline(__always)
    init(_ shape: FastPathShape) {
        outer = Self.slot(.ethernet, .ethernet, at: 0)
        if shape.isTagged { outer |= Self.slot(.vlan, .vlan, at: Self.ethernetBytes) }
        outer |= Self.slot(.ip, shape.isIPv6 ? .ipv6 : .ipv4, at: shape.networkOffset)
        outer |= Self.slot(.transport, shape.isUDP ? .udp : .tcp, at: shape.transportOffset)
        layerKinds = shape.kinds.rawValue
    }

    /// nil if a header ends within its fields, or there are too many of one family.
    init?(_ stack: LayerStack) {
        layerKinds = stack.kinds.rawValue
        for index in 0..<stack.count {
            let layer = stack[index]
            guard let family = Family(layer.kind) else { continue }
            guard layer.length >= Self.endOfFields(in: layer.kind), header(family, depth: 1) == nil else { return nil }
            let slot = Self.slot(family, layer.kind, at: Int(layer.offset))
            if header(family, depth: 0) == nil { outer |= slot } else { inner |= slot }
        }
    }

    init(words: Vector) {
        outer = UInt64(high: words[0], low: words[1])
        inner = UInt64(high: words[2], low: words[3])
        layerKinds = UInt64(high: words[4], low: words[5])
    }

    var words: Vector { outer.halves + inner.halves + layerKinds.halves }
    @inline(always)
    func addWords(to hasher: inout KeyedHasher) {
        hasher.combine(outer)
        hasher.combine(inner)
        hasher.combine(layerKinds)
    }

    func has(_ layer: LayerKind) -> Bool { LayerKindSet(rawValue: layerKinds).contains(layer) }

    /// Whether the outer frame has a VLAN tag.
    var isTagged: Bool { header(.vlan, depth: 0)?.offset == StableHeader.prefixBytes + Self.ethernetBytes }

    /// Whether it is an Ethernet frame with at most one tag and TCP or UDP, which may have the same in a tunnel.
    var isCommon: Bool {
        guard let frame = header(.ethernet, depth: 0)?.offset, frame == StableHeader.prefixBytes else { return false }
        guard header(.ip, depth: 0)?.offset == frame + Self.ethernetBytes + (isTagged ? Self.tagBytes : 0) else {
            return false
        }
        let hasPorts = Self.depths.allSatisfy {
            (header(.ip, depth: $0) == nil) == (header(.transport, depth: $0) == nil)
        }
        return hasPorts && LayerKind.allCases.allSatisfy { !has($0) || Self.commonLayers.contains($0) }
    }

    /// The IP and transport headers, the outermost first, with their offsets in the stable header.
    var ipAndTransportHeaders: [(kind: LayerKind, offset: Int)] {
        Self.depths.flatMap { [header(.ip, depth: $0), header(.transport, depth: $0)] }.compactMap { $0 }
    }

    /// The depth of the innermost IP header; nil if there is none, or if MPLS labels have a TTL too.
    var innermostIPDepth: Int? {
        guard !has(.mpls) else { return nil }
        return Self.depths.last { header(.ip, depth: $0) != nil }
    }

    /// nil if the packet lacks the field.
    func column(of field: PacketField) -> FieldColumn? {
        let offsets = offsets(of: field.occurrence)
        let depths = Self.depths.filter { depth in
            guard let (kind, offset) = header(Family(field.attribute), depth: depth) else { return false }
            return kind == field.layer && offsets?.contains(offset) ?? true
        }
        let skipped = offsets == nil ? field.occurrence : 0
        return depths.dropFirst(skipped).first.map { FieldColumn(attribute: field.attribute, depth: $0) }
    }

    /// The byte offsets of the headers that a `TunnelOccurrence` or an `IPHeader` selects; nil for a number.
    private func offsets(of occurrence: Int) -> Range<Int>? {
        let inner = header(.ip, depth: 1)?.offset ?? 0
        switch occurrence {
        case TunnelOccurrence.inner: return inner..<Int.max
        case TunnelOccurrence.tunnel: return 0..<inner
        case IPHeader.encapsulating.rawValue:
            return inner == 0 && IPHeader.tunnelLayers.contains(where: has) ? 0..<Int.max : 0..<inner
        case IPHeader.second.rawValue: return inner == 0 ? 0..<0 : inner..<Int.max
        // Packets with three IP headers have no shape.
        case IPHeader.third.rawValue: return 0..<0
        default: return nil
        }
    }

    /// The location of a number, or of the last 16 bits of an address. RFC 791 section 3.1, RFC 8200 section 3.
    func bits(of column: FieldColumn) -> HeaderBits {
        if let address = address(column) { return HeaderBits(offset: address.upperBound - 4, mask: 0xFFFF) }
        guard let (kind, start) = header(Family(column.attribute), depth: column.depth) else { return HeaderBits() }
        switch (column.attribute, kind) {
        case (.sourcePort, _): return HeaderBits(offset: start, mask: 0xFFFF_0000, shift: 16)
        case (.destinationPort, _): return HeaderBits(offset: start, mask: 0xFFFF)
        case (.ttl, .ipv4): return HeaderBits(offset: start + 8, mask: 0xFF00_0000, shift: 24)
        case (.ttl, .ipv6): return HeaderBits(offset: start + 4, mask: 0xFF)
        case (.flowLabel, .ipv6): return HeaderBits(offset: start, mask: 0xF_FFFF)
        case (.vlan, _): return HeaderBits(offset: start, mask: 0x0FFF_0000, shift: 16)
        default: return HeaderBits()
        }
    }

    /// The location of one word of an address's prefix.
    func prefixBits(of column: FieldColumn, word: Int) -> HeaderBits {
        guard let bytes = address(column)?.dropLast(2).dropFirst(4 * word), !bytes.isEmpty else { return HeaderBits() }
        return HeaderBits(offset: bytes.lowerBound, mask: bytes.count < 4 ? 0xFFFF_0000 : .max)
    }

    /// The position of an address; nil for other fields, and if the packet lacks it.
    func address(_ column: FieldColumn) -> Range<Int>? {
        guard let (kind, start) = header(Family(column.attribute), depth: column.depth) else { return nil }
        switch (column.attribute, kind) {
        case (.destinationMAC, _): return start..<start + 6
        case (.sourceMAC, _): return start + 6..<start + 12
        case (.source, .ipv4): return start + 12..<start + 16
        case (.destination, .ipv4): return start + 16..<start + 20
        case (.source, _): return start + 8..<start + 24
        case (.destination, _): return start + 24..<start + 40
        default: return nil
        }
    }

    private func header(_ family: Family, depth: Int) -> (kind: LayerKind, offset: Int)? {
        let slot = (depth == 0 ? outer : inner) >> (16 * family.rawValue) & 0xFFFF
        return slot == 0 ? nil : (family.kind(isAlternate: slot & 1 == 1), Int(slot >> 1))
    }

    @inline(__always)
    private static func slot(_ family: Family, _ kind: LayerKind, at offset: Int) -> UInt64 {
        let isAlternate = kind == .ipv6 || kind == .udp
        return UInt64((StableHeader.prefixBytes + offset) << 1 | (isAlternate ? 1 : 0)) << (16 * family.rawValue)
    }

    private static func endOfFields(in kind: LayerKind) -> UInt16 {
        switch kind {
        case .ethernet: 12
        case .ipv4: 20
        case .ipv6: 40
        default: 4
        }
    }
}
