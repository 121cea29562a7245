// A bucket in memory that can fail, and a process that uses it.

import DataFiles
import Glibc
import Logging
import ObjectStorage
import Synchronization

@testable import History
@testable import HistoryStorage

final class MemoryBucket: ObjectStore {
    struct State {
        var objects: [String: (bytes: [UInt8], modified: Int64)] = [:]
        var now = start
        /// Further requests fail.
        var requestsLeft = Int.max
        /// Whether a failing request only loses its response.
        var failsLate = false
        var etagSalt: UInt8 = 0
        var downloadCount = 0, downloadedBytes = 0
        var ignoresRanges = false
        var bytesMax = Int.max
        /// Further parts of segments are refused.
        var partsLeft = Int.max
        /// Keys that cannot be downloaded, as in an archival storage class.
        var refused: Set<String> = []
        var partBytes = 4096

        var bytes: Int { objects.values.reduce(0) { $0 + $1.bytes.count } }
    }

    let state = Mutex(State())

    var keys: Set<String> { state.withLock { Set($0.objects.keys) } }

    func fail(after requests: Int, isLate: Bool = false) {
        state.withLock { state in
            state.requestsLeft = requests
            state.failsLate = isLate
        }
    }

    func refuse(_ keys: Set<String>) { state.withLock { $0.refused.formUnion(keys) } }

    func recover() {
        fail(after: .max)
        state.withLock { $0.partsLeft = .max }
    }

    @discardableResult
    func put(_ key: String, _ bytes: [UInt8]) throws -> String {
        try state.withLock { state in
            guard state.bytes + bytes.count <= state.bytesMax else { throw ObjectStoreError("full") }
            guard key.split(separator: ".").contains("segment") else { return }
            guard state.partsLeft > 0 else { throw ObjectStoreError("timeout") }
            state.partsLeft -= 1
        }
        try request { $0.objects[key] = (bytes, $0.now / 1_000_000) }
        return etag(of: bytes)
    }

    func delete(_ key: String) throws { try request { $0.objects[key] = nil } }

    func get(_ key: String, bytesMax: Int, range: Range<Int>?) throws -> [UInt8]? {
        guard !state.withLock({ $0.refused.contains(key) }) else {
            throw ObjectStoreError("status 403 InvalidObjectState", concernsOneObject: true)
        }
        return try request { state in
            state.downloadCount += 1
            guard var bytes = state.objects[key]?.bytes else { return nil }
            if let range, !state.ignoresRanges { bytes = Array(bytes[range.clamped(to: bytes.indices)]) }
            state.downloadedBytes += bytes.count
            return bytes
        }
    }

    func list(prefix: String) throws -> [ListedObject] {
        try request { $0.objects }.filter { $0.key.hasPrefix(prefix) }.map {
            ListedObject(
                name: String($0.key.dropFirst(prefix.count)), modified: $0.value.modified,
                etag: etag(of: $0.value.bytes))
        }
    }

    private func etag(of bytes: [UInt8]) -> String { "\(checksum([state.withLock { $0.etagSalt }] + bytes))" }

    private func request<Response: Sendable>(_ body: (inout State) -> Response) throws -> Response {
        try state.withLock { state in
            state.requestsLeft -= 1
            if state.requestsLeft >= 0 { return body(&state) }
            if state.failsLate { _ = body(&state) }
            throw ObjectStoreError("unreachable")
        }
    }

    /// - Parameter clockError: of the process, compared with the bucket.
    func attach(
        _ store: HistoryStore, _ writer: SegmentWriter, uploadsPayload: Bool = false, cacheBytes: Int = 0,
        retention: Int64? = nil, override: Int? = nil, clockError: Int64 = 0
    ) -> HistoryBucket {
        var configuration = HistoryBucket.Configuration(self)
        configuration.uploadsPayload = uploadsPayload
        configuration.cacheBytes = cacheBytes
        configuration.retentionOverride = override
        configuration.partBytes = state.withLock { $0.partBytes }
        configuration.deletionDelay = 0
        configuration.catalogLifetime = 0
        if retention != nil { configuration.auditInterval = 0 }
        let bucket = HistoryBucket(
            configuration, directory: writer.directory, claim: writer.claim, retention: retention, logger: silentLogger
        ) { self.state.withLock { $0.now } + clockError }
        store.archives = bucket
        return bucket
    }
}

let silentLogger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }

func removeDirectory(_ path: String) {
    for name in fileNames(in: path) + [DirectoryLock.fileName] { remove("\(path)/\(name)") }
    rmdir(path)
}

final class BucketProcess {
    let path = "/dev/shm/weir-bucket-\(UInt64.random(in: 0 ... .max))"
    let history = RecordedHistory()
    let writer: SegmentWriter
    let bucket: HistoryBucket

    init(
        _ objects: MemoryBucket, files: [String: [UInt8]] = [:], cacheBytes: Int = 0, retention: Int64? = nil,
        override: Int? = nil,
        clockError: Int64 = 0, diskMax: Int = 4 << 20,
        begin: (HistoryStore) -> Void = { $0.beginOwnershipOfAllShards() }
    ) throws {
        let directory = try DataDirectory(path: path, shared: true)
        for (name, bytes) in files { try directory.create(name).writeAll(bytes) }
        writer = try SegmentWriter(
            path: path, bytesMax: diskMax, writesPayload: true, store: history.store, logger: silentLogger)
        begin(history.store)
        bucket = objects.attach(
            history.store, writer, cacheBytes: cacheBytes, retention: retention, override: override,
            clockError: clockError)
    }

    deinit { removeDirectory(path) }

    func files() throws -> [String: [UInt8]] {
        try fileNames(in: path).reduce(into: [:]) {
            $0[$1] = try Descriptor.file(path: "\(path)/\($1)").readAll(sizeMax: 1 << 24)
        }
    }

    @discardableResult
    func upload() -> Bool {
        writer.flush(isLast: true)
        return bucket.synchronize(history.store)
    }
}
