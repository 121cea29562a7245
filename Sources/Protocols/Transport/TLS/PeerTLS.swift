// TLS between nodes: the operator's settings and the contexts made from them. Each side shows a certificate signed by the
// other's trust roots. Names are not compared, because nodes are known by changing addresses: the trust roots should sign
// nothing but the nodes of one cluster.

private import Glibc
internal import Logging
private import Synchronization

/// Paths of a node's certificate, its key and the certificates that it trusts, all PEM. Every new connection checks whether the
/// files have changed and reads them again if so.
package struct PeerTLS: Sendable, Hashable {
    /// The node's certificate, followed by intermediate ones, if any.
    package var certificatePath: String
    package var keyPath: String
    /// nil for the public port, whose clients show no certificate.
    package var trustRootsPath: String?

    package init(certificatePath: String, keyPath: String, trustRootsPath: String?) {
        self.certificatePath = certificatePath
        self.keyPath = keyPath
        self.trustRootsPath = trustRootsPath
    }

    var paths: [String] { [certificatePath, keyPath, trustRootsPath].compactMap { $0 } }

    /// Reads the files as a listening node does.
    package func validate() throws(HTTPServerError) {
        do throws(PeerError) {
            _ = try PeerTLSContexts(self, side: .server, logger: Logger(label: "weir")).current()
        } catch {
            throw HTTPServerError(reason: .tls, description: error.message)
        }
    }
}

/// The context for the next connection of one client or server.
final class PeerTLSContexts: Sendable {
    /// Identifies one state of the files.
    private struct Stamp: Equatable {
        var files: [[Int]]
    }

    private struct State {
        var context: TLSContext?
        var stamp: Stamp?
    }

    private let files: PeerTLS
    private let side: TLSContext.Side
    private let logger: Logger
    private let state = Mutex(State())

    init(_ files: PeerTLS, side: TLSContext.Side, logger: Logger) {
        self.files = files
        self.side = side
        self.logger = logger
    }

    /// The context for a new connection. If changed files cannot be used, the previous context stays: they may be half written.
    /// - Throws: ``PeerError`` `tls`.
    func current() throws(PeerError) -> TLSContext {
        let stamp = Stamp(files: files.paths.map(fileSignature))
        let result: Result<TLSContext, PeerError> = state.withLock { state in
            if let context = state.context, state.stamp == stamp { return .success(context) }
            do throws(PeerError) {
                let context = try makeContext()
                if state.context != nil { logger.info("TLS certificates reloaded", metadata: ["file": "\(files.certificatePath)"]) }
                (state.context, state.stamp) = (context, stamp)
                return .success(context)
            } catch {
                guard let context = state.context else { return .failure(error) }
                state.stamp = stamp
                logger.warning("Failed to reload TLS certificates; continuing with the previous ones", metadata: ["error": "\(error)"])
                return .success(context)
            }
        }
        return try result.get()
    }

    private func makeContext() throws(PeerError) -> TLSContext {
        do {
            return try TLSContext(files, side: side)
        } catch {
            throw PeerError(.tls, "cannot set up TLS with \(files.paths.joined(separator: ", ")): \(error)")
        }
    }
}

/// Device, inode, size and modification time of a file; zeros when it does not exist.
func fileSignature(_ path: String) -> [Int] {
    var status = stat()
    guard unsafe stat(path, &status) == 0 else { return [0] }
    return [
        Int(truncatingIfNeeded: status.st_dev), Int(truncatingIfNeeded: status.st_ino), Int(status.st_size), status.st_mtim.tv_sec,
        status.st_mtim.tv_nsec,
    ]
}
