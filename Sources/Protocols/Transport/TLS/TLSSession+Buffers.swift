// A BIO, which is how OpenSSL reads and writes, over the buffers of a session: C functions that find it through the
// BIO's data.

internal import COpenSSL
private import NIOCore

/// Looks up the session in a callback. The pointer is the one that `makeBIO` set; the session is alive, since it frees
/// the BIO when it dies and OpenSSL reads and writes only inside the session's own calls.
func session(_ bio: OpaquePointer?) -> TLSSession? {
    unsafe BIO_get_data(bio).map { unsafe Unmanaged<TLSSession>.fromOpaque($0).takeUnretainedValue() }
}

nonisolated(unsafe) private let method: OpaquePointer? = {
    let method = unsafe BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "session")
    unsafe BIO_meth_set_read(method) { bio, room, count in
        guard let session = unsafe session(bio), let room = unsafe room, session.input.readableBytes > 0 else {
            unsafe BIO_set_flags(bio, BIO_FLAGS_READ | BIO_FLAGS_SHOULD_RETRY)
            return -1
        }
        let count = min(Int(count), session.input.readableBytes)
        // In bounds: the room has at least `count` bytes, as OpenSSL states.
        unsafe session.input.readWithUnsafeReadableBytes { bytes in
            let piece = unsafe UnsafeRawBufferPointer(rebasing: bytes[..<count])
            unsafe UnsafeMutableRawBufferPointer(start: room, count: count).copyMemory(from: piece)
            return count
        }
        return Int32(count)
    }
    unsafe BIO_meth_set_write(method) { bio, bytes, count in
        // In bounds: OpenSSL states the size.
        unsafe session(bio)?.output.writeBytes(UnsafeRawBufferPointer(start: bytes, count: Int(count)))
        return count
    }
    // Everything is written at once, so that flushing is done; nothing else has an answer.
    unsafe BIO_meth_set_ctrl(method) { _, command, _, _ in command == BIO_CTRL_FLUSH ? 1 : 0 }
    return unsafe method
}()

/// A BIO for a session, which must live longer.
func makeBIO(_ session: TLSSession) -> OpaquePointer? {
    let bio = unsafe BIO_new(method)
    unsafe BIO_set_data(bio, Unmanaged.passUnretained(session).toOpaque())
    return unsafe bio
}
