// Writes IP and UDP headers: for whole frames of the capture writer, and for frames that the simulator "samples".

package import Bytes

/// The checksum of RFC 1071 over 16-bit words, the last one padded with zero.
struct InternetChecksum {
    private var sum: UInt64 = 0

    /// `range` must start at an even distance from the start of the data summed before.
    mutating func add(_ bytes: [UInt8], _ range: Range<Int>) {
        var index = range.lowerBound
        while index + 1 < range.upperBound {
            sum += UInt64(bytes[index]) << 8 | UInt64(bytes[index + 1])
            index += 2
        }
        if index < range.upperBound { sum += UInt64(bytes[index]) << 8 }
    }

    mutating func add(_ value: Int) { sum += UInt64(value) }

    var value: UInt16 {
        var folded = sum
        while folded > 0xFFFF { folded = folded & 0xFFFF + folded >> 16 }
        return ~UInt16(folded)
    }
}

/// The fields of an IP header that vary in what this module writes.
package struct IPHeader {
    package let source: IPAddress
    package let destination: IPAddress
    package let transport: UInt8
    package let payloadBytes: Int
    package let hopLimit: UInt8
    /// IPv4 identification.
    package var identification: UInt16 = 0
    /// IPv4 type of service, IPv6 traffic class.
    package var trafficClass: UInt8 = 0
    /// Where in its packet a fragment lies; 0 for whole packets. Unit: 8 bytes.
    package var fragmentOffset: UInt16 = 0

    package init(
        source: IPAddress, destination: IPAddress, transport: UInt8, payloadBytes: Int, hopLimit: UInt8, identification: UInt16 = 0,
        trafficClass: UInt8 = 0, fragmentOffset: UInt16 = 0
    ) {
        self.source = source
        self.destination = destination
        self.transport = transport
        self.payloadBytes = payloadBytes
        self.hopLimit = hopLimit
        self.identification = identification
        self.trafficClass = trafficClass
        self.fragmentOffset = fragmentOffset
    }

    package static func lengthBytes(isIPv6: Bool) -> Int { isIPv6 ? 40 : 20 }

    /// Both addresses must be of one family.
    package func append(to bytes: inout [UInt8]) {
        if source.isIPv6 {
            bytes.append32(6 << 28 | UInt32(trafficClass) << 20)
            bytes.append16(UInt16(truncatingIfNeeded: payloadBytes))
            bytes.append(fragmentOffset == 0 ? transport : 44)
            bytes.append(hopLimit)
            bytes.append(source)
            bytes.append(destination)
            guard fragmentOffset > 0 else { return }
            // Fragment header (RFC 8200 section 4.5), a part of the payload.
            bytes.append(transport)
            bytes.append(0)
            bytes.append16(fragmentOffset << 3)
            bytes.append32(UInt32(identification))
            return
        }
        let start = bytes.count
        bytes.append(0x45)
        bytes.append(trafficClass)
        bytes.append16(UInt16(truncatingIfNeeded: 20 + payloadBytes))
        bytes.append16(identification)
        bytes.append16(fragmentOffset == 0 ? 0x4000 : fragmentOffset)  // 0x4000: do not fragment
        bytes.append(hopLimit)
        bytes.append(transport)
        bytes.append16(0)
        bytes.append(source)
        bytes.append(destination)
        var checksum = InternetChecksum()
        checksum.add(bytes, start..<bytes.count)
        bytes.overwrite16(checksum.value, at: start + 10)
    }
}
