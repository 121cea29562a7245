// Detects forwarding loops. Datagrams are forwarded unchanged, so they cannot carry a hop count; one that returns is
// recognised by its hash. The table is set-associative: with one slot per hash, two datagrams that share a slot would
// evict each other in every round of a loop, and circulate forever.

struct RecentDatagrams {
    /// The upper 48 bits of a hash, and the second in which it was stored; 0 if empty. Allocated on first use.
    private var slots: [UInt64] = []
    private let seed = UInt64.random(in: .min ... .max)
    /// The factors in `mix` commute. With related seeds, datagrams with swapped words would collide.
    private let secondSeed = UInt64.random(in: .min ... .max)

    private static let windowSeconds: UInt16 = 2
    private static let bucketCount = 1 << 15
    private static let slotsPerBucket = 8

    /// - Returns: false if the same datagram was inserted within the window.
    mutating func insert(_ datagram: RawSpan, at nanoseconds: Int64) -> Bool {
        if slots.isEmpty { slots = Array(repeating: 0, count: Self.bucketCount * Self.slotsPerBucket) }
        let now = UInt16(truncatingIfNeeded: nanoseconds / 1_000_000_000)
        let hash = hash(datagram)
        let bucket = Int(truncatingIfNeeded: hash) & (Self.bucketCount - 1)
        // Among equally old entries the victim is random, so that a loop also ends if it overflows a bucket.
        let rotation = Int(truncatingIfNeeded: mix(hash ^ UInt64(truncatingIfNeeded: nanoseconds), seed))
        var victim = (slot: 0, age: UInt16.min)
        for step in 0..<Self.slotsPerBucket {
            let slot = bucket * Self.slotsPerBucket + ((rotation &+ step) & (Self.slotsPerBucket - 1))
            let entry = slots[slot]
            let age = Self.age(of: entry, at: now)
            if entry >> 16 == hash >> 16, age <= Self.windowSeconds { return false }
            if age >= victim.age { victim = (slot, age) }
        }
        slots[victim.slot] = hash & ~0xFFFF | UInt64(now)
        return true
    }

    /// In seconds. Threads read the clock before they insert, so an entry can also be slightly ahead of `now`.
    private static func age(of entry: UInt64, at now: UInt16) -> UInt16 {
        guard entry != 0 else { return .max }
        return Int16(bitPattern: now &- UInt16(truncatingIfNeeded: entry)).magnitude
    }

    /// Covers all bytes, because some agents repeat sequence numbers and uptimes.
    private func hash(_ datagram: RawSpan) -> UInt64 {
        var hash = seed &+ UInt64(datagram.byteCount)
        var offset = 0
        while offset &+ 16 <= datagram.byteCount {
            hash = mix(
                hash ^ datagram.unsafeLoadUnaligned(fromByteOffset: offset, as: UInt64.self),
                secondSeed ^ datagram.unsafeLoadUnaligned(fromByteOffset: offset &+ 8, as: UInt64.self))
            offset &+= 16
        }
        for offset in offset..<datagram.byteCount {
            hash = mix(
                hash ^ UInt64(datagram.unsafeLoad(fromByteOffset: offset, as: UInt8.self)), 0x9E37_79B9_7F4A_7C15)
        }
        return hash
    }

    private func mix(_ a: UInt64, _ b: UInt64) -> UInt64 {
        let (high, low) = a.multipliedFullWidth(by: b)
        return high ^ low
    }
}
