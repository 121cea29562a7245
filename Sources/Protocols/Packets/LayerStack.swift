// The result of dissection: the headers of a sampled packet in order, with their offsets.
//
// It has positions only, no values: attributes are read from the packet's bytes when a flow definition needs them (the `Fields`
// files), so unused ones cost nothing. A stack's storage has a fixed size and is reused for each sample; dissection allocates
// nothing.

public import Bytes

/// One header: its kind and the position of its captured bytes.
public struct Layer: Hashable, Sendable, BitwiseCopyable {
    public let kind: LayerKind
    /// Offset from the start of the sampled bytes.
    public let offset: UInt16
    /// Number of captured bytes of this header, less than its size if the capture or an outer length field ends earlier. For
    /// ICMP and DNS the whole message, for InfiniBand the base header with its RETH or AETH.
    public let length: UInt16
}

/// The headers of one packet from the outermost to the innermost. Reused by one owner. A class, because the compiler copies a
/// structure even when it only borrows it.
public final class LayerStack {
    /// Largest number of headers stored per packet: 8 tags, 16 labels and 16 extension headers leave room for the rest.
    package static let layerCountMax = 48

    /// The reason why dissection ended.
    package enum Ending: UInt8, CaseIterable, Sendable, BitwiseCopyable {
        /// All headers that this module supports were found.
        case complete
        /// The bytes ended inside or before `endKind`.
        case truncated
        /// The last IP header belongs to a later fragment, which has no further headers.
        case fragment
        /// `endKind` would have exceeded one of `DissectionLimits`.
        case limitExceeded
        /// `endKind` has impossible values.
        case malformed
    }

    package internal(set) var ending = Ending.complete
    /// The header at which dissection ended, unless it was `complete`. It may be missing in the stack; nil when even the first
    /// header is unknown.
    package internal(set) var endKind: LayerKind?
    package internal(set) var count = 0
    /// The kinds that occur, so that one test detects an absent header.
    public internal(set) var kinds = LayerKindSet()
    /// Whether the last recorded header is truncated.
    var isLastCut = false
    /// Always has `layerCountMax` elements, of which the first `count` are valid. Not inline storage, since the compiler (Swift
    /// 6.3) copies a whole `InlineArray` to read one element: 20 ns per field.
    @usableFromInline var layers = Slab(repeating: Layer(kind: .ethernet, offset: 0, length: 0), count: LayerStack.layerCountMax)

    /// Index of the first header of each kind; arbitrary for kinds that do not occur.
    @usableFromInline var firstOfKind = Slab<UInt8>(repeating: 0, count: 64)

    package init() {}

    /// Adds a header after the others.
    @inline(__always)
    func append(_ layer: Layer) {
        if !kinds.contains(layer.kind) {
            firstOfKind[Int(layer.kind.rawValue)] = UInt8(truncatingIfNeeded: count)
            kinds.insert(LayerKindSet(layer.kind))
        }
        layers[count] = layer
        count += 1
    }

    /// The header at `index`, which must be less than `count`.
    package subscript(index: Int) -> Layer {
        precondition(index < count)
        return layers[index]
    }

    /// The header of this kind with `occurrence` others before it, counted from the outermost. Complexity: O(1) for the
    /// outermost, otherwise O(count).
    @inlinable
    @inline(__always)
    public func nth(_ kind: LayerKind, _ occurrence: Int = 0) -> Layer? {
        guard kinds.contains(kind) else { return nil }
        return occurrence == 0 ? layers[Int(firstOfKind[Int(kind.rawValue)])] : nth(LayerKindSet(kind), occurrence)
    }

    /// Layer of a family of kinds, counted from the outermost.
    public func nth(_ family: LayerKindSet, _ occurrence: Int = 0) -> Layer? {
        guard let index = index(of: family, occurrence) else { return nil }
        return layers[index]
    }

    /// The index in the stack of the `occurrence`-th header of a family.
    package func index(of family: LayerKindSet, _ occurrence: Int = 0) -> Int? {
        guard !kinds.isDisjoint(with: family) else { return nil }
        if occurrence == TunnelOccurrence.inner || occurrence == TunnelOccurrence.tunnel {
            return indices(of: occurrence).first { family.contains(layers[$0].kind) }
        }
        var left = occurrence
        for index in 0..<count where family.contains(layers[index].kind) {
            if left == 0 { return index }
            // Wrapping: a negative occurrence must not trap.
            left &-= 1
        }
        return nil
    }

    /// Number of headers of this kind.
    package func count(of kind: LayerKind) -> Int {
        guard kinds.contains(kind) else { return 0 }
        var found = 0
        for index in 0..<count where layers[index].kind == kind { found += 1 }
        return found
    }

    /// Offset of a header, for the `…_offset` keys. Unit: bytes from the start of the sampled bytes.
    package func offset(of kind: LayerKind, _ occurrence: Int = 0) -> Int? {
        nth(kind, occurrence).map { Int($0.offset) }
    }

    /// Appends the `stack` key in ASCII, such as `eth.ip.udp.vxlan.eth.ip.tcp`. A label stack has one name whatever its number
    /// of labels; each VLAN tag has its own.
    package func appendStack(to text: inout [UInt8]) {
        var previous: LayerKind?
        for index in 0..<count {
            let kind = layers[index].kind
            defer { previous = kind }
            guard let token = kind.stackToken, kind != .mpls || previous != .mpls else { continue }
            if previous != nil { text.append(UInt8(ascii: ".")) }
            text.append(contentsOf: token.utf8)
        }
    }
}
