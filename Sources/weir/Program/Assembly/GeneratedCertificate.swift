// The certificate of the HTTP port when the operator has given none: issued at the first start, stored in the data
// directory so that clients can trust it, and renewed before it expires.

internal import Bytes
internal import DataFiles
internal import Glibc
internal import HTTPRouter
internal import Logging
internal import Settings
internal import Supervision
internal import Synchronization
internal import Transport

final class GeneratedCertificate: Sendable {
    private let issuer: Issuer
    private let state: Mutex<SelfSignedCertificate>

    init(_ settings: Settings, logger: Logger) throws {
        let issuer = Issuer(
            hosts: Self.hosts(settings), path: dataDirectory(settings).map { $0 + "/tls" }, logger: logger)
        self.issuer = issuer
        state = Mutex(try issuer.certificate())
    }

    var current: SelfSignedCertificate { state.withLock { $0 } }

    var renewalJob: Job {
        Job("certificate-renewal", every: .seconds(3600)) { [self] _ in
            guard current.validity.isEnding(now: time(nil)) else { return }
            let renewed: SelfSignedCertificate = try await onFileThread { [issuer] in try issuer.certificate() }
            state.withLock { $0 = renewed }
        }
    }

    /// The names and addresses by which clients may know this server.
    private static func hosts(_ settings: Settings) -> [String] {
        let authority: Substring? = settings.httpExternalURL?.split(separator: "/").dropFirst().first
        let configured: [String?] = [settings.httpHostname, authority.map { PageGuard.hostName(String($0)) }]
        let addresses: [String] = localAddresses(boundTo: nil).map(\.description)
        return [machineName(), "localhost", "127.0.0.1", "::1"] + addresses + configured.compactMap { $0 }
    }
}

private struct Issuer: Sendable {
    let hosts: [String]
    /// The directory of the files; nil if nothing is stored.
    let path: String?
    let logger: Logger

    private static let certificateFile: String = "certificate.pem", keyFile: String = "key.pem"
    private static let fileBytesMax: Int = 1 << 20

    /// The stored certificate if it is still suitable, or else a new one.
    func certificate() throws -> SelfSignedCertificate {
        guard let path else { return try issue() }
        do {
            return try storedOrNew(in: path)
        } catch {
            // A full disk must not prevent a start.
            logger.warning(
                "Failed to store the HTTPS certificate; using one that lasts until the next start",
                metadata: ["error": "\(error)"])
            return try issue()
        }
    }

    private func storedOrNew(in path: String) throws -> SelfSignedCertificate {
        let directory = try DataDirectory(path: path, shared: true)
        // Coordinators on one machine share the directory.
        let lock: DirectoryLock? = try DirectoryLock.wait(for: path, file: ".certificate.lock")
        defer { withExtendedLifetime(lock) {} }
        if let stored = read(from: directory), isSuitable(stored) { return stored }
        let issued: SelfSignedCertificate = try issue()
        try directory.replace(Self.keyFile, with: Array(issued.key.utf8), isPrivate: true)
        try directory.replace(Self.certificateFile, with: Array(issued.certificate.utf8))
        logger.notice("Generated an HTTPS certificate", metadata: ["file": "\(path)/\(Self.certificateFile)"])
        return issued
    }

    private func isSuitable(_ certificate: SelfSignedCertificate) -> Bool {
        let now: Int = time(nil)
        return certificate.validity.start <= now && !certificate.validity.isEnding(now: now) && certificate.names(hosts)
    }

    private func issue() throws -> SelfSignedCertificate { try SelfSignedCertificate(hosts: hosts, now: time(nil)) }

    /// nil if a file is missing or damaged.
    private func read(from directory: DataDirectory) -> SelfSignedCertificate? {
        guard case .bytes(let certificate)? = try? directory.read(Self.certificateFile, sizeMax: Self.fileBytesMax),
            case .bytes(let key)? = try? directory.read(Self.keyFile, sizeMax: Self.fileBytesMax)
        else { return nil }
        return try? SelfSignedCertificate(
            certificate: String(decoding: certificate, as: UTF8.self), key: String(decoding: key, as: UTF8.self))
    }
}
