// The key that signs session cookies. Coordinators share it through their store, so that a session is valid at all of
// them.

internal import Bytes
package import ClusterStore
internal import Synchronization

package final class SessionKey: Sendable {
    private let store: (any ClusterStore)?
    private let cached = Mutex<[UInt8]?>(nil)

    private static let storeKey = "session-key"

    /// - Parameter store: nil in a single process, whose sessions end with it.
    package init(store: (any ClusterStore)?) {
        self.store = store
        if store == nil { cached.withLock { $0 = SessionKey.generate() } }
    }

    func bytes() async throws(StoreFault) -> [UInt8] {
        if let key = cached.withLock({ $0 }) { return key }
        guard let store else { fatalError("BUG: a session key without a store is generated at the start") }
        var key = try await store.read(SessionKey.storeKey)?.bytes
        if key == nil {
            do throws(StoreFault) {
                let new = SessionKey.generate()
                _ = try await store.write(SessionKey.storeKey, new, expecting: nil)
                key = new
            } catch {
                // Another coordinator may have been faster.
                key = try await store.read(SessionKey.storeKey)?.bytes
                if key == nil { throw error }
            }
        }
        cached.withLock { $0 = key }
        return key ?? SessionKey.generate()
    }

    private static func generate() -> [UInt8] { Array(Cryptography.randomBytes(32).hexadecimal.utf8) }
}
