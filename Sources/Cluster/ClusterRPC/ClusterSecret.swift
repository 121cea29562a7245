// The file with the secret that all nodes of a cluster share, as pre-shared keys for TLS.

internal import DataFiles
package import Logging
internal import Secrets
package import Transport

package final class ClusterSecret: Sendable {
    private let file: WatchedFile<[PreSharedKey]>

    package init(path: String, logger: Logger) throws {
        file = try WatchedFile(path: path, sizeMax: Secret.fileBytesMax, parse: ClusterSecret.parse) { failure in
            guard let failure else { return logger.notice("Reloaded the cluster secret") }
            logger.error(
                "Failed to reload the cluster secret; the previous one stays in use", metadata: ["error": "\(failure)"])
        }
    }

    /// One for each line. The first is offered and all are accepted, so that the secret can be rotated node by node.
    package var keys: PreSharedKey.Source { { [file] in file.value } }

    private struct NoDigest: Error, CustomStringConvertible {
        let description: String = "cannot derive a key, because OpenSSL provides no SHA-256"
    }

    private static func parse(_ file: [UInt8]) throws -> [PreSharedKey] {
        try Secret.list(in: file).map { secret in
            guard let key = PreSharedKey(secret: secret.text) else { throw NoDigest() }
            return key
        }
    }
}
