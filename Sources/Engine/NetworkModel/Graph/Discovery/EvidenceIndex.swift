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
    /// In ascending order.
    private let keys: [UInt32]
    /// One bit for each key modulo its size, which rules out most other keys.
    private var filter: [UInt64]

    init(_ members: [EvidenceKey]) {
        keys = members.map(\.bits).sorted()
        let wordCount = 1 << (Int.bitWidth - (members.count / 4).leadingZeroBitCount)
        filter = Array(repeating: 0, count: wordCount)
        for key in members { filter[Int(key.bits >> 6) & (wordCount - 1)] |= 1 &<< UInt64(key.bits) }
    }

    var isEmpty: Bool { keys.isEmpty }

    @inline(__always) func contains(_ key: EvidenceKey) -> Bool {
        let word = filter[Int(key.bits >> 6) & (filter.count - 1)]
        return word &>> UInt64(key.bits) & 1 == 1 && keys.includes(key.bits)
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
