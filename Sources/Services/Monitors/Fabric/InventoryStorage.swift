// Where the inventory outlives a process: one record for each switch, and a small one that says until when Weir was
// listening.

internal import Bytes
internal import FabricHealth
internal import JSON
internal import Logging
internal import RecordStorage

actor InventoryStorage {
    private let switches: RecordStore, collector: RecordStore
    /// Repeats the former addresses and ifIndexes, so that other coordinators need not read all switches.
    private let addresses: RecordStore
    private let rateCorrections: RecordStore
    nonisolated let prefetch: PagePrefetch<StoredInventory.Switch?>
    private let logger: Logger
    private var lastCollectorWrite: Duration?

    /// After a crash, the recorded outage begins up to this much too early.
    private static let collectorInterval = Duration.seconds(10)
    private static let collectorID = "collector"

    init(in backend: RecordBackend, logger: Logger) {
        let name = "inventory"
        switches = RecordStore(name, in: backend, logger: logger)
        prefetch = PagePrefetch(name, in: backend) { StoredInventory.Switch(record: $0) }
        collector = RecordStore("collector", in: backend, logger: logger)
        addresses = RecordStore(StoredIdentities.storeName, in: backend, logger: logger)
        rateCorrections = RecordStore("sampling-rates", in: backend, logger: logger)
        self.logger = logger
    }

    var pagesRead: Int { get async { await switches.pagesRead } }

    func load() async throws -> (switches: [IPAddress: StoredInventory.Switch], collector: JSONValue?) {
        var found: [IPAddress: StoredInventory.Switch] = [:]
        for (id, record) in try await switches.load(after: prefetch) {
            guard let agent = IPAddress(id), let record else {
                logger.error("Skipped a damaged record of the inventory", metadata: ["id": "\(id)"])
                continue
            }
            found[agent] = record
        }
        _ = try await addresses.load()
        return (found, try await collector.load().first { $0.id == InventoryStorage.collectorID }?.value)
    }

    func loadRateCorrections() async throws -> [(id: String, value: JSONValue)] { try await rateCorrections.load() }

    /// They are stored with the next write.
    func stage(rateCorrections changes: [(id: String, value: JSONValue?)]) async {
        await rateCorrections.apply(changes)
    }

    /// - Parameter elapsed: the monotonic time; nil to write the collector's record in any case.
    func write(
        _ changes: [(agent: IPAddress, record: StoredInventory.Switch?)], collector record: JSONValue?,
        at elapsed: Duration?
    )
        async throws
    {
        for (agent, record) in changes { await switches.apply([(agent.description, record?.record)]) }
        await addresses.apply(changes.map { ($0.description, $1?.past.json) })
        try await switches.flush()
        try await addresses.flush()
        try await rateCorrections.flush()
        if let elapsed, let last = lastCollectorWrite, elapsed - last < InventoryStorage.collectorInterval { return }
        await collector.apply([(InventoryStorage.collectorID, record)])
        try await collector.flush()
        if record != nil { lastCollectorWrite = elapsed }
    }

    func unload() async {
        await switches.unload()
        await addresses.unload()
        await rateCorrections.unload()
        await collector.unload()
    }
}
