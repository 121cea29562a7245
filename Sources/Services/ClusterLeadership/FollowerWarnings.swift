// Following coordinators report their expiring certificates, because clients read the warnings of the leader.

internal import ClusterRPC
internal import Membership
internal import Synchronization
internal import Transport

package final class FollowerWarnings: Sendable {
    /// A list of warnings up, every second for as long as there are any.
    static let path: String = "/weir/warnings"

    private let byStream = Mutex<[ObjectIdentifier: [String]]>([:])

    /// Each begins with the name of its coordinator.
    package var current: [String] { byStream.withLock { $0.values.flatMap { $0 } }.sorted() }

    func receive(_ stream: MessageStream) async throws {
        let name: String = try stream.peer.name
        defer { byStream.withLock { $0[ObjectIdentifier(stream)] = nil } }
        while let warnings: [String] = try await stream.receive() {
            byStream.withLock { $0[ObjectIdentifier(stream)] = warnings.map { "\(name): \($0)" } }
        }
    }

    /// Runs until the task is cancelled.
    static func report(_ expiry: CertificateExpiry, to leader: PeerClient) async {
        var stream: MessageStream?
        while !Task.isCancelled {
            let warnings: [String] = expiry.warnings
            do throws(PeerError) {
                if warnings.isEmpty {
                    stream = nil
                } else if stream == nil {
                    stream = try await leader.open(path)
                }
                try await stream?.send(warnings)
            } catch {
                stream = nil
            }
            try? await Task.sleep(for: .seconds(1))
        }
    }
}
