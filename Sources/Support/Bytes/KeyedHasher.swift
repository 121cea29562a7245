// A keyed hash that takes one multiplication per word, where `Hasher` takes three calls and several rounds of SipHash.
// It is the folded multiplication of wyhash and foldhash. Its keys are random in each process, so the sources of
// datagrams cannot choose values that collide. It is not cryptographic: never store or send its results.

public struct KeyedHasher: Sendable {
    @usableFromInline static let keys = (
        start: UInt64(UInt(bitPattern: 0.hashValue)), multiplier: UInt64(UInt(bitPattern: 1.hashValue)) | 1 << 63 | 1
    )

    @usableFromInline var state: UInt64
    @usableFromInline let multiplier: UInt64

    @inlinable public init(seed: Int = 0) {
        let keys = Self.keys
        multiplier = keys.multiplier
        state = Self.fold(keys.start ^ UInt64(truncatingIfNeeded: seed), keys.multiplier)
    }

    @inlinable public mutating func combine(_ word: UInt64) { state = Self.fold(state ^ word, multiplier) }

    @inlinable public mutating func combine(hash: Int) { combine(UInt64(truncatingIfNeeded: hash)) }

    /// Adds the bytes of a text. Unlike `==`, it distinguishes the normalization forms of Unicode.
    public mutating func combine(text: String?) {
        guard var text else { return combine(.max) }
        text.withUTF8 { bytes in
            combine(UInt64(bytes.count))
            for start in stride(from: 0, to: bytes.count, by: 8) {
                var word: UInt64 = 0
                for index in start..<min(start + 8, bytes.count) { word = word << 8 | UInt64(unsafe bytes[index]) }
                combine(word)
            }
        }
    }

    /// The fixed multiplier spreads consecutive words even if the random one happens to be poor.
    @inlinable public func finalize() -> Int { Int(truncatingIfNeeded: Self.fold(state, 0x9E37_79B9_7F4A_7C15)) }

    @inlinable public static func hash(_ word: UInt64, seed: Int) -> Int {
        var hasher = KeyedHasher(seed: seed)
        hasher.combine(word)
        return hasher.finalize()
    }

    @inlinable static func fold(_ a: UInt64, _ b: UInt64) -> UInt64 {
        let product = a.multipliedFullWidth(by: b)
        return product.high ^ product.low
    }
}

extension Dictionary {
    /// A hash of all entries that does not depend on their order.
    @inlinable public func digest(_ combine: (Key, Value, inout KeyedHasher) -> Void) -> Int {
        var sum = 0
        for (key, value) in self {
            var hasher = KeyedHasher()
            combine(key, value, &hasher)
            sum &+= hasher.finalize()
        }
        return sum
    }
}

// `Set` and `Dictionary` call this requirement of `Hashable`, whose default uses `hash(into:)`.

extension IPAddress {
    @inlinable public func _rawHashValue(seed: Int) -> Int {
        var hasher = KeyedHasher(seed: seed)
        if isIPv6 { hasher.combine(high) }
        hasher.combine(low)
        return hasher.finalize()
    }
}

extension MACAddress {
    @inlinable public func _rawHashValue(seed: Int) -> Int { KeyedHasher.hash(bits, seed: seed) }
}
