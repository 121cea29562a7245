// Finds the devices that have an address or a name, in eight bytes for each.

internal import Bytes
internal import NetworkTopology

/// The hash of an address or a name. Whoever finds a device by it checks the real value, so a collision only causes
/// more work.
struct EvidenceKey: Hashable, Sendable {
    let bits: UInt32

    /// Random, so that forged addresses cannot be chosen to collide.
    private static let multiplier = UInt64(truncatingIfNeeded: 0.hashValue) | 1

    init(_ mac: MACAddress) {
        let product = mac.bits &* Self.multiplier
        bits = UInt32(((product ^ product >> 32) &* Self.multiplier) >> 32)
    }

    init(hashing value: some Hashable) { bits = UInt32(truncatingIfNeeded: value.hashValue) }
    init(name: String) { self.init(hashing: HostName(name).label) }
}

/// A set that is tested much more often than it has members.
struct EvidenceKeySet {
    /// Open addressing; 0 is a free slot. The keys are random hashes already.
    private var slots: [UInt32]
    /// One bit for each key modulo its size, which rules out most other keys and fits in the cache.
    private var filter: [UInt64]
    let isEmpty: Bool

    init(_ members: [EvidenceKey]) {
        func powerOfTwo(above count: Int) -> Int { 1 << (Int.bitWidth - count.leadingZeroBitCount) }
        isEmpty = members.isEmpty
        filter = Array(repeating: 0, count: powerOfTwo(above: members.count / 4))
        slots = Array(repeating: 0, count: powerOfTwo(above: 2 * members.count))
        for key in members {
            filter[Int(key.bits >> 6) & (filter.count - 1)] |= 1 &<< UInt64(key.bits)
            slots[slot(of: key)] = key.bits
        }
    }

    /// A false match of the key 0 is only one more collision.
    @inline(__always) func contains(_ key: EvidenceKey) -> Bool {
        let word = filter[Int(key.bits >> 6) & (filter.count - 1)]
        return word &>> UInt64(key.bits) & 1 == 1 && slots[slot(of: key)] == key.bits
    }

    private func slot(of key: EvidenceKey) -> Int {
        var slot = Int(key.bits) & (slots.count - 1)
        while slots[slot] != key.bits, slots[slot] != 0 { slot = (slot + 1) & (slots.count - 1) }
        return slot
    }
}

struct EvidenceIndex: Sendable {
    /// Each entry has a key in its upper half and a device in the lower, in ascending order.
    private var buckets = [[UInt64]](repeating: [], count: 16_384)

    /// What more devices share identifies none of them.
    private static let sharersMax = 64

    subscript(key: EvidenceKey) -> [Int] {
        let entries = buckets[bucket(of: key)]
        let found = entries.range(of: UInt64(key.bits)) { $0 >> 32 }
        return found.count > Self.sharersMax ? [] : found.map { Int(UInt32(truncatingIfNeeded: entries[$0])) }
    }

    private func bucket(of key: EvidenceKey) -> Int { Int(key.bits) % buckets.count }

    mutating func set(_ key: EvidenceKey, of device: Int, isPresent: Bool) {
        let entry = UInt64(key.bits) << 32 | UInt64(device)
        let bucket = bucket(of: key)
        let found = buckets[bucket].range(of: entry) { $0 }
        if !isPresent {
            buckets[bucket].removeSubrange(found)
        } else if found.isEmpty {
            buckets[bucket].insert(entry, at: found.lowerBound)
        }
    }

    mutating func apply(_ shift: DeviceShift) {
        for bucket in buckets.indices where !buckets[bucket].isEmpty {
            buckets[bucket] = buckets[bucket].compactMap { entry in
                shift.indices[Int(UInt32(truncatingIfNeeded: entry))].map { (entry >> 32) << 32 | UInt64($0) }
            }
        }
    }
}
