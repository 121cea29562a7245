// Many small JSON records that outlive a process. They are stored in pages with the keys NAME-0, NAME-1 and so on, so
// that a write costs only what has changed. After a crash, each record has the value of the last successful flush or a
// later one.

internal import Bytes
package import JSON
package import Logging
internal import Synchronization

package struct RecordStoreError: Error, CustomStringConvertible {
    package let description: String
}

package actor RecordStore {
    private let prefix: String
    private let backend: RecordBackend
    private let logger: Logger

    package private(set) var isLoaded = false
    /// Whether the last load has skipped unreadable pages.
    package private(set) var isDamaged = false
    /// By all loads so far.
    package private(set) var pagesRead = 0
    /// Before a load, it has the records that were retained in case the backend loses its data.
    private var table = PageTable()
    /// Changes that were applied before the load.
    private var pending: [String: JSONValue?] = [:]
    /// Records whose size has been logged as an error.
    private var oversized: Set<String> = []
    /// Incremented by `unload`, which ends the operations in progress.
    private var generation = 0
    /// The latest load or flush, while there is one. Each waits for its predecessor.
    private var lastOperation: Task<Void, any Error>?

    package init(_ name: String, in backend: RecordBackend, logger: Logger) {
        prefix = name + "-"
        self.backend = backend
        self.logger = logger
    }

    /// Returns the stored records, except those that `apply` has replaced or removed before. If it is already loaded,
    /// returns all records.
    package func load() async throws -> [(id: String, value: JSONValue)] { try await load(nil) { $0 } }

    /// The same for many records, which are converted page by page.
    package func load<Value>(after prefetch: PagePrefetch<Value>) async throws -> [(id: String, value: Value)] {
        let records = try await load(prefetch, as: prefetch.convert)
        await prefetch.removeAll()
        return records
    }

    private func load<Value: Sendable>(
        _ prefetch: PagePrefetch<Value>?, as convert: @escaping @Sendable (JSONValue) -> Value
    ) async throws -> [(id: String, value: Value)] {
        let converted = Mutex<[String: Value]>([:])
        try await serialized { store, generation in
            let values = try await store.readPages(generation, prefetch, convert)
            converted.withLock { $0 = values }
        }
        // A concurrent load may have ended first, and changes may have followed it.
        let read = isLoaded ? [:] : converted.withLock { $0 }
        let records = table.ids.filter { pending[$0] == nil }.compactMap { id in
            (read[id] ?? table.value(of: id).map(convert)).map { (id: id, value: $0) }
        }
        isLoaded = true
        applyPending()
        return records
    }

    /// Changes records in memory; nil removes one. A value of more than 500 kB is logged and ignored.
    package func apply(_ changes: [(id: String, value: JSONValue?)]) {
        for (id, value) in changes {
            if isLoaded { set(id, to: value) } else { pending.updateValue(value, forKey: id) }
        }
    }

    /// Stores all changes that were applied before the call, even if the task is cancelled. After an error, the next
    /// flush repeats the rest.
    package func flush() async throws {
        guard isLoaded else { throw RecordStoreError(description: "cannot store \(prefix)* before it has been loaded") }
        guard !table.changed.isEmpty || lastOperation != nil else { return }
        try await serialized { store, generation in try await store.writePages(generation) }
    }

    /// Ends all writing, since another coordinator may lead now. The next load uses the records in memory only if the
    /// backend has lost its data.
    package func unload() {
        applyPending()
        isLoaded = false
        generation += 1
    }

    private func applyPending() {
        for id in pending.keys.ordered() { set(id, to: pending[id] ?? nil) }
        pending = [:]
    }

    private func set(_ id: String, to value: JSONValue?) {
        if let value {
            guard table.set(id, to: value) else {
                if oversized.insert(id).inserted {
                    logger.error(
                        "Failed to store a record: it exceeds 500 kB", metadata: ["keys": "\(prefix)*", "id": "\(id)"])
                }
                return
            }
        } else {
            table.remove(id)
        }
        oversized.remove(id)
    }

    /// Runs an operation after all earlier ones, in a task of its own, which the caller's cancellation does not reach.
    private func serialized(
        _ operation: @escaping @Sendable (isolated RecordStore, _ generation: Int) async throws -> Void
    ) async throws {
        let previous = lastOperation
        let generation = generation
        let task = Task {
            _ = await previous?.result
            try await operation(self, generation)
        }
        lastOperation = task
        defer { if lastOperation == task { lastOperation = nil } }
        try await task.value
        try check(generation)
    }

    private func check(_ generation: Int) throws {
        guard generation == self.generation else {
            throw RecordStoreError(description: "leadership ended during access to \(prefix)*")
        }
    }

    /// - Returns: the records that were read, so that they need not be parsed again.
    private func readPages<Value: Sendable>(
        _ generation: Int, _ prefetch: PagePrefetch<Value>?, _ convert: @Sendable (JSONValue) -> Value
    ) async throws -> [String: Value] {
        guard !isLoaded else { return [:] }
        let listed = try await backend.keys(prefix).compactMap { key in
            UInt64(key.dropFirst(prefix.count)).flatMap { $0 < 1 << 53 && key == "\(prefix)\($0)" ? Int($0) : nil }
        }
        // A directory that cannot be listed looks empty, and its pages would be overwritten.
        if listed.isEmpty, try await backend.read("\(prefix)0") != nil {
            throw RecordStoreError(description: "cannot list \(prefix)*")
        }
        var stored = PageTable()
        var values: [String: Value] = [:]
        isDamaged = false
        for number in listed.ordered() {
            try check(generation)
            let key = "\(prefix)\(number)"
            guard let bytes = try await backend.read(key) else { continue }
            pagesRead += 1
            do {
                let prefetched = await prefetch?.take(key, matching: bytes)
                let records = try prefetched ?? PageFormat.decode(bytes, key: key).decodedRecords(convert)
                stored.restore(page: number, records.map { ($0.id, $0.member) })
                for record in records { values.updateValue(record.value, forKey: record.id) }
            } catch {
                logger.error(
                    "Skipped unreadable records; they remain in the store",
                    metadata: ["key": "\(key)", "error": "\(error)"])
                stored.restore(page: number, nil)
                isDamaged = true
            }
        }
        try check(generation)
        guard !isLoaded else { return [:] }
        // Page 0 is written last and never deleted. Without it the backend has lost its data, or has never had all of
        // it.
        if !listed.contains(0) {
            stored.addMissingRecords(of: table)
            if !listed.isEmpty { stored.changed.insert(0) }
        }
        table = stored
        return values
    }

    private func writePages(_ generation: Int) async throws {
        try check(generation)
        var unwritten = table.takeChanges()[...]
        defer { if generation == self.generation { table.changed.formUnion(unwritten.map(\.number)) } }
        while backend.isDurable, let (number, records) = unwritten.first {
            try check(generation)
            let key = "\(prefix)\(number)"
            if records.isEmpty, number != 0 {
                try await backend.delete(key)
            } else {
                let page = try PageFormat.encode(members: records, key: key, compressed: backend.needsCompression)
                try await backend.write(key, page)
            }
            unwritten.removeFirst()
        }
        unwritten = []
    }
}
