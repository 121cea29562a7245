// Replaces each address in a column by a representative: one address of its range, which has the same result.
//
// The table is filled on demand, so it has only the ranges that the scan meets. It is a multibit trie over
// `ValueCodes`: the code of the prefix selects the first slot, and each four bits of the suffix select one in a node.

internal import Bytes
internal import FlowLanguage
internal import Vectors

final class RangeTable {
    private enum RangeIdentity: Hashable {
        case record(Int)
        case prefix(AddressPrefix?)
    }

    private let finder: RangeFinder
    private let codes: ValueCodes
    /// The roots, followed by the nodes. An entry is one of these, in ascending order: the bits to clear in the code,
    /// the code of the representative, `unknown`, or `firstNode` plus the offset of a node.
    private var slots = Vector()
    /// The entries of values that are stored like texts, in the order of their codes.
    private var others = Vector()
    private var firstCodes: [RangeIdentity: UInt32] = [:]
    private var packed = Buffer()

    /// The entry of values that represent themselves. It is correct for any slot.
    private static var itself: UInt32 { 0 }
    /// No dictionary has room for so many values.
    private static var firstNode: UInt32 { 0xC000_0000 }
    private static var unknown: UInt32 { firstNode - 1 }
    private static var suffixBits: Int { 16 }
    /// A node is one cache line.
    private static var nodeBits: Int { 4 }
    private static var nodeSlots: Int { 1 << nodeBits }
    /// The root that all of `others` share. It remains unknown.
    private static var lastRoot: UInt32 { ValueCodes.firstOther >> suffixBits }
    /// The neighbors of a host in a table are mostly in it too, so so many bits around it are not searched.
    private static var subnetBits: Int { 8 }
    /// 16 MB. Further addresses represent themselves.
    private static var slotCountMax: Int { 1 << 22 }
    private static var bytesPerRange: Int { 80 }

    init(_ finder: RangeFinder, codes: ValueCodes) {
        self.finder = finder
        self.codes = codes
    }

    var byteCount: Int {
        (slots.count + others.count) * MemoryLayout<UInt32>.size + firstCodes.count * Self.bytesPerRange
    }

    /// Must be called when the generation of the codes changes.
    func removeAll() {
        slots = []
        others = []
        firstCodes = [:]
    }

    /// Values other than IP addresses are unchanged.
    func representatives(of column: Vector) -> Vector {
        if slots.isEmpty { slots = Vector(repeating: Self.unknown, count: Int(Self.lastRoot) + Self.nodeSlots) }
        var entries: Vector = slots.clampedLookUp(
            Vector(count: column.count) { min(column[$0] >> Self.suffixBits, Self.lastRoot) })
        var hostBits: Int = Self.suffixBits
        while entries.largest >= Self.firstNode {
            hostBits -= Self.nodeBits
            let shift = UInt32(hostBits)
            let children: Vector = entries.combined(with: column) { entry, code in
                entry >= Self.firstNode ? Self.child(of: entry, for: code, shift: shift) : 0
            }
            entries = entries.combined(with: slots.clampedLookUp(children)) { $0 >= Self.firstNode ? $1 : $0 }
        }
        for row in entries.indices(equalTo: Self.unknown) { entries[Int(row)] = entry(for: column[code: row]) }
        return entries.combined(with: column) { entry, code in entry < ValueCodes.firstNumber ? code & ~entry : entry }
    }

    @inline(__always)
    private static func child(of node: UInt32, for code: UInt32, shift: UInt32) -> UInt32 {
        (node &- firstNode) | ((code &>> shift) & UInt32(nodeSlots - 1))
    }

    // MARK: New ranges

    /// An earlier row of the same column may have added the range.
    private func entry(for code: UInt32) -> UInt32 {
        guard code < ValueCodes.firstOther else { return entry(forOther: code) }
        var slot = Int(code >> Self.suffixBits)
        var slotBits: Int = Self.suffixBits
        func descend(into node: UInt32) {
            slotBits -= Self.nodeBits
            slot = Int(Self.child(of: node, for: code, shift: UInt32(slotBits)))
        }
        while slots[slot] >= Self.firstNode { descend(into: slots[slot]) }
        guard slots[slot] == Self.unknown else { return slots[slot] }

        let (entry, hostBits) = search(code)
        while slotBits > hostBits {
            guard slots.count < Self.slotCountMax else {
                slots[slot] = Self.itself
                return Self.itself
            }
            let node: UInt32 = Self.firstNode + UInt32(slots.count)
            slots[slot] = node
            slots += repeatElement(Self.unknown, count: Self.nodeSlots)
            descend(into: node)
        }
        // Adjacent roots are not adjacent prefixes.
        let count: Int = slotBits == Self.suffixBits ? 1 : 1 << min(hostBits - slotBits, Self.nodeBits)
        let first: Int = slot & ~(count - 1)
        for covered in first..<first + count where slots[covered] == Self.unknown { slots[covered] = entry }
        return entry
    }

    private func entry(forOther code: UInt32) -> UInt32 {
        let index = Int(code - ValueCodes.firstOther)
        if index >= others.count { others += repeatElement(Self.unknown, count: index + 1 - others.count) }
        if others[index] == Self.unknown { others[index] = search(code).entry }
        return others[index]
    }

    /// - Returns: an entry for all values that differ from this one only in their last `hostBits`.
    private func search(_ code: UInt32) -> (entry: UInt32, hostBits: Int) {
        packed.removeAll()
        codes.append(code, to: &packed)
        guard let address = packed.withBytes(PackedKey.ipAddress) else { return (Self.itself, Self.suffixBits) }
        let range: UniformRange = finder.range(around: address)
        let hostBits: Int = (address.isIPv6 ? 128 : 32) - range.length
        let isSuffixMask: Bool = finder.hasEqualLengths && hostBits <= Self.suffixBits && code < ValueCodes.firstOther
        if isSuffixMask { return ((1 << UInt32(hostBits)) - 1, Self.suffixBits) }
        guard hostBits > 0 else { return (Self.itself, Self.subnetBits) }

        let identity: RangeIdentity =
            range.record.map { .record($0) } ?? .prefix(AddressPrefix(address, length: range.length))
        if let first = firstCodes[identity] { return (first, hostBits) }
        firstCodes[identity] = code
        return (code, hostBits)
    }
}
