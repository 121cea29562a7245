// What connections have in common: certificates, trust and versions. Several threads may use a context, which nobody
// changes once it is made.

private import COpenSSL
private import Glibc
internal import NIOCore

@safe final class TLSContext: Sendable {
    enum Side {
        case client, server
    }

    /// Where systems have their certificate authorities in one file.
    private static let systemFiles = [
        "/etc/ssl/certs/ca-certificates.crt",  // Debian, Alpine, Arch
        "/etc/pki/tls/certs/ca-bundle.crt",  // Fedora
        "/etc/ssl/ca-bundle.pem",  // SUSE
    ]
    /// And where most have a file for each.
    private static let systemFolder = "/etc/ssl/certs"

    let side: Side
    /// How long the peer's closing message is awaited.
    let closingTime: TimeAmount
    nonisolated(unsafe) let handle: OpaquePointer

    private init(_ side: Side, minimumVersion: Int32, closingTime: TimeAmount) throws(TLSError) {
        // By default OpenSSL clears up when the process ends, under the hands of threads that still use it.
        OPENSSL_init_ssl(UInt64(OPENSSL_INIT_NO_ATEXIT), nil)
        ERR_clear_error()
        guard let handle = unsafe weir_ssl_context(minimumVersion) else { throw .lastCall() }
        unsafe self.handle = handle
        self.side = side
        self.closingTime = closingTime
        unsafe SSL_CTX_set_verify(handle, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nil)
        // Every certificate in a CA file is a trust anchor, even an intermediate one, as in curl and kubectl.
        unsafe X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(handle), UInt(X509_V_FLAG_PARTIAL_CHAIN))
    }

    deinit { unsafe SSL_CTX_free(handle) }

    /// For connections between nodes: each side shows a certificate that the other's trust roots have signed. Without
    /// trust roots it is for the public port, whose clients show none and may be limited to TLS 1.2.
    convenience init(_ files: PeerTLS, side: Side) throws(TLSError) {
        // A peer that is gone does not answer the closing message.
        try self.init(
            side, minimumVersion: files.trustRootsPath == nil ? TLS1_2_VERSION : TLS1_3_VERSION,
            closingTime: .seconds(1))
        try present(ClientCertificate(certificatePath: files.certificatePath, keyPath: files.keyPath))
        if let roots = files.trustRootsPath {
            try trust(roots)
        } else if side == .server {
            unsafe SSL_CTX_set_verify(handle, SSL_VERIFY_NONE, nil)
            // The TLS 1.2 cipher suites that HTTP/2 permits (RFC 9113, section 9.2.2).
            unsafe SSL_CTX_set_cipher_list(handle, "ECDHE+AESGCM:ECDHE+CHACHA20")
        }
        switch side {
        case .client: unsafe SSL_CTX_set_alpn_protos(handle, "\u{2}h2", 3)
        case .server:
            // Probes and command-line tools may speak either protocol.
            unsafe SSL_CTX_set_alpn_select_cb(handle, weir_ssl_choose_http, nil)
            // Nodes stay connected, so that none resumes a session.
            unsafe SSL_CTX_set_num_tickets(handle, 0)
        }
    }

    /// For a client of servers that are known by name.
    /// - Parameter authoritiesFile: certificates in PEM that are trusted in addition to those of the system.
    convenience init(authoritiesFile: String?) throws(TLSError) {
        try self.init(.client, minimumVersion: TLS1_2_VERSION, closingTime: .seconds(5))
        if let authoritiesFile { try trust(authoritiesFile) }
        if let file = Self.variable("SSL_CERT_FILE") {
            try trust(file)
        } else {
            _ = Self.systemFiles.first { unsafe SSL_CTX_load_verify_file(handle, $0) == 1 }
        }
        unsafe SSL_CTX_load_verify_dir(handle, Self.variable("SSL_CERT_DIR") ?? Self.systemFolder)
    }

    private static func variable(_ name: String) -> String? {
        guard let text = unsafe getenv(name), unsafe text.pointee != 0 else { return nil }
        return unsafe String(cString: text)
    }

    private func trust(_ path: String) throws(TLSError) {
        try read("certificate", from: path) { unsafe SSL_CTX_load_verify_file(handle, $0) }
    }

    /// Loads this side's certificate. Call it before the context is used.
    func present(_ files: ClientCertificate) throws(TLSError) {
        // Without this function, OpenSSL would ask for passphrases on the terminal.
        unsafe SSL_CTX_set_default_passwd_cb(handle) { _, _, _, _ in -1 }
        // In this order, a certificate that does not fit the key discards it.
        try read("private key", from: files.keyPath) {
            unsafe SSL_CTX_use_PrivateKey_file(handle, $0, SSL_FILETYPE_PEM)
        }
        try read("certificate", from: files.certificatePath) { unsafe SSL_CTX_use_certificate_chain_file(handle, $0) }
        guard unsafe SSL_CTX_check_private_key(handle) == 1 else {
            throw .refused("the private key \(files.keyPath) does not match the certificate \(files.certificatePath)")
        }
    }

    /// Has OpenSSL read a file.
    private func read(_ content: String, from path: String, _ load: (String) -> Int32) throws(TLSError) {
        ERR_clear_error()
        if load(path) != 1 { throw .lastRead(of: content, from: path) }
    }
}
