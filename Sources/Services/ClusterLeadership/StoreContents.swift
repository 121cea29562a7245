// What a backup has of a cluster store, in a form that fits any kind of store. It has nothing that identifies the
// cluster or its nodes, so a restored store cannot lead to the original's.

internal import Clocks
internal import ClusterStore
internal import DataFiles
internal import Definitions
package import Logging
package import Membership
internal import Supervision
internal import Wire

package struct StoreContents: Sendable {
    /// In the format of `--define`, with the secrets decrypted.
    package var definitions: [UInt8]?
    package var values: [String: [UInt8]] = [:]

    /// etcd lists these beside the values.
    private static let internalKeys: Set<String> = ["leader", "compaction"]
    private static let omittedKeys: Set<String> = internalKeys.union([
        ClusterRecord.key, ClusterLeader.mapKey, FormatVersion.name, PromotionRecord.key,
    ])
    /// Longer than the lease of a coordinator that has crashed.
    private static let electionTimeMax: Duration = .seconds(10)

    package init() {}

    /// No record may be written meanwhile.
    package init(of store: ReservingStore, logger: Logger) async throws {
        definitions = try await ClusterDefinitions(store: store, logger: logger).read()
        for key in try await store.keys(withPrefix: "") where Self.isCopied(key) {
            values[key] = try await store.read(key)?.bytes
        }
    }

    private static func isCopied(_ key: String) -> Bool {
        !omittedKeys.contains(key) && !(key + "-").hasPrefix(ClusterDefinitions.key + "-")
    }

    // MARK: Restoring

    package struct Restore: Sendable {
        /// It has no workers, and only preserves the numbers of shards and replicas.
        let map: ShardMap
        let mayReplace: Bool
        let isPromoted: Bool

        package init(map: ShardMap, mayReplace: Bool, isPromoted: Bool) {
            self.map = map
            self.mayReplace = mayReplace
            self.isPromoted = isPromoted
        }
    }

    /// Runs `body` as the leader of a store that may be restored, which excludes running coordinators.
    package static func leading<Result>(
        _ store: ReservingStore, for restore: Restore, _ body: () async throws -> Result
    ) async throws -> Result {
        let former: [String] = try await store.keys(withPrefix: "").filter { !Self.internalKeys.contains($0) }
        guard restore.mayReplace || former.isEmpty else {
            throw StoreFault(.rejected, "\(store.title) has data already; add --replace to delete it")
        }
        let (leads, elected) = AsyncStream.makeStream(of: Void.self)
        let campaign: Task<Void, Never> = Task {
            let candidate: Candidate = Candidate(name: "weir-restore", address: "none")
            for await case .leading in store.campaign(candidate, lease: LeaderLease()) { elected.yield() }
        }
        let timeout: Task<Void, Never> = Task {
            await JobClock.machine.sleep(Self.electionTimeMax)
            elected.finish()
        }
        defer { [campaign, timeout].forEach { $0.cancel() } }
        for await _ in leads { return try await body() }
        throw StoreFault(.rejected, "\(store.title) is in use; stop all coordinators first")
    }

    /// Call it only within `leading`.
    package func write(to target: ReservingStore, _ restore: Restore, logger: Logger) async throws {
        for (key, value) in values where !Self.isCopied(key) || value.count > target.valueBytesMax {
            throw StoreFault(.rejected, "the backup's value \(key) is reserved, or too large for \(target.title)")
        }
        _ = try definitions.map { try DefinitionDocument(text: $0, sizeMax: $0.count) }
        let store: any ClusterStore = target.usingReserve
        // No coordinator starts with this version, so none can use the half of a backup.
        try await store.overwrite(FormatVersion.name, with: FormatVersion.interruptedRestore)
        for key in try await store.keys(withPrefix: "") where !Self.internalKeys.contains(key) {
            if key != FormatVersion.name { try await store.delete(key) }
        }
        for (key, value) in values { try await store.overwrite(key, with: value) }
        if let definitions { try await ClusterDefinitions(store: target, logger: logger).create(definitions) }
        try await store.overwrite(ClusterLeader.mapKey, with: restore.map.wireBytes)
        if !restore.isPromoted { try await store.overwrite(PromotionRecord.key, with: PromotionRecord.pending) }
        try await store.overwrite(FormatVersion.name, with: FormatVersion.bytes)
    }
}

extension ClusterStore {
    /// For a key that has no other writer at this time.
    func overwrite(_ key: String, with value: [UInt8]) async throws(StoreFault) {
        _ = try await write(key, value, expecting: try await read(key)?.revision)
    }
}
