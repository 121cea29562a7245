// The former addresses and ifIndexes of switches. The leader publishes those of its inventory; a coordinator that does
// not lead reads them from the store.

package import AgentCoverage
internal import Bytes
internal import Clocks
internal import FabricHealth
internal import History
internal import JSON
package import Logging
package import RecordStorage
internal import Supervision
internal import Synchronization

package final class KnownIdentities: IdentitySource {
    /// Every query of the history needs them, and must not wait for a poll. nil without the inventory.
    private let published: Mutex<IdentityHistory?> = Mutex(nil)
    private let stored: StoredIdentities

    package init(in backend: RecordBackend, logger: Logger) { stored = StoredIdentities(in: backend, logger: logger) }

    func publish(_ identities: IdentityHistory?) { published.withLock { $0 = identities } }

    package func identities() async -> IdentityHistory {
        if let own = published.withLock({ $0 }) { return own }
        return await stored.current(on: .machine)
    }
}

actor StoredIdentities {
    private let backend: RecordBackend
    private let logger: Logger
    private var identities = IdentityHistory()
    private var lastRead: Duration?
    private var reading: Task<Void, Never>?

    static let storeName = "addresses"
    private static let lifetime = Duration.seconds(10)
    /// The history does not depend on the store, so its queries must not wait long for it.
    private static let timeout = Duration.milliseconds(500)

    init(in backend: RecordBackend, logger: Logger) {
        self.backend = backend
        self.logger = logger
    }

    /// The last known ones while the store is unavailable.
    func current(on clock: JobClock) async -> IdentityHistory {
        let isRecent = lastRead.map { clock.elapsed() - $0 < StoredIdentities.lifetime } ?? false
        if !isRecent, reading == nil {
            lastRead = clock.elapsed()
            reading = Task { await read() }
        }
        let remaining = (lastRead ?? .zero) + StoredIdentities.timeout - clock.elapsed()
        if remaining > .zero { await clock.wait(for: reading, atMost: remaining) }
        return identities
    }

    private func read() async {
        defer { reading = nil }
        let store = RecordStore(StoredIdentities.storeName, in: backend, logger: logger)
        guard let records = try? await store.load() else { return }
        var pasts: [IPAddress: SwitchPast] = [:]
        for (id, value) in records {
            if let agent = IPAddress(id) { pasts[agent] = SwitchPast(json: value) }
        }
        identities = IdentityHistory(pasts)
    }
}
