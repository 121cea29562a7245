// Writes the history to its directory. It only copies what is in memory anyway, so a slow or full disk never delays
// ingest: what is evicted before it could be written is recorded as missing.
//
// A chunk compresses well only if it is large, which may take minutes. Meanwhile its entries go to a journal, which the
// chunk replaces. After a crash, the journal stays as an ordinary segment.

internal import DataFiles
internal import History
internal import Logging
internal import Synchronization
internal import Wire

/// Used by one thread at a time.
final class SegmentWriter {
    struct Journal {
        /// That of the chunk that will replace it.
        var generation = 0
        var numbers: Set<Int> = []
    }

    /// As at the start. It is checked even without a bucket, since one may be used again later.
    let claim: ArchiveClaim
    var mergePolicy: MergePolicy
    private let store: HistoryStore
    private let writesPayload: Bool
    private let logger: Logger
    private let encoder: ParallelEncoder
    private var segments: SegmentSet
    private var journals = Array(repeating: Journal(), count: Layer.count)
    /// The state at the last checkpoint.
    private var checkpoint = (numbers: Set<Int>(), fileBytes: 0, serial: 0)
    private var profilesVersion: Int? = 0
    /// The IDs of the pages in each file of facts.
    private var savedFacts: [DetailFile: Set<UInt64>] = [:]
    private var flushesUntilCoverage = 0
    private var clusterID: String?
    private var error: String?

    /// The coverage is written as a whole, so a larger one is written less often.
    private static let coverageBytesPerFlush = 64 << 10
    private static let flushesPerCheckpoint = 15
    /// Old segments are evicted only after a write, and no later flush follows the last one.
    private static let lastAttemptsMax = 8

    /// Continues the history that the directory has. Throws if the directory cannot be used at all.
    init(
        path: String, bytesMax: Int, writesPayload: Bool, store: HistoryStore, threads: any ParallelWork = SerialWork(),
        retention: Int64? = nil, logger: Logger
    ) throws {
        encoder = ParallelEncoder(threads)
        self.store = store
        self.writesPayload = writesPayload
        self.logger = logger
        segments = try SegmentSet(path: path, bytesMax: bytesMax, logger: logger)
        mergePolicy = MergePolicy(segments.sizes, retention: retention, workingBytes: store.workingBytes)
        claim = try ArchiveClaim(in: segments.directory, index: segments.index)
        let damaged = store.restore(segments.reader(error: nil), logger: logger) { try $0.read(from: directory) }
        segments.damage.note(lost: damaged)
        // The directory may lack a copy.
        if segments.index.until > 0 { profilesVersion = nil }
        reportMissingFactJournal()
    }

    /// A missing journal opens no incident: a directory of release 0.4 has none, nor has one that never held facts.
    private func reportMissingFactJournal() {
        let file = DetailFile.factJournal
        guard segments.index.until > 0, file.isMissing(from: directory) else { return }
        logger.notice(
            "The history has no fact journal; it was deleted or never written",
            metadata: ["file": "\(directory.path)/\(file.rawValue)", "effect": "\(file.effectOfLoss)"])
    }

    var directory: DataDirectory { segments.directory }
    var activity: DiskActivity { segments.activity }
    var sizes: SegmentSizes { segments.sizes }
    var indexBytes: Int { segments.indexBytes }
    var hasFailed: Bool { error != nil }
    var unsaved: UnsavedHistory { store.unsaved(withOriginals: writesPayload) }

    /// - Parameter expiry: a time of the clock, to delete what the store has expired by then.
    func flush(isLast: Bool = false, expiry: Int64? = nil) {
        let damage = segments.damage
        for _ in 0..<(isLast ? Self.lastAttemptsMax : 1) {
            let missing = segments.index.missing
            damage.whileWriting { flushExclusively(isLast: isLast, expiry: expiry) }
            let mayHaveMadeRoom = segments.index.missing != missing
            guard hasFailed, mayHaveMadeRoom else { return }
        }
    }

    func store(clusterID: String) throws(StoreError) {
        self.clusterID = clusterID
        try writeClusterID()
    }

    private func writeClusterID() throws(StoreError) {
        guard let clusterID else { return }
        try activity.write { () throws(StoreError) in try ClusterIDFile.write(clusterID, in: directory) }
    }

    /// Writes nothing else. A directory without a history has no past that facts could describe, and stays empty.
    func flushFacts() {
        guard segments.index.until > 0 else { return }
        segments.damage.whileWriting {
            var failure: StoreError?
            do throws(StoreError) {
                try activity.write(directory.ensureLocked)
                try writeFacts()
            } catch {
                failure = error
            }
            publish(failure)
        }
    }

    private func publish(_ failure: StoreError?) {
        report(failure)
        store.publish(segments.reader(error: error), including: [])
    }

    private func flushExclusively(isLast: Bool, expiry: Int64?) {
        do { try activity.write(directory.ensureLocked) } catch { return publish(error) }
        // Enough entries for a good chunk are not encoded twice.
        let enough = min(store.stagingBytes / 2, 2 << 20)
        store.compact { isLast || expiry != nil || $0.reduce(0) { $0 + $1.unjournaled.range.count } >= enough }
        let unsaved = unsaved
        let diskLimit = segments.diskLimit
        var failure: StoreError?
        func attempt(_ body: () throws(StoreError) -> Void) { do { try body() } catch { failure = failure ?? error } }
        segments.index.serial += 1
        attempt { () throws(StoreError) in
            guard try segments.recoverFromDeletion() else { return }
            profilesVersion = nil
            savedFacts = [:]
        }
        // The file may have been deleted, and without it any cluster would accept this directory.
        attempt(writeClusterID)
        attempt { () throws(StoreError) in try write(unsaved) }
        if let expiry {
            let time = unsaved.metadata.expiredUntil
            let bytesBefore = segments.index.fileBytes
            segments.expireSegments(before: time)
            segments.expireRenamed(before: expiry)
            attempt { () throws(StoreError) in
                try segments.expireBatches(before: time, sparing: journalNumbers)
            }
            reportExpiry(bytes: bytesBefore - segments.index.fileBytes)
        }
        segments.shrink(diskLimit: diskLimit, unsaved.usageProtection)
        attempt { () throws(StoreError) in try writeCheckpoint(isDue: isLast) }
        attempt(writeProfiles)
        attempt(writeFacts)
        attempt { () throws(StoreError) in try writeCoverage(isDue: isLast || expiry != nil) }
        commit(after: failure, including: unsaved.layers.map(\.lost))
    }

    private func commit(after failure: StoreError?, including lost: [Intervals] = []) {
        segments.commit { committed, indexFailure in
            report(failure ?? indexFailure)
            store.publish(committed.reader(error: error), including: lost)
        }
    }

    private var journalNumbers: Set<Int> { Set(journals.flatMap(\.numbers)) }

    func nextMerge(except spared: Set<Int> = []) -> SegmentMerge? {
        hasFailed ? nil : segments.nextMerge(by: mergePolicy, except: spared.union(journalNumbers))
    }

    /// Does nothing while writing fails. The merge is then repeated later.
    func install(_ outputs: [SegmentMerge.Output], of merge: SegmentMerge) throws {
        guard !hasFailed else { return }
        let damage = segments.damage
        try damage.whileWriting {
            try segments.install(outputs, of: merge)
            segments.index.serial += 1
            var failure: StoreError?
            do throws(StoreError) { try writeCheckpoint(isDue: false) } catch { failure = error }
            commit(after: failure)
        }
    }

    /// The history after the latest flush, with what that could not write.
    func snapshot(of scope: BackupScope) throws -> DirectorySnapshot {
        // Another process may have changed the files.
        try directory.ensureLocked()
        var snapshot = try DirectorySnapshot(segments, includesSamples: scope.includesSamples)
        if hasFailed { snapshot.add(unsaved, of: store, journals: journals, encoder: encoder) }
        if let time = scope.replayTime, let idle = store.idleMetadata(through: time) {
            snapshot.describe(by: idle, until: time + 1)
        }
        return snapshot
    }

    private func reportExpiry(bytes: Int) {
        guard bytes > 0 else { return }
        logger.notice(
            "Deleting data that is older than history.retention",
            metadata: ["directory": "\(directory.path)", "bytes": "\(bytes)"])
    }

    private func report(_ failure: StoreError?) {
        if let failure, error == nil {
            logger.error("Failed to write the history; it continues in memory", metadata: ["error": "\(failure)"])
        } else if failure == nil, error != nil {
            logger.notice("Writing the history has resumed")
        }
        error = failure?.message
    }

    private func write(_ unsaved: UnsavedHistory) throws(StoreError) {
        for layer in 0..<Layer.count {
            segments.index.missing[layer].formUnion(unsaved.layers[layer].lost)
            if Layer.isOriginal(layer), !writesPayload {
                segments.index.missing[layer].formUnion(Intervals(from: segments.index.until, to: unsaved.until))
            }
        }
        // If the room runs out, the coarse layers matter most.
        for (layer, contents) in unsaved.layers.enumerated().reversed() {
            try write(blocks: contents.blocks, to: layer)
            try write(chunks: contents.chunks, to: layer)
            try writeJournal(contents, of: layer)
        }
        (segments.index.until, segments.index.metadata) = (unsaved.until, unsaved.metadata)
    }

    private func write(blocks: [Unsaved<Block>], to layer: Int) throws(StoreError) {
        var slices: [BlockSlice] = []
        var bytes = 0
        let batchBytes = min(
            2 * sizes.segmentBytes, max(1 << 20, store.workingBytes / 8) * encoder.partsMax, 16 << 20)
        for (number, unsaved) in blocks.enumerated() {
            if let block = unsaved.content {
                slices.append(BlockSlice(block, from: block.persistedBytes.load(ordering: .relaxed)))
                bytes += unsaved.byteCount
            } else {
                segments.index.missing[layer].insert(unsaved.interval)
            }
            guard bytes >= batchBytes || number == blocks.count - 1 else { continue }
            if let chunk = encoder.encode(slices, as: .entries, parts: encoder.partsMax) {
                try segments.append([chunk], to: SegmentSet.SegmentSequence(layer: layer))
            }
            for slice in slices { slice.block.persistedBytes.store(slice.range.upperBound, ordering: .relaxed) }
            (slices, bytes) = ([], 0)
        }
    }

    private func write(chunks: [Unsaved<Chunk>], to layer: Int) throws(StoreError) {
        var group: [Chunk] = []
        var bytes = 0
        for unsaved in chunks {
            guard let chunk = unsaved.content else {
                segments.index.missing[layer].insert(unsaved.interval)
                continue
            }
            group.append(chunk)
            bytes += unsaved.byteCount
            guard bytes >= groupBytesMax || group.count == SegmentSet.batchesPerWriteMax else { continue }
            try write(group: exchange(&group, with: []), to: layer)
            bytes = 0
        }
        if !group.isEmpty { try write(group: group, to: layer) }
    }

    /// A large server makes more chunks per second than a disk can synchronize one by one.
    private var groupBytesMax: Int { min(sizes.segmentBytes, store.workingBytes) / 4 }

    private func write(group: [Chunk], to layer: Int) throws(StoreError) {
        let sequence = SegmentSet.SegmentSequence(layer: layer)
        let chunks = group.map(\.encoded)
        if Layer.samples.contains(layer), let window = segments.openSegment(of: sequence) {
            let added = chunks.dropFirst().reduce(chunks[0].extent) { $0.adding($1.extent) }
            if mergePolicy.isComplete(window, before: added) { segments.close(sequence) }
        }
        try segments.append(chunks, to: sequence)
        for chunk in group {
            chunk.isPersisted.store(true, ordering: .relaxed)
            if chunk.generation == journals[layer].generation {
                segments.removeReplaced(journals[layer].numbers, of: layer)
            }
        }
    }

    private func writeJournal(_ contents: UnsavedLayer, of layer: Int) throws(StoreError) {
        let sequence = SegmentSet.SegmentSequence(layer: layer, isJournal: true)
        if journals[layer].generation != contents.generation {
            segments.close(sequence)
            journals[layer] = Journal(generation: contents.generation)
        }
        guard let chunk = encoder.encode(contents.pending, as: Layer.encoding(of: layer)) else { return }
        journals[layer].numbers.insert(try segments.append([chunk], to: sequence))
        for slice in contents.pending { slice.block.journaledBytes.store(slice.range.upperBound, ordering: .relaxed) }
    }

    /// A checkpoint is due whenever the last one lists other segments.
    private func writeCheckpoint(isDue: Bool) throws(StoreError) {
        var numbers: Set<Int> { Set(segments.index.segments.joined().map(\.number)) }
        let isStale =
            segments.index.fileBytes != checkpoint.fileBytes
            && segments.index.serial - checkpoint.serial >= SegmentWriter.flushesPerCheckpoint
        guard !numbers.isEmpty, isDue || isStale || numbers != checkpoint.numbers else { return }
        try segments.appendCheckpoint()
        checkpoint = (numbers, segments.index.fileBytes, segments.index.serial)
    }

    private func writeProfiles() throws(StoreError) {
        let profiles = store.profiles
        guard profiles.version != profilesVersion else { return }
        try replace(.ports, with: profiles.storedPorts)
        try replace(.names, with: profiles.wireBytes)
        profilesVersion = profiles.version
    }

    var hasUnsavedFacts: Bool { Set(store.factPages.map(\.id)) != Set(savedFacts.values.joined()) }

    private func writeFacts() throws(StoreError) {
        let all = store.factPages
        for file in [DetailFile.facts, .factJournal] {
            let pages = all.filter { $0.isJournal == (file == .factJournal) }
            let ids = Set(pages.map(\.id))
            guard ids != savedFacts[file] ?? [] else { continue }
            try replace(file, with: pages.wireBytes)
            savedFacts[file] = ids
        }
    }

    private func writeCoverage(isDue: Bool) throws(StoreError) {
        flushesUntilCoverage -= 1
        guard isDue || flushesUntilCoverage < 0 else { return }
        let contents = store.storedCoverage
        flushesUntilCoverage = contents.count / SegmentWriter.coverageBytesPerFlush
        try replace(.coverage, with: contents)
    }

    private func replace(_ file: DetailFile, with contents: [UInt8]) throws(StoreError) {
        let bytes = VersionedFile.bytes(contents)
        for name in file.fileNames {
            try activity.write { () throws(StoreError) in try directory.replace(name, with: bytes, isPrivate: true) }
        }
    }
}
