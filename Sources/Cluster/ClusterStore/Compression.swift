// gzip (RFC 1952) of complete values.

private import CZlib

package enum Compression {
    package static let signature: [UInt8] = [0x1f, 0x8b]
    /// zlib's option for a window of 32 KiB with a gzip header and trailer.
    private static let windowBits: Int32 = 15 + 16

    /// - Parameter name: of the value, for errors.
    /// - Parameter level: of zlib, from 1 for the fastest to 9.
    package static func compress(_ bytes: [UInt8], name: String, level: Int32 = 6) throws(StoreFault) -> [UInt8] {
        func begin(_ stream: z_streamp?) -> Int32 { weir_deflate_init(stream, level, windowBits, 8) }
        let output = convert(bytes, bytesMax: .max, begin: begin, end: deflateEnd) { deflate($0, Z_FINISH) }
        guard let output else { throw StoreFault(.rejected, "\(name) cannot be compressed: out of memory") }
        return output
    }

    package static func decompress(_ bytes: [UInt8], name: String, bytesMax: Int) throws(StoreFault) -> [UInt8] {
        let output = convert(bytes, bytesMax: bytesMax, begin: { weir_inflate_init($0, windowBits) }, end: inflateEnd) {
            inflate($0, Z_NO_FLUSH)
        }
        guard let output else {
            throw StoreFault(.damaged, "\(name) is corrupt: expected gzip data of at most \(bytesMax) bytes")
        }
        return output
    }

    /// nil unless zlib consumes all input, reaches the end of the stream, and produces at most `bytesMax`.
    private static func convert(
        _ input: [UInt8], bytesMax: Int, begin: (z_streamp?) -> Int32, end: (z_streamp?) -> Int32,
        step: (z_streamp?) -> Int32
    ) -> [UInt8]? {
        // zlib retains the address of the stream.
        let stream = z_streamp.allocate(capacity: 1)
        let buffer = UnsafeMutableBufferPointer<UInt8>.allocate(capacity: 64 << 10)
        stream.initialize(to: z_stream())
        defer {
            _ = end(stream)
            stream.deallocate()
            buffer.deallocate()
        }
        return input.withUnsafeBufferPointer { input in
            var output: [UInt8] = []
            var code = begin(stream)
            stream.pointee.next_in = UnsafeMutablePointer(mutating: input.baseAddress)
            stream.pointee.avail_in = UInt32(input.count)
            while code == Z_OK, output.count <= bytesMax {
                stream.pointee.next_out = buffer.baseAddress
                stream.pointee.avail_out = UInt32(buffer.count)
                code = step(stream)
                output += UnsafeBufferPointer(rebasing: buffer.dropLast(Int(stream.pointee.avail_out)))
            }
            return code == Z_STREAM_END && stream.pointee.avail_in == 0 && output.count <= bytesMax ? output : nil
        }
    }
}
