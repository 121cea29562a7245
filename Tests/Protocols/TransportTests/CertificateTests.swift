// Generated certificates, and the warnings before certificates expire.

import Foundation
import Testing
@testable import Transport

private let day: Int = 86_400
private let issued: Int = 1_800_000_000

@Suite struct CertificateTests {
    @Test func itNamesItsHosts() throws {
        let hosts: [String] = ["weir.example", "192.0.2.1", "2001:DB8::1", "a,IP:192.0.2.2", ""]
        let made = try SelfSignedCertificate(hosts: hosts, now: issued)
        let read = try SelfSignedCertificate(certificate: made.certificate, key: made.key)
        #expect(read.names(hosts))
        #expect(!read.names(["other.example"]))
        #expect(!read.names(["192.0.2.2"]))
    }

    @Test func itNeedsItsOwnKey() throws {
        let one = try SelfSignedCertificate(hosts: ["a"], now: issued)
        let other = try SelfSignedCertificate(hosts: ["a"], now: issued)
        for key in [other.key, "", one.certificate] {
            #expect(throws: TLSError.self) { try SelfSignedCertificate(certificate: one.certificate, key: key) }
        }
    }

    @Test(arguments: [(820, 31, false), (820, 29, true), (90, 29, false), (90, 17, true), (90, -1, true)])
    func theNoticeFollowsTheLifetime(lifetimeDays: Int, daysLeft: Int, isEnding: Bool) {
        let validity = CertificateValidity(start: issued, end: issued + lifetimeDays * day)
        #expect(validity.isEnding(now: validity.end - daysLeft * day) == isEnding)
    }

    @Test func aWarningPrecedesTheEnd() async throws {
        try await withTemporaryDirectory { directory in
            let made = try SelfSignedCertificate(hosts: ["a"], now: issued)
            let path: String = "\(directory)/certificate.pem"
            try made.certificate.write(toFile: path, atomically: true, encoding: .utf8)
            let expiry = CertificateExpiry(PeerTLS(certificatePath: path, keyPath: "absent", trustRootsPath: nil))
            let end: Int = made.validity.end
            #expect(expiry.warnings(now: issued).isEmpty)
            #expect(expiry.warnings(now: end - 10 * day + 1).first?.contains("expires within 10 days") == true)

            // The certificate stays in use while its file is damaged.
            try "damaged".write(toFile: path, atomically: true, encoding: .utf8)
            #expect(expiry.warnings(now: end + 1).first?.contains("has expired") == true)
        }
    }
}
