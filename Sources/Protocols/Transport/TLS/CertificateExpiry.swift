// Warns before the certificates in an operator's files expire.

private import Glibc
private import Synchronization

package final class CertificateExpiry: Sendable {
    private struct State {
        var signatures: [[Int]] = []
        var validities: [String: CertificateValidity] = [:]
    }

    private let files: PeerTLS
    private let state = Mutex(State())

    package init(_ files: PeerTLS) { self.files = files }

    /// Costs one `stat` per file while they are unchanged.
    package var warnings: [String] { warnings(now: time(nil)) }

    /// - Parameter now: Unix time, in seconds.
    func warnings(now: Int) -> [String] {
        validities.sorted { $0.key < $1.key }.filter { $0.value.isEnding(now: now) }.map { path, validity in
            let days: Int = (validity.end - now) / 86_400 + 1
            let outlook: String = days == 1 ? "expires within a day" : "expires within \(days) days"
            return "The TLS certificate in \(path) \(validity.end < now ? "has expired" : outlook). "
                + "Replace the file; no restart is needed."
        }
    }

    /// By path. While a file cannot be read, its previous certificate stays in use, and so does its entry.
    private var validities: [String: CertificateValidity] {
        let signatures: [[Int]] = files.paths.map(fileSignature)
        return state.withLock { state in
            guard signatures != state.signatures else { return state.validities }
            state.signatures = signatures
            // One of several roots may have been replaced by another, but a chain needs each of its certificates.
            if let path = files.trustRootsPath, let last = Self.sorted(inFile: path).last {
                state.validities[path] = last
            }
            if let first = Self.sorted(inFile: files.certificatePath).first {
                state.validities[files.certificatePath] = first
            }
            return state.validities
        }
    }

    private static func sorted(inFile path: String) -> [CertificateValidity] {
        CertificateValidity.all(inFile: path).sorted { $0.end < $1.end }
    }
}
