// Writes a ZIP archive of less than 4 GiB, without compression.

private import CZlib
internal import NIOCore

struct ZipArchive {
    private var entries = ByteBuffer()
    private var directory = ByteBuffer()
    private var count: UInt16 = 0

    private static let version: UInt16 = 20
    /// 1980-01-01, the earliest date, so that equal contents give equal archives.
    private static let date: UInt16 = 0x21

    mutating func add(_ name: String, _ contents: ByteBuffer) {
        let checksum: UInt32 = unsafe contents.withUnsafeReadableBytes { bytes in
            UInt32(unsafe crc32(0, bytes.bindMemory(to: UInt8.self).baseAddress, UInt32(bytes.count)))
        }
        let size = UInt32(contents.readableBytes)
        // Both headers have these: the version, flags, method, time, date, checksum, two sizes, and two lengths.
        var shared = ByteBuffer()
        shared.write(Self.version, 0, 0, 0, Self.date)
        shared.write(checksum, size, size)
        shared.write(UInt16(name.utf8.count), 0)

        directory.writeString("PK\u{1}\u{2}")
        directory.write(Self.version)
        directory.writeImmutableBuffer(shared)
        // No comment, the first disk, and no attributes.
        directory.writeRepeatingByte(0, count: 10)
        directory.write(UInt32(entries.readableBytes))
        directory.writeString(name)

        entries.writeString("PK\u{3}\u{4}")
        entries.writeImmutableBuffer(shared)
        entries.writeString(name)
        entries.writeImmutableBuffer(contents)
        count += 1
    }

    consuming func finished() -> ByteBuffer {
        let directoryOffset = UInt32(entries.readableBytes)
        entries.writeImmutableBuffer(directory)
        entries.writeString("PK\u{5}\u{6}")
        entries.write(0, 0, count, count)
        entries.write(UInt32(directory.readableBytes), directoryOffset)
        entries.write(UInt16(0))
        return entries
    }
}

extension ByteBuffer {
    fileprivate mutating func write<Integer: FixedWidthInteger>(_ integers: Integer...) {
        for integer in integers { writeInteger(integer, endianness: .little) }
    }
}
