// Appends fields in network byte order, for the frame writer and the simulator.

package import Bytes

extension [UInt8] {
    package mutating func append16(_ value: UInt16) { append(bigEndian: value) }
    package mutating func append32(_ value: UInt32) { append(bigEndian: value) }
    package mutating func append64(_ value: UInt64) { append(bigEndian: value) }

    /// In one step, because each `append` checks the capacity and the uniqueness of the array.
    @inline(__always)
    private mutating func append(bigEndian value: some FixedWidthInteger) {
        // The pointer is used only within the closure.
        unsafe Swift.withUnsafeBytes(of: value.bigEndian) { unsafe append(contentsOf: $0) }
    }

    package mutating func append(_ address: MACAddress) {
        append16(UInt16(truncatingIfNeeded: address.bits >> 32))
        append32(UInt32(truncatingIfNeeded: address.bits))
    }

    /// Appends 4 or 16 bytes.
    package mutating func append(_ address: IPAddress) {
        if address.isIPv6 {
            append64(address.high)
            append64(address.low)
        } else {
            append32(UInt32(truncatingIfNeeded: address.low))
        }
    }

    package mutating func append(_ bytes: RawSpan) {
        reserveCapacity(count + bytes.byteCount)
        for offset in 0..<bytes.byteCount {
            if let byte = try? bytes.uint8(at: offset) { append(byte) }
        }
    }

    package mutating func overwrite16(_ value: UInt16, at offset: Int) {
        self[offset] = UInt8(truncatingIfNeeded: value >> 8)
        self[offset + 1] = UInt8(truncatingIfNeeded: value)
    }

    package mutating func overwrite32(_ value: UInt32, at offset: Int) {
        overwrite16(UInt16(truncatingIfNeeded: value >> 16), at: offset)
        overwrite16(UInt16(truncatingIfNeeded: value), at: offset + 2)
    }
}
