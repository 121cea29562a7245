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
        initializeOpenSSL()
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
            admitAnyClient()
        }
        negotiateHTTP()
    }

    /// For the public port, with a certificate and its key in PEM.
    convenience init(certificate: String, key: String) throws(TLSError) {
        try self.init(.server, minimumVersion: TLS1_2_VERSION, closingTime: .seconds(1))
        let parsed = unsafe readPEM(certificate) { unsafe PEM_read_bio_X509($0, nil, nil, nil) }
        defer { unsafe X509_free(parsed) }
        let parsedKey = unsafe readPEM(key) { unsafe PEM_read_bio_PrivateKey($0, nil, { _, _, _, _ in -1 }, nil) }
        defer { unsafe EVP_PKEY_free(parsedKey) }
        guard unsafe parsed != nil, unsafe parsedKey != nil,
            unsafe SSL_CTX_use_cert_and_key(handle, parsed, parsedKey, nil, 1) == 1
        else { throw .lastCall() }
        admitAnyClient()
        negotiateHTTP()
    }

    /// Only a pre-shared key can complete a handshake: the server has no certificate, and the client trusts none.
    private convenience init(preSharedKeysOn side: Side) throws(TLSError) {
        try self.init(side, minimumVersion: TLS1_3_VERSION, closingTime: .seconds(1))
        // A key is bound to one hash function.
        unsafe SSL_CTX_set_ciphersuites(handle, "TLS_AES_128_GCM_SHA256:TLS_CHACHA20_POLY1305_SHA256")
        unsafe weir_ssl_require_forward_secrecy(handle)
        switch side {
        case .client: unsafe TLSSession.offerKeys(in: handle)
        case .server:
            unsafe SSL_CTX_set_verify(handle, SSL_VERIFY_NONE, nil)
            unsafe TLSSession.acceptKeys(in: handle)
        }
        negotiateHTTP()
    }

    private static let keyClient = Result { () throws(TLSError) in try TLSContext(preSharedKeysOn: .client) }
    private static let keyServer = Result { () throws(TLSError) in try TLSContext(preSharedKeysOn: .server) }

    /// The keys belong to the sessions, so one context serves all.
    static func forPreSharedKeys(_ side: Side) throws(TLSError) -> TLSContext {
        try (side == .client ? keyClient : keyServer).get()
    }

    private func admitAnyClient() {
        unsafe SSL_CTX_set_verify(handle, SSL_VERIFY_NONE, nil)
        // The TLS 1.2 cipher suites that HTTP/2 permits (RFC 9113, section 9.2.2).
        unsafe SSL_CTX_set_cipher_list(handle, "ECDHE+AESGCM:ECDHE+CHACHA20")
    }

    private func negotiateHTTP() {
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

/// By default OpenSSL clears up when the process ends, under the hands of threads that still use it.
func initializeOpenSSL() { OPENSSL_init_ssl(UInt64(OPENSSL_INIT_NO_ATEXIT), nil) }
