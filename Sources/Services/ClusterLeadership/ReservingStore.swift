// The cluster store as a coordinator's services get it: a write that would use the reserve of free space is rejected.

package import ClusterStore
package import Logging

package struct ReservingStore: ClusterStore {
    /// The same store without the check, for what a cluster needs in order to mitigate an attack.
    package let usingReserve: any ClusterStore
    let maintenance: StoreMaintenance
    /// How much of the reserve a write must leave free.
    private var reserveShare = 1.0

    package init(_ store: any ClusterStore, logger: Logger) {
        usingReserve = store
        maintenance = StoreMaintenance(store: store, logger: logger)
    }

    /// The same store for writes that make room, and for the state of alerts, which bulk data must not crowd out.
    package var usingHalfOfReserve: ReservingStore {
        var store = self
        store.reserveShare = 0.5
        return store
    }

    /// Throws `.tooLarge` if the value does not fit beside the reserve.
    package func write(
        _ key: String, _ value: [UInt8], expecting expected: Revision?
    ) async throws(StoreFault) -> Revision {
        try await maintenance.admit(value.count, reserveShare: reserveShare)
        return try await usingReserve.write(key, value, expecting: expected)
    }

    // MARK: Unrestricted operations

    package var title: String { usingReserve.title }
    package var valueBytesMax: Int { usingReserve.valueBytesMax }
    package var keyring: Keyring? { usingReserve.keyring }
    package var compressesValues: Bool { usingReserve.compressesValues }
    package var validatesValues: Bool { usingReserve.validatesValues }

    package func read(_ key: String) async throws(StoreFault) -> StoredValue? { try await usingReserve.read(key) }
    package func delete(_ key: String) async throws(StoreFault) { try await usingReserve.delete(key) }
    package func usage() async throws(StoreFault) -> StoreUsage? { try await usingReserve.usage() }
    package func compact() async throws(StoreFault) -> CompactionResult { try await usingReserve.compact() }
    package func watch(_ key: String) -> AsyncStream<StoreUpdate> { usingReserve.watch(key) }
    package func close() async { await usingReserve.close() }

    package func keys(withPrefix prefix: String) async throws(StoreFault) -> [String] {
        try await usingReserve.keys(withPrefix: prefix)
    }

    package func campaign(_ candidate: Candidate, lease: LeaderLease) -> AsyncStream<Leadership> {
        usingReserve.campaign(candidate, lease: lease)
    }
}
