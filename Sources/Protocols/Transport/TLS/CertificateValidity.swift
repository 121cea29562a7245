// The period in which a certificate is valid, and when its end is near.

private import COpenSSL
private import Glibc

package struct CertificateValidity: Hashable, Sendable {
    /// Unix time, in seconds.
    package let start: Int, end: Int

    private static let noticeSecondsMax: Int = 30 * 86_400

    /// Automatic renewal usually happens with a third of the lifetime left, so a fifth means that it has failed.
    package func isEnding(now: Int) -> Bool { end - now < min((end - start) / 5, Self.noticeSecondsMax) }
}

extension CertificateValidity {
    init?(of certificate: OpaquePointer?) {
        var (start, end) = unsafe (tm(), tm())
        guard unsafe certificate != nil, unsafe ASN1_TIME_to_tm(X509_get0_notBefore(certificate), &start) == 1,
            unsafe ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &end) == 1
        else { return nil }
        unsafe self.init(start: timegm(&start), end: timegm(&end))
    }

    /// Those of all certificates in a PEM file; empty if it cannot be read.
    static func all(inFile path: String) -> [CertificateValidity] {
        initializeOpenSSL()
        defer { ERR_clear_error() }
        guard let file = unsafe BIO_new_file(path, "r") else { return [] }
        defer { unsafe BIO_free(file) }
        var found: [CertificateValidity] = []
        while let certificate = unsafe PEM_read_bio_X509_AUX(file, nil, { _, _, _, _ in -1 }, nil) {
            if let validity = unsafe CertificateValidity(of: certificate) { found.append(validity) }
            unsafe X509_free(certificate)
        }
        return found
    }
}
