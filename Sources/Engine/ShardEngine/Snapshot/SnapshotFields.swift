// Field types that only snapshots use. Each is checked against the limits of a shard's own state, because snapshots come from
// outside.

internal import FlowLanguage
internal import Wire

extension WireWriter {
    /// NaN always has the same bits, so that equal states have equal bytes.
    mutating func write(numberOrNaN value: Double) { write(number: value.isNaN ? .nan : value) }
}

extension WireReader {
    mutating func numberOrNaN() throws(WireError) -> Double {
        let value = try number()
        guard !value.isNaN || value.bitPattern == Double.nan.bitPattern else { throw fault(.badValue) }
        return value
    }

    /// A time or duration of at most `newest`. Unit: nanoseconds.
    mutating func time(until newest: Int64) throws(WireError) -> Int64 {
        let time = try time()
        guard time <= newest else { throw fault(.badValue) }
        return time
    }

    /// A flow's packed key.
    mutating func flowKey() throws(WireError) -> [UInt8] {
        let key = try byteArray()
        guard key.count <= FlowLimits.packedKeyBytes else { throw fault(.badValue) }
        return key
    }
}

/// 64-bit FNV-1a (Fowler, Noll, Vo), which gives the same hash in every process. It reveals accidental differences; it does not
/// protect against forgery.
struct SnapshotDigest {
    private(set) var value: UInt64 = 0xCBF2_9CE4_8422_2325

    init() {}

    init(_ bytes: [UInt8]) { add(bytes) }

    mutating func add(_ bytes: [UInt8]) {
        for byte in bytes { value = (value ^ UInt64(byte)) &* 0x0000_0100_0000_01B3 }
    }
}
