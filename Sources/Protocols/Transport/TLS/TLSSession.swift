// TLS as a codec: bytes from the peer in, plain bytes out, and the other way round. No I/O, no clock, no threads. The
// files of this folder are the only ones that touch OpenSSL and its pointers; TLSSession+Buffers.swift has the
// functions by which it reads and writes.
//
// Not thread-safe; the owner keeps a session on one event loop, and sends `takeOutput()` after every other call.

private import COpenSSL
internal import NIOCore

@safe final class TLSSession {
    /// More than a record of usual ciphers has beside its bytes (RFC 8446, section 5.2).
    private static let recordOverheadBytes = 64

    /// Bytes from the peer that OpenSSL has not read yet.
    var input = ByteBuffer()
    /// Bytes for the peer.
    var output = ByteBuffer()
    let handle: OpaquePointer
    /// Empty if the session uses certificates.
    let keys: [PreSharedKey]
    /// At a server: the identity of the last key that the client has offered. After a handshake, that key is in use.
    var offeredIdentity: String?
    /// The first byte from the peer, which tells TLS from an HTTP response.
    private(set) var firstByte: UInt8?

    /// - Parameter serverName: the name or address that the server's certificate must have; nil: any.
    init(_ context: TLSContext, serverName: String? = nil, keys: [PreSharedKey] = []) throws(TLSError) {
        self.keys = keys
        ERR_clear_error()
        guard let handle = unsafe SSL_new(context.handle) else { throw .lastCall() }
        unsafe self.handle = handle
        let buffers = unsafe makeBIO(self)
        unsafe SSL_set_bio(handle, buffers, buffers)
        switch context.side {
        case .client: unsafe SSL_set_connect_state(handle)
        case .server: unsafe SSL_set_accept_state(handle)
        }
        if let serverName { try expect(serverName) }
    }

    deinit { unsafe SSL_free(handle) }

    private func expect(_ name: String) throws(TLSError) {
        // An address is compared with the certificate's addresses, and is not sent (RFC 6066, section 3).
        if unsafe X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(handle), name) == 1 { return }
        let name = name.hasSuffix(".") ? String(name.dropLast()) : name
        unsafe SSL_set_hostflags(handle, UInt32(X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS))
        ERR_clear_error()
        guard unsafe SSL_set1_host(handle, name) == 1, unsafe weir_ssl_set_server_name(handle, name) == 1 else {
            throw .lastCall()
        }
    }

    /// Whether the handshake is done, so that bytes can be sent.
    var isReady: Bool { unsafe SSL_is_init_finished(handle) == 1 }

    /// Whether the peer has said that nothing follows.
    var peerHasEnded: Bool { unsafe SSL_get_shutdown(handle) & SSL_RECEIVED_SHUTDOWN != 0 }

    /// Processes bytes from the peer, and appends what they say to `plain`, also when it throws. A client begins the
    /// handshake when it is called without any.
    func receive(_ bytes: ByteBuffer, into plain: inout ByteBuffer) throws(TLSError) {
        input = bytes
        firstByte = firstByte ?? bytes.getInteger(at: bytes.readerIndex)
        makeRoom(0)
        plain.reserveCapacity(minimumWritableBytes: bytes.readableBytes)
        var hasMore = true
        while hasMore {
            ERR_clear_error()
            let byteCount = unsafe plain.writeWithUnsafeMutableBytes(minimumWritableBytes: 1) { room in
                // In bounds: OpenSSL writes at most as many bytes as the room has.
                var count = 0
                unsafe SSL_read_ex(handle, room.baseAddress, room.count, &count)
                return count
            }
            hasMore = byteCount > 0
        }
        switch unsafe SSL_get_error(handle, 0) {
        case SSL_ERROR_WANT_READ, SSL_ERROR_ZERO_RETURN: return
        default: throw failure()
        }
    }

    /// Encrypts bytes for the peer. Only when the session is ready.
    func send(_ plain: ByteBuffer) throws(TLSError) {
        guard plain.readableBytes > 0 else { return }
        let recordCount = plain.readableBytes / Int(SSL3_RT_MAX_PLAIN_LENGTH) + 1
        makeRoom(plain.readableBytes + recordCount * Self.recordOverheadBytes)
        ERR_clear_error()
        let isSent = unsafe plain.withUnsafeReadableBytes { bytes in
            // In bounds: OpenSSL reads these bytes, within this closure only.
            var count = 0
            return unsafe SSL_write_ex(handle, bytes.baseAddress, bytes.count, &count) == 1
        }
        if !isSent { throw failure() }
    }

    /// Tells the peer that nothing follows. Without effect before the session is ready, and the second time.
    func end() {
        guard isReady, unsafe SSL_get_shutdown(handle) & SSL_SENT_SHUTDOWN == 0 else { return }
        makeRoom(0)
        ERR_clear_error()
        unsafe SSL_shutdown(handle)
    }

    /// Removes and returns the bytes for the peer.
    func takeOutput() -> ByteBuffer { output.readSlice(length: output.readableBytes) ?? ByteBuffer() }

    /// Prepares the output for some more bytes: in the same memory as before if what was taken has been sent meanwhile.
    private func makeRoom(_ byteCount: Int) {
        if output.readableBytes == 0 { output.clear(minimumCapacity: byteCount) }
        output.reserveCapacity(minimumWritableBytes: byteCount)
    }

    /// Describes the call that has just failed, and what is wrong with the peer's certificate.
    private func failure() -> TLSError {
        if let keyMismatch { return .refused(keyMismatch) }
        let verdict = unsafe SSL_get_verify_result(handle)
        guard verdict != X509_V_OK, let words = unsafe X509_verify_cert_error_string(verdict) else {
            return .lastCall()
        }
        return unsafe .refused("\(TLSError.lastCall()) (\(String(cString: words)))")
    }
}
