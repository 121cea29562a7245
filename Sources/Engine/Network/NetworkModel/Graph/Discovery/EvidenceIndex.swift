// Finds the devices that have an address or a name.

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

    func _rawHashValue(seed: Int) -> Int { KeyedHasher.hash(UInt64(bits), seed: seed) }
}

/// A set that is tested much more often than it has members.
struct EvidenceKeySet {
    /// Open addressing; 0 is a free slot. The keys are random hashes already.
    private var slots: [UInt32]
    /// One bit for each key modulo its size, which rules out most other keys and fits in the cache.
    private var filter: [UInt64]
    private let hasZero: Bool
    let isEmpty: Bool

    init(_ members: [EvidenceKey]) {
        func powerOfTwo(above count: Int) -> Int { 1 << (Int.bitWidth - count.leadingZeroBitCount) }
        isEmpty = members.isEmpty
        hasZero = members.contains { $0.bits == 0 }
        filter = Array(repeating: 0, count: powerOfTwo(above: members.count / 4))
        slots = Array(repeating: 0, count: powerOfTwo(above: 2 * members.count))
        for key in members {
            filter[Int(key.bits >> 6) & (filter.count - 1)] |= 1 &<< UInt64(key.bits)
            slots[slot(of: key)] = key.bits
        }
    }

    @inline(__always) func contains(_ key: EvidenceKey) -> Bool {
        let word = filter[Int(key.bits >> 6) & (filter.count - 1)]
        guard word &>> UInt64(key.bits) & 1 == 1 else { return false }
        return key.bits == 0 ? hasZero : slots[slot(of: key)] == key.bits
    }

    private func slot(of key: EvidenceKey) -> Int {
        var slot = Int(key.bits) & (slots.count - 1)
        while slots[slot] != key.bits, slots[slot] != 0 { slot = (slot + 1) & (slots.count - 1) }
        return slot
    }
}

struct EvidenceIndex: Sendable {
    /// Most keys belong to one device, and need no array.
    private var owners: [EvidenceKey: UInt32] = [:]
    /// The devices of all other keys, in ascending order.
    private var sharers: [EvidenceKey: [Int]] = [:]

    /// What more devices share identifies none of them.
    private static let sharersMax = 64

    subscript(key: EvidenceKey) -> [Int] {
        if let owner = owners[key] { return [Int(owner)] }
        guard let devices = sharers[key], devices.count <= Self.sharersMax else { return [] }
        return devices
    }

    mutating func insert(_ key: EvidenceKey, of device: Int) {
        if let index = sharers.index(forKey: key) {
            let range = sharers.values[index].range(of: UInt64(device)) { UInt64($0) }
            if range.isEmpty { sharers.values[index].insert(device, at: range.lowerBound) }
        } else if let other = owners.updateValue(UInt32(device), forKey: key), other != device {
            owners[key] = nil
            sharers[key] = [Int(other), device].ordered()
        }
    }

    mutating func remove(_ key: EvidenceKey, of device: Int) {
        if let index = sharers.index(forKey: key) {
            let range = sharers.values[index].range(of: UInt64(device)) { UInt64($0) }
            sharers.values[index].removeSubrange(range)
            if sharers.values[index].isEmpty { sharers.remove(at: index) }
        } else if owners[key] == UInt32(device) {
            owners[key] = nil
        }
    }

    mutating func apply(_ shift: DeviceShift) {
        for (key, _) in owners.filter({ shift.indices[Int($0.value)] == nil }) { owners[key] = nil }
        owners = owners.mapValues { UInt32(shift.indices[Int($0)] ?? 0) }
        sharers = sharers.mapValues { $0.compactMap { shift.indices[$0] } }.filter { !$0.value.isEmpty }
    }
}
