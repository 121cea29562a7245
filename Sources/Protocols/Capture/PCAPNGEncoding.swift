// Writes captures in the pcapng format, which has nanoseconds and comments. Big-endian; layouts: see
// `CaptureFile+PCAPNG.swift`.

internal import Bytes

package enum PCAPNGEncoding {
    /// A section header and one Ethernet interface. A file has one or more sections.
    /// - Parameter comment: shorter than 64 KiB.
    package static func sectionHeader(comment: String?) -> [UInt8] {
        var bytes: [UInt8] = []
        appendBlock(0x0A0D_0D0A, to: &bytes) { bytes in
            bytes.append32(0x1A2B_3C4D)
            // Version 1.0, and a section of unknown length.
            bytes.append32(0x0001_0000)
            bytes.append64(.max)
            if let comment { appendLastOption(1, Array(comment.utf8), to: &bytes) }
        }
        appendBlock(1, to: &bytes) { bytes in
            bytes.append16(UInt16(LinkType.ethernet.rawValue))
            bytes.append16(0)
            bytes.append32(UInt32(CaptureFile.frameLengthMaxBytes))
            // if_tsresol: nanoseconds.
            appendLastOption(9, [9], to: &bytes)
        }
        return bytes
    }

    /// Appends an enhanced packet block, unless the payload is too long for UDP over IPv4.
    package static func appendPacket(
        arrivalNanoseconds: Int64, _ ends: UDPEndpoints, payload: RawSpan, comment: String?, to bytes: inout [UInt8]
    ) {
        guard payload.byteCount <= PCAPEncoding.payloadLengthMaxBytes else { return }
        appendBlock(6, to: &bytes) { bytes in
            bytes.append32(0)
            bytes.append64(UInt64(clamping: arrivalNanoseconds))
            let lengths = bytes.count
            bytes.append64(0)
            PCAPEncoding.appendFrame(ends, payload, to: &bytes)
            let frameBytes = bytes.count - lengths - 8
            for offset in [lengths, lengths + 4] { bytes.overwrite32(UInt32(frameBytes), at: offset) }
            bytes += repeatElement(0, count: -frameBytes & 3)
            if let comment { appendLastOption(1, Array(comment.utf8), to: &bytes) }
        }
    }

    private static func appendBlock(_ type: UInt32, to bytes: inout [UInt8], body: (inout [UInt8]) -> Void) {
        let start = bytes.count
        bytes.append32(type)
        bytes.append32(0)
        body(&bytes)
        let length = UInt32(bytes.count - start + 4)
        bytes.overwrite32(length, at: start + 4)
        bytes.append32(length)
    }

    private static func appendLastOption(_ code: UInt16, _ value: [UInt8], to bytes: inout [UInt8]) {
        bytes.append16(code)
        bytes.append16(UInt16(value.count))
        bytes += value + repeatElement(0, count: -value.count & 3)
        bytes.append32(0)
    }
}
