// Gives each component of a flow key a 32-bit code that is valid across the parts of one scan. The code of an address
// or a small number is that of its prefix plus its last 16 bits, so a column is translated without a hash table.

internal import Bytes
internal import FlowLanguage
internal import Vectors

final class ValueCodes {
    private var prefixes = CellIndex(), others = CellIndex()
    private var scratch = Buffer()
    private let bytesMax: Int
    /// Changes whenever the codes become invalid.
    private(set) var generation = 0

    /// The code of an absent value.
    static var absent: UInt32 { 0 }
    /// The code of the number 0. The numbers below 65,536 follow.
    static var firstNumber: UInt32 { 1 << 16 }
    private static var firstAddress: UInt32 { 2 << 16 }
    /// The code of the first value that has no prefix, such as a text.
    static var firstOther: UInt32 { 1 << 31 }
    /// Texts are small up to one part in so many of the limit.
    private static var smallShare: Int { 16 }
    /// Further addresses are stored like texts.
    static let prefixCountMax = Int(firstOther - firstAddress) >> 16

    /// Includes the room that texts need to grow: a full array is copied to one of twice its size.
    var byteCount: Int { prefixes.byteCount + 2 * others.byteCount }

    /// - Parameter bytesMax: the size that the dictionary may reach.
    init(bytesMax: Int = 0) { self.bytesMax = bytesMax }

    /// Removes all values but those of some columns, in place: a copy would double the memory of a full table.
    /// - Returns: the columns with their new codes.
    func retain(_ columns: [Vector]) -> [Vector] {
        generation += 1
        let formerPrefixes = exchange(&prefixes, with: CellIndex())
        // An address that was stored like a text may now get a prefix.
        let recoded: [Vector] = columns.map { column in
            column.map { former in
                guard isAddress(former) else { return former }
                scratch.removeAll()
                append(former, prefixes: formerPrefixes, to: &scratch)
                return scratch.withBytes(code)
            }
        }
        var isUsed = [Bool](repeating: false, count: others.count)
        for column in recoded {
            for code in column where code >= Self.firstOther { isUsed[Int(code - Self.firstOther)] = true }
        }
        let numbers = others.retain(isUsed)
        func renumber(_ code: UInt32) -> UInt32 {
            code < Self.firstOther ? code : Self.firstOther | numbers[Int(code - Self.firstOther)]
        }
        return recoded.map { $0.map(renumber) }
    }

    private func isAddress(_ code: UInt32) -> Bool {
        guard code >= Self.firstOther else { return code >= Self.firstAddress }
        return others.withBytes(Int(code - Self.firstOther)) { PackedKey.isAddress($0) }
    }

    /// - Parameter component: packed; empty if it is absent.
    func code(of component: RawSpan) -> UInt32 {
        guard !component.isEmpty else { return Self.absent }
        if PackedKey.isAddress(component), let first = firstCode(ofPrefix: component.extracting(droppingLast: 2)) {
            return first | UInt32(component.bigEndianWord(at: component.byteCount - 2) >> 48)
        }
        if let number = PackedKey.number(component), number <= UInt16.max { return Self.firstNumber | UInt32(number) }
        // Large texts get all of their memory at once, because growing copies them.
        if others.keyBytes > bytesMax / Self.smallShare { others.reserve(keyBytes: bytesMax / 2) }
        return Self.firstOther | UInt32(others.insert(component, CellOrigin()))
    }

    func codes(ofNumbers numbers: Vector) -> Vector {
        if numbers.allAre(below: 1 << 16) { return Vector(count: numbers.count) { Self.firstNumber | numbers[$0] } }
        return numbers.map { number in
            scratch.removeAll()
            Self.append(number: number, to: &scratch)
            return scratch.withBytes(code)
        }
    }

    /// - Parameter numbers: of each row's prefix.
    func codes(ofAddresses dictionary: AddressPrefixes, numbers: Vector, suffixes: Vector) -> Vector {
        func code(_ number: UInt32, suffix: UInt32) -> UInt32 {
            dictionary.pack(number, suffix: suffix, into: &scratch)
            return scratch.withBytes(self.code)
        }
        guard dictionary.count < numbers.count else { return zip(numbers, suffixes).map(code) }
        let hasRoom = prefixes.count + dictionary.count <= Self.prefixCountMax
        let firsts = Vector(count: dictionary.count) { number in
            hasRoom ? code(UInt32(number), suffix: 0) : knownFirstCode(UInt32(number), of: dictionary)
        }
        var found = firsts.clampedLookUp(numbers).combined(with: suffixes) { $0 == Self.absent ? $0 : $0 | $1 & 0xFFFF }
        guard !hasRoom else { return found }
        // The remaining room is for the prefixes that these rows have.
        for row in found.indices(in: Self.firstOther...UInt32.max) {
            found[Int(row)] = code(numbers[code: row], suffix: suffixes[code: row])
        }
        return found
    }

    /// `firstOther` if the prefix has no code yet.
    private func knownFirstCode(_ number: UInt32, of dictionary: AddressPrefixes) -> UInt32 {
        dictionary.pack(number, suffix: 0, into: &scratch)
        guard scratch.count > 0 else { return Self.absent }
        let known: Int? = scratch.withBytes { prefixes.number(of: $0.extracting(droppingLast: 2), CellOrigin()) }
        return known.map { Self.firstAddress + UInt32($0) << 16 } ?? Self.firstOther
    }

    /// - Parameter isWanted: for each 16-bit suffix of an address.
    static func positions(in codes: Vector, thatMayEndWith isWanted: [Bool]) -> Vector {
        Vector(indicesBelow: codes.count) { codes[$0] >= firstOther || isWanted[code: codes[$0] & 0xFFFF] }
    }

    /// The codes that the values of another dictionary have in this one.
    func translate(_ foreign: Vector, of other: ValueCodes) -> Vector {
        // While there is room for all prefixes, addresses and numbers retain their last 16 bits.
        let hasRoom = prefixes.count + other.prefixes.count < Self.prefixCountMax
        let suffixes = foreign.map { hasRoom && $0 < Self.firstOther ? $0 & 0xFFFF : 0 }
        let firsts = foreign.combined(with: suffixes) { $0 ^ $1 }.mapDistinct { first in
            scratch.removeAll()
            other.append(first, to: &scratch)
            return scratch.withBytes(code)
        }
        return firsts.combined(with: suffixes) { $0 | $1 }
    }

    /// Appends the packed component.
    func append(_ code: UInt32, to key: inout Buffer) { append(code, prefixes: prefixes, to: &key) }

    private func append(_ code: UInt32, prefixes: CellIndex, to key: inout Buffer) {
        if code >= Self.firstOther {
            others.withBytes(Int(code - Self.firstOther)) { key.append(bytes: $0) }
        } else if code >= Self.firstAddress {
            prefixes.withBytes(Int(code - Self.firstAddress) >> 16) { key.append(bytes: $0) }
            key.append(UInt16(truncatingIfNeeded: code).bigEndian)
        } else if code >= Self.firstNumber {
            Self.append(number: code - Self.firstNumber, to: &key)
        }
    }

    /// Appends the code of each of a key's components to its column.
    func split(_ key: RawSpan, into columns: inout [Vector]) {
        var start = 0
        for index in columns.indices {
            let rest = key.extracting(droppingFirst: start)
            let length = index == columns.count - 1 ? rest.byteCount : PackedKey.firstComponentLength(rest)
            columns[index].append(code(of: rest.extracting(first: length)))
            start += length
        }
    }

    private func firstCode(ofPrefix prefix: RawSpan) -> UInt32? {
        let isFull = prefixes.count == Self.prefixCountMax
        let number = isFull ? prefixes.number(of: prefix, CellOrigin()) : prefixes.insert(prefix, CellOrigin())
        return number.map { Self.firstAddress + UInt32($0) << 16 }
    }

    private static func append(number: UInt32, to key: inout Buffer) {
        let zeroBytes = number.leadingZeroBitCount / 8
        key.append(PackedKey.numberTag(byteCount: 4 - zeroBytes))
        key.append(word: number << (8 * zeroBytes))
        key.removeAll(from: key.count - zeroBytes)
    }
}
