// Why TLS fails, in the words of OpenSSL.

private import COpenSSL
private import Glibc

enum TLSError: Error, Hashable, Sendable, CustomStringConvertible {
    /// Certificates, keys or what the peer says cannot be used.
    case refused(String)
    /// The connection ended before the handshake did.
    case endedInHandshake
    /// The connection ended without a closing message: what was received may not be all.
    case cutOff

    var description: String {
        switch self {
        case .refused(let why): why
        case .endedInHandshake: "the connection was closed during the TLS handshake"
        case .cutOff: "the connection was closed without a TLS close_notify"
        }
    }

    /// Describes the failure to read a PEM file on this thread. OpenSSL's reasons for a wrong format name its parser's
    /// state.
    static func lastRead(of content: String, from path: String) -> TLSError {
        let code = ERR_peek_error()
        let reason = ERR_GET_REASON(code)
        let cause: String =
            switch (ERR_GET_LIB(code), reason) {
            case (ERR_LIB_SYS, _): unsafe String(cString: strerror(reason))
            case (_, Int32(ERR_R_INTERRUPTED_OR_CANCELLED)): "the key is encrypted: store it without a passphrase"
            case (ERR_LIB_PEM, PEM_R_BAD_END_LINE): "the file is truncated: its -----END line is missing or damaged"
            case (ERR_LIB_SSL, SSL_R_EE_KEY_TOO_SMALL), (ERR_LIB_SSL, SSL_R_CA_KEY_TOO_SMALL):
                "the certificate's key is too short"
            case (ERR_LIB_SSL, SSL_R_CA_MD_TOO_WEAK):
                "the certificate's signature algorithm is too weak: reissue it with SHA-256"
            default: "no valid \(content) found: expected PEM, an ASCII file with a -----BEGIN line"
            }
        return .refused("\(path): \(cause)")
    }

    /// Describes the call that has just failed on this thread, whose queue of errors was empty before.
    static func lastCall() -> TLSError {
        // The first error is the cause; the others say what it was in the way of.
        let code = ERR_peek_error()
        let reason = ERR_GET_REASON(code)
        // Errors of the system have no text of OpenSSL's.
        guard let text = unsafe ERR_reason_error_string(code) else {
            return .refused(unsafe String(cString: strerror(reason)))
        }
        // Written like the constants of OpenSSL's headers, which is what people find when they search.
        return .refused(unsafe String(String(cString: text).uppercased().map { $0 == " " ? "_" : $0 }))
    }
}

/// Whether an error of a connection is about certificates or a peer that does not speak TLS, as opposed to a peer that
/// closed the connection.
func isTLSFailure(_ error: any Error) -> Bool {
    if case .refused? = error as? TLSError { true } else { false }
}
