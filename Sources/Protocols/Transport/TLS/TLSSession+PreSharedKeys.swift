// The callbacks by which OpenSSL gets a session's pre-shared keys, and the causes of a failed handshake with them.

private import COpenSSL

extension TLSSession {
    static func offerKeys(in context: OpaquePointer) {
        unsafe SSL_CTX_set_psk_client_callback(context) { handle, _, identity, identityRoom, bytes, room in
            guard let key = unsafe session(SSL_get_rbio(handle))?.keys.first else { return 0 }
            let name: [CChar] = Array(key.identity.utf8CString)
            guard name.count <= identityRoom else { return 0 }
            // In bounds: OpenSSL states the size.
            unsafe identity?.update(from: name, count: name.count)
            return unsafe key.copy(to: bytes, room: room)
        }
    }

    static func acceptKeys(in context: OpaquePointer) {
        unsafe SSL_CTX_set_psk_server_callback(context) { handle, identity, bytes, room in
            guard let session = unsafe session(SSL_get_rbio(handle)), let identity = unsafe identity else { return 0 }
            let name = unsafe String(cString: identity)
            session.offeredIdentity = name
            guard let key = session.keys.first(where: { $0.identity == name }) else { return 0 }
            return unsafe key.copy(to: bytes, room: room)
        }
    }

    /// Why the call that has just failed found no common key; nil if it has failed for another reason.
    var keyMismatch: String? {
        guard !keys.isEmpty, unsafe SSL_session_reused(handle) == 0 else { return nil }
        let wrong = "the cluster secret is wrong: \(PreSharedKey.advice)"
        if unsafe SSL_is_server(handle) == 1 {
            return offeredIdentity == nil ? "the cluster secret is missing: \(PreSharedKey.advice)" : wrong
        }
        if firstByte == UInt8(ascii: "H") {
            return "the peer has no cluster secret, or runs another release: \(PreSharedKey.advice)"
        }
        if unsafe SSL_get_verify_result(handle) != X509_V_OK {
            return "the peer uses a certificate: give all nodes the same cluster secret and TLS options"
        }
        let isAlert: Bool = ERR_GET_REASON(ERR_peek_error()) >= SSL_AD_REASON_OFFSET
        return isAlert ? wrong : nil
    }
}

extension PreSharedKey {
    /// - Returns: the number of bytes; 0, which means no key, if they do not fit.
    fileprivate func copy(to target: UnsafeMutablePointer<UInt8>?, room: UInt32) -> UInt32 {
        guard bytes.count <= room else { return 0 }
        unsafe target?.update(from: bytes, count: bytes.count)
        return UInt32(bytes.count)
    }
}
