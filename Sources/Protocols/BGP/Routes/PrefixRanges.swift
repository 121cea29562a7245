// Finds the longest prefix that contains an address, among a million of them, for samples.
//
// Prefixes lie inside each other. Here they lie flat: the addresses are cut wherever another prefix becomes the longest
// one, and an address belongs to the last cut before it. The first bits of an address say between which few cuts to
// search (as in DXR: Zec, Rizzo, Mikuc, "DXR: towards a billion routing lookups per second in software", CCR 2012), so
// a lookup waits for two cache lines.

internal import Bytes

/// Never changes, so that all threads can use it.
final class PrefixRanges<Bits: FixedWidthInteger & UnsignedInteger & BitwiseCopyable & Sendable>: Sendable {
    fileprivate struct Cut: BitwiseCopyable {
        let start: Bits
        var match: PrefixMatch
    }

    /// In the order of their addresses; the first one is at 0.
    private let cuts: Slab<Cut>
    /// For each value of the first bits the last cut that is not behind the first address with them; one more for the
    /// end.
    private let places: Slab<UInt32>
    /// How many first bits that are. More of them save no time: the index has to stay in the processor's cache.
    private let indexBits: Int

    private static var indexBitsMax: Int { 18 }
    private static var skippedBits: Int { PrefixTable<Bits>.skippedBits }

    /// - Parameter isBetter: compares the values of two entries for the same prefix.
    init(_ table: PrefixTable<Bits>, isBetter: (UInt32, UInt32) -> Bool) {
        cuts = PrefixRanges.cuts(table, isBetter)
        indexBits = min(PrefixRanges.indexBitsMax, Int.bitWidth - cuts.count.leadingZeroBitCount)
        places = PrefixRanges.places(cuts, indexBits: indexBits)
    }

    private static func cuts(_ table: PrefixTable<Bits>, _ isBetter: (UInt32, UInt32) -> Bool) -> Slab<Cut> {
        var cuts = Slab<Cut>()
        cuts.reserve(2 * table.count + 1, inLargePages: true)
        cuts.append(Cut(start: 0, match: .none))
        // Prefixes that contain the current address, the shortest first, and their last addresses.
        var open: [(last: Bits, match: PrefixMatch)] = []
        table.forEachInOrder { entry in
            cuts.close(&open, before: entry.bits)
            let match = PrefixMatch(length: entry.length, value: entry.value)
            if let same = open.last, same.last == entry.last, same.match.length == entry.length {
                guard isBetter(entry.value, same.match.value) else { return }
                open.removeLast()
            }
            open.append((entry.last, match))
            cuts.cut(entry.bits, match)
        }
        cuts.close(&open, before: .max)
        return cuts
    }

    private static func places(_ cuts: borrowing Slab<Cut>, indexBits: Int) -> Slab<UInt32> {
        let count = 1 << indexBits
        let rest = Bits(Bits.bitWidth - indexBits - skippedBits)
        var places = Slab<UInt32>(repeating: 0, count: count + 1)
        var place = 0
        for index in 0..<count {
            let address = (Bits(skippedBits == 0 ? 0 : count) | Bits(index)) << rest
            while place + 1 < cuts.count, cuts[place + 1].start <= address { place += 1 }
            places[index] = UInt32(truncatingIfNeeded: place)
        }
        places[count] = UInt32(truncatingIfNeeded: cuts.count - 1)
        return places
    }

    func match(_ address: Bits) -> PrefixMatch? {
        var place = 0
        var count = cuts.count
        // Elsewhere there is next to nothing.
        if PrefixTable<Bits>.isUsual(address) {
            let index = Int(
                truncatingIfNeeded: (address << Bits(PrefixRanges.skippedBits)) >> Bits(Bits.bitWidth - indexBits))
            place = Int(places[index])
            count = Int(places[index + 1]) - place + 1
        }
        while count > 1 {
            let half = count &>> 1
            place = cuts[place &+ half].start <= address ? place &+ half : place
            count &-= half
        }
        let match = cuts[place].match
        return match == .none ? nil : match
    }
}

/// A prefix that contains an address, in one word: its length in the upper eight bits, its value in the others.
struct PrefixMatch: BitwiseCopyable, Equatable {
    private let bits: UInt32

    init(length: UInt8, value: UInt32) { bits = UInt32(length) << 24 | value }
    private init(bits: UInt32) { self.bits = bits }

    static let none = PrefixMatch(bits: .max)
    static let valueMax: UInt32 = 0xFF_FFFF

    var length: UInt8 { UInt8(bits >> 24) }
    var value: UInt32 { bits & PrefixMatch.valueMax }
}

extension Slab {
    fileprivate mutating func cut<Bits>(_ address: Bits, _ match: PrefixMatch) where Element == PrefixRanges<Bits>.Cut {
        let last = count - 1
        if self[last].start == address {
            self[last].match = match
        } else if self[last].match != match {
            append(Element(start: address, match: match))
        }
    }

    /// Prefixes that end before an address leave the next ones around them.
    fileprivate mutating func close<Bits>(_ open: inout [(last: Bits, match: PrefixMatch)], before address: Bits)
    where Element == PrefixRanges<Bits>.Cut {
        while let inner = open.last, inner.last < address {
            open.removeLast()
            cut(inner.last + 1, open.last?.match ?? .none)
        }
    }
}
