// The CA certificates and the client certificate of an HTTP client. Kubernetes or an operator may replace their files
// at any time.

private import COpenSSL
private import DataFiles
private import Synchronization

final class TLSFiles: Sendable {
    /// nil for a file that is not configured or cannot be read.
    struct Contents: Equatable {
        var authorities: [UInt8]?
        var certificate: [UInt8]?
        var key: [UInt8]?
    }

    private static let fileBytesMax = 8 << 20

    private let authorities: String?
    private let certificate: (path: String, keyPath: String)?
    private let lastValid = Mutex(Contents())

    init(authorities: String?, certificate: (path: String, keyPath: String)?) throws(OutboundError) {
        self.authorities = authorities
        self.certificate = certificate
        guard authorities != nil || certificate != nil else { return }
        if let problem = problem() { throw OutboundError(.tls, problem) }
        lastValid.withLock { $0 = read() }
    }

    /// Reads the files. While they are unusable, perhaps half written, the previous contents remain in use.
    func contents() -> Contents {
        let current = read()
        return lastValid.withLock { valid in
            if current != valid, problem() == nil { valid = current }
            return valid
        }
    }

    /// The contents of `file`, or else of the system's CA bundle.
    static func systemRoots(file: String?) -> [UInt8] {
        let bundles = [
            "/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/ca-bundle.pem",
        ]
        return (file.map { [$0] } ?? bundles).lazy.compactMap(bytes).first ?? []
    }

    private static func bytes(_ path: String) -> [UInt8]? {
        try? Descriptor.file(path: path).readAll(sizeMax: fileBytesMax)
    }

    private func read() -> Contents {
        let bytes = TLSFiles.bytes
        // An unreadable CA file must not select the system's trust store.
        return Contents(
            authorities: authorities.map { bytes($0) ?? [] }, certificate: certificate.flatMap { bytes($0.path) },
            key: certificate.flatMap { bytes($0.keyPath) })
    }

    private func problem() -> String? {
        guard let context = weir_ssl_context(TLS1_2_VERSION) else { return "out of memory" }
        defer {
            SSL_CTX_free(context)
            ERR_clear_error()
        }
        if let authorities, SSL_CTX_load_verify_file(context, authorities) != 1 {
            return "cannot read CA certificates from \(authorities): expected a readable PEM file"
        }
        guard let certificate else { return nil }
        // Without this function, OpenSSL would prompt for a passphrase.
        SSL_CTX_set_default_passwd_cb(context) { _, _, _, _ in -1 }
        guard SSL_CTX_use_PrivateKey_file(context, certificate.keyPath, SSL_FILETYPE_PEM) == 1 else {
            return
                "cannot load the private key \(certificate.keyPath): expected a readable PEM file without a passphrase"
        }
        guard SSL_CTX_use_certificate_chain_file(context, certificate.path) == 1 else {
            return "cannot load the client certificate \(certificate.path): expected a readable PEM file"
        }
        guard SSL_CTX_check_private_key(context) == 1 else {
            return "the private key \(certificate.keyPath) does not match the certificate \(certificate.path)"
        }
        return nil
    }
}
