// A server certificate that Weir issues to itself, so that the HTTP port serves TLS without any option.

private import COpenSSL
private import Glibc

package struct SelfSignedCertificate: Sendable {
    /// In PEM.
    package let certificate: String
    package let key: String
    package let validity: CertificateValidity
    let context: TLSContext

    /// The longest that Apple's clients accept is 825 days.
    private static let lifetimeSeconds: Int = 820 * 86_400
    /// For clients whose clock is behind.
    private static let backdatingSeconds: Int = 86_400

    /// Throws unless both are valid PEM, and belong together.
    package init(certificate: String, key: String) throws {
        context = try TLSContext(certificate: certificate, key: key)
        guard let validity = unsafe CertificateValidity(of: SSL_CTX_get0_certificate(context.handle)) else {
            throw TLSError.refused("the certificate has no valid dates")
        }
        self.certificate = certificate
        self.key = key
        self.validity = validity
    }

    /// Issues a certificate for a new P-256 key.
    /// - Parameters:
    ///   - hosts: host names and addresses; malformed ones are omitted.
    ///   - now: Unix time, in seconds.
    package init(hosts: [String], now: Int) throws {
        initializeOpenSSL()
        ERR_clear_error()
        guard let key = unsafe weir_generate_p256_key() else { throw TLSError.lastCall() }
        defer { unsafe EVP_PKEY_free(key) }
        guard let draft = unsafe X509_new() else { throw TLSError.lastCall() }
        defer { unsafe X509_free(draft) }
        try unsafe Self.describe(draft, hosts: hosts, now: now)
        guard unsafe X509_set_pubkey(draft, key) == 1, unsafe X509_sign(draft, key, EVP_sha256()) > 0 else {
            throw TLSError.lastCall()
        }
        try self.init(
            certificate: unsafe writePEM { unsafe PEM_write_bio_X509($0, draft) },
            key: unsafe writePEM { unsafe PEM_write_bio_PrivateKey($0, key, nil, nil, 0, nil, nil) })
    }

    /// Whether a client accepts it for each of these hosts that is well-formed.
    package func names(_ hosts: [String]) -> Bool {
        let parsed = unsafe SSL_CTX_get0_certificate(context.handle)
        return hosts.filter { Self.alternativeName(of: $0) != nil }.allSatisfy { host in
            unsafe X509_check_ip_asc(parsed, host, 0) == 1 || X509_check_host(parsed, host, 0, 0, nil) == 1
        }
    }

    private static func describe(_ draft: OpaquePointer, hosts: [String], now: Int) throws(TLSError) {
        // Browsers refuse two certificates with one issuer and serial number, and trust stores search by subject.
        let serial: UInt64 = .random(in: 1 ... .max)
        let subject = unsafe X509_get_subject_name(draft)
        let commonName: String = "Weir \(String(serial, radix: 16))"
        guard unsafe X509_set_version(draft, Int(X509_VERSION_3)) == 1,
            unsafe ASN1_INTEGER_set_uint64(X509_get_serialNumber(draft), serial) == 1,
            unsafe X509_NAME_add_entry_by_txt(subject, "CN", MBSTRING_ASC, commonName, -1, -1, 0) == 1,
            unsafe X509_set_issuer_name(draft, subject) == 1,
            unsafe ASN1_TIME_set(X509_getm_notBefore(draft), now - backdatingSeconds) != nil,
            unsafe ASN1_TIME_set(X509_getm_notAfter(draft), now + lifetimeSeconds) != nil
        else { throw .lastCall() }
        let extensions: [(id: Int32, value: String)] = [
            (NID_basic_constraints, "critical,CA:FALSE"), (NID_ext_key_usage, "serverAuth"),
            (NID_subject_alt_name, Set(hosts.compactMap(alternativeName)).sorted().joined(separator: ",")),
        ]
        for (id, value) in extensions {
            guard let made = unsafe X509V3_EXT_conf_nid(nil, nil, id, value) else { throw .lastCall() }
            defer { unsafe X509_EXTENSION_free(made) }
            guard unsafe X509_add_ext(draft, made, -1) == 1 else { throw .lastCall() }
        }
    }

    /// The host in the syntax of x509v3_config(5); nil if it is malformed.
    private static func alternativeName(of host: String) -> String? {
        var address = [UInt8](repeating: 0, count: 16)
        if unsafe inet_pton(AF_INET, host, &address) == 1 || inet_pton(AF_INET6, host, &address) == 1 {
            return "IP:\(host)"
        }
        let isName: Bool = host.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "-._".contains($0)) }
        return isName && !host.isEmpty ? "DNS:\(host)" : nil
    }
}
