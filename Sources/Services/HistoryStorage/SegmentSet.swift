// The segments of a directory while they are written: appends to them, and removes them within the size limit and the
// retention period. Nothing is final until `commit` has written the index.

internal import Clocks
internal import DataFiles
internal import History
internal import Logging

struct SegmentSet {
    /// A sequence of segments. A journal has the entries that await compaction, in small batches.
    struct SegmentSequence: Hashable {
        let layer: Int
        var isJournal = false
    }

    let directory: DataDirectory
    let bytesMax: Int
    let sizes: SegmentSizes
    let damage: DirectoryDamage
    var index: SegmentIndex
    /// The size of the index when it was last written.
    private(set) var indexBytes = 0
    private(set) var files: SegmentFiles
    private let logger: Logger
    private var budget: DiskBudget
    /// The last segment of each sequence, while it grows.
    private var open: [SegmentSequence: (number: Int, file: Descriptor)] = [:]
    /// Segments that have left the index. Those that others replace stay until the index on disk lists these.
    private var evicted: [Int] = [], replaced: [Int] = []
    private var hasReportedLowSpace = false
    private var lastDiskLimit: Int = .max
    /// Whether the directory was written with a higher limit. Lowering that must not delete bills before anyone could
    /// react to the incident, so protected usage then stays beyond it.
    private var isLimitLowered: Bool = false
    private var lastAudit = monotonicNow

    /// The limit for the batches of one segment, which a scan walks through.
    static let batchesMax = 4_096
    static let batchesPerWriteMax = 16
    private static let auditInterval: Int64 = 30_000_000_000

    /// Throws if the directory cannot be used at all.
    init(path: String, bytesMax: Int, logger: Logger) throws {
        (self.bytesMax, self.logger) = (bytesMax, logger)
        directory = try DataDirectory(path: path)
        try FormatVersion.check(directory: path)
        damage = DirectoryDamage(path: directory.path, logger: logger)
        files = SegmentFiles(directory, damage: damage)
        MergeFile.removeAll(in: directory)
        index = try SegmentIndex.recover(directory, logger: logger)
        budget = DiskBudget(directory, bytes: index.fileBytes)
        sizes = SegmentSizes(capacity: min(bytesMax, budget.totalBytes))
        lastDiskLimit = diskLimit
        isLimitLowered = index.fileBytes > bytesMax
        audit()
    }

    /// Finds deleted segments before a query needs them, and writes the format version if it is missing.
    private mutating func audit() {
        lastAudit = monotonicNow
        activity.write { directory.recordFormatVersion() }
        damage.prune(to: index)
        let present = Set(listing)
        for segment in index.segments.joined() where !present.contains(segment.name) {
            // The listing is empty if it fails.
            do { _ = try activity.write { try directory.open(segment.name) } } catch {
                damage.note(error, reading: segment.name)
            }
        }
    }

    /// Each file operation is timed by itself, so that a slow disk does not count as one that hangs.
    var activity: DiskActivity { damage.activity }

    private var listing: [String] { activity.write { fileNames(in: directory.path) } }

    private func checkRoom(for bytes: Int) throws(StoreError) {
        try activity.write { () throws(StoreError) in try budget.checkRoom(for: bytes) }
    }

    private func removeFile(_ name: String) throws { try activity.write { try directory.remove(name) } }

    /// The size to which the disk lets the history grow now.
    var diskLimit: Int {
        activity.write { budget.limit(at: index.fileBytes, fileCount: index.segments.joined().count) }
    }

    func reader(error: String?) -> SegmentReader {
        SegmentReader(
            files: files, index: index, bytesMax: bytesMax, diskLimit: lastDiskLimit, writeError: error, damage: damage)
    }

    // MARK: Writing

    /// Lets writing continue if the directory or its files were deleted. They stay in the index, so queries report
    /// them as gaps until they are restored from a bucket.
    /// - Returns: whether anything was deleted.
    mutating func recoverFromDeletion() throws(StoreError) -> Bool {
        let deleted = open.filter { entry in activity.write { entry.value.file.isDeleted } }.keys
        for sequence in deleted { close(sequence) }
        let wasDeleted = try activity.write(directory.recreateIfDeleted) || !deleted.isEmpty
        if wasDeleted || monotonicNow - lastAudit > SegmentSet.auditInterval { audit() }
        guard wasDeleted else { return false }
        logger.error(
            "Files of the history were deleted or replaced; recording continues in new files",
            metadata: ["directory": "\(directory.path)"])
        return true
    }

    /// Writes all of them or none, and waits for the disk only once.
    /// - Returns: the number of the segment.
    @discardableResult
    mutating func append(_ chunks: [EncodedChunk], to sequence: SegmentSequence) throws(StoreError) -> Int {
        precondition(
            (1...SegmentSet.batchesPerWriteMax).contains(chunks.count), "BUG: a write has no batch, or too many")
        return try append(batches: chunks.map { (BatchHeader.batch(of: $0), $0.extent) }, to: sequence)
    }

    /// Appends a copy of the index to a segment. A journal is best, because it is deleted soon.
    mutating func appendCheckpoint() throws(StoreError) {
        let sequence = open.keys.min { ($0.isJournal ? 0 : 1, $0.layer) < ($1.isJournal ? 0 : 1, $1.layer) }
        var checkpoint = index
        if sequence == nil { checkpoint.nextNumber += 1 }
        _ = try append(
            batches: [(BatchHeader.checkpoint(VersionedFile.bytes(checkpoint.wireBytes)), nil)],
            to: sequence ?? SegmentSequence(layer: Layer.ports.lowerBound))
    }

    private mutating func append(batches: [(bytes: [UInt8], extent: Extent?)], to sequence: SegmentSequence)
        throws(StoreError)
        -> Int
    {
        let bytes = batches.reduce(into: [UInt8]()) { $0 += $1.bytes }
        try checkRoom(for: bytes.count)
        // After an error the file may end with a part of a batch, so it is not continued.
        let current = open.removeValue(forKey: sequence)
        let number = current?.number ?? takeNumber()
        let file = try write(bytes, to: number, file: current?.file)
        let layer = sequence.layer
        if current == nil {
            index.segments[layer].append(
                Segment(number: number, extent: Extent(interval: index.until..<index.until, bytes: 0, exemptLevels: 0)))
        }
        guard let position = index.segments[layer].lastIndex(where: { $0.number == number }) else {
            fatalError("BUG: an unlisted segment is open")
        }
        for batch in batches { index.segments[layer][position].add(batchBytes: batch.bytes.count, batch.extent) }
        let segment = index.segments[layer][position]
        if segment.fileBytes < sizes.segmentBytes,
            segment.batchCount + SegmentSet.batchesPerWriteMax <= SegmentSet.batchesMax
        {
            open[sequence] = (number, file)
        }
        return number
    }

    private mutating func takeNumber() -> Int {
        index.nextNumber += 1
        return index.nextNumber - 1
    }

    /// - Parameter existing: nil to create the file.
    private func write(_ bytes: [UInt8], to number: Int, file existing: Descriptor?) throws(StoreError) -> Descriptor {
        do throws(SystemError) {
            let file = try activity.write { () throws(SystemError) in
                if let existing { existing } else { try directory.create(Segment.name(number)) }
            }
            try activity.write { () throws(SystemError) in try file.writeAll(bytes) }
            // The index must not list what a power failure can still lose.
            try activity.write(file.synchronize)
            return file
        } catch {
            if existing == nil { try? removeFile(Segment.name(number)) }
            throw StoreError(cannot: "write", path: "\(directory.path)/\(Segment.name(number))", error)
        }
    }

    mutating func close(_ sequence: SegmentSequence) { open[sequence] = nil }

    /// Writes the index.
    /// - Parameter publish: called before files are deleted, whether or not the index could be written.
    mutating func commit(publish: (SegmentSet, StoreError?) -> Void) {
        var failure: StoreError?
        do {
            indexBytes = try index.write(to: directory, activity: activity)
            files = files.replacing(replaced.map(Segment.name))
        } catch {
            failure = error
        }
        publish(self, failure)
        let deleted = exchange(&evicted, with: []) + (failure == nil ? exchange(&replaced, with: []) : [])
        for number in deleted { try? removeFile(Segment.name(number)) }
        // A full disk may have room for the index only now. The old one would report those files as missing.
        if failure != nil, !deleted.isEmpty { commit(publish: publish) }
    }

    // MARK: Merging

    func openSegment(of sequence: SegmentSequence) -> Segment? {
        index.segments[sequence.layer].last { $0.number == open[sequence]?.number }
    }

    /// The newest segment comes first: it is queried most, and retained longest.
    func nextMerge(by policy: MergePolicy, except spared: Set<Int>) -> SegmentMerge? {
        let spared = spared.union(open.values.map(\.number)).union(damage.numbers)
        let merges = Layer.samples.compactMap { layer in
            index.segments[layer].last { policy.isDue($0, at: index.until) && !spared.contains($0.number) }.map {
                SegmentMerge(layer: layer, source: $0, files: files, directory: directory, limits: policy.limits)
            }
        }
        return merges.max { $0.source.extent.interval.upperBound < $1.source.extent.interval.upperBound }
    }

    /// Replaces the source of a merge, unless it has been removed meanwhile.
    mutating func install(_ outputs: [SegmentMerge.Output], of merge: SegmentMerge) throws {
        let (layer, source) = (merge.layer, merge.source.number)
        guard let position = index.segments[layer].firstIndex(where: { $0.number == source }) else { return }
        let merged = outputs.map {
            Segment(number: takeNumber(), extent: $0.extent, fileBytes: $0.file.byteCount, batchCount: 1)
        }
        // With their numbers in the index, recovery deletes the files instead of preserving them as damaged.
        try index.write(to: directory, activity: activity)
        do {
            for (output, segment) in zip(outputs, merged) {
                try activity.write { try directory.rename(output.file.name, to: segment.name) }
            }
        } catch {
            evicted += merged.map(\.number)
            throw error
        }
        index.segments[layer].insert(contentsOf: merged, at: position)
        removeReplaced([source], of: layer)
    }

    // MARK: Removing

    /// Removes segments whose entries are in others now.
    mutating func removeReplaced(_ numbers: Set<Int>, of layer: Int) {
        replaced += remove(of: layer) { numbers.contains($0.number) }
    }

    private mutating func remove(of layer: Int, where isRemoved: (Segment) -> Bool) -> [Int] {
        let numbers = index.segments[layer].filter(isRemoved).map(\.number)
        index.segments[layer].removeAll(where: isRemoved)
        open = open.filter { !numbers.contains($0.value.number) }
        return numbers
    }

    /// Removes the oldest segments until the history is within its own limit, with room for a checkpoint, and that of
    /// the disk.
    mutating func shrink(diskLimit: Int, _ protection: UsageProtection) {
        lastDiskLimit = diskLimit
        let limit = bytesMax - min(BatchHeader.checkpoint(index.wireBytes).count + 64, bytesMax / 2)
        while layerBytes.reduce(0, +) > max(limit, bytesMin(protection)), let layer = layerToShrink(protection) {
            evictOldest(of: layer)
        }
        if index.fileBytes > diskLimit, !hasReportedLowSpace {
            hasReportedLowSpace = true
            logger.warning(
                "The disk has less room than history.disk.max; replacing the oldest segments of the history",
                metadata: ["directory": "\(directory.path)", "limitBytes": "\(diskLimit)"])
        }
        while index.fileBytes > diskLimit, let layer = layerToShrinkOnFullDisk(protection) { evictOldest(of: layer) }
        budget.note(bytes: index.fileBytes)
    }

    private var layerBytes: [Int] { index.segments.map { $0.reduce(0) { $0 + chargedBytes(of: $1) } } }

    private func chargedBytes(of segment: Segment) -> Int { max(segment.fileBytes, sizes.chargedBytesMin) }

    private func chargedOldest(of layer: Int) -> Layer.Oldest? {
        index.segments[layer].first.map { (chargedBytes(of: $0), $0.extent.interval.upperBound) }
    }

    /// What a lowered limit leaves: the protected usage, and the usual room for everything else.
    private func bytesMin(_ protection: UsageProtection) -> Int {
        guard isLimitLowered else { return 0 }
        let others: Int = Int(Double(bytesMax) * (1 - UsageProtection.directoryShare))
        return protection.protectedBytes(of: layerBytes, oldest: chargedOldest) + others
    }

    private var protectedBytesMax: Int {
        Int(Double(isLimitLowered ? lastDiskLimit : min(bytesMax, lastDiskLimit)) * UsageProtection.directoryShare)
    }

    private func layerToShrink(_ protection: UsageProtection) -> Int? {
        protection.layerToShrink(bytes: layerBytes, protectedBytesMax: protectedBytesMax, oldest: chargedOldest)
    }

    /// The newest segment of each layer stays, unless that would cost usage. Without room even for those, writing
    /// fails, which is reported.
    private func layerToShrinkOnFullDisk(_ protection: UsageProtection) -> Int? {
        func oldest(of layer: Int) -> Layer.Oldest? {
            index.segments[layer].first.map { ($0.fileBytes, $0.extent.interval.upperBound) }
        }
        let bytes: [Int] = index.segments.map { $0.dropLast().reduce(0) { $0 + $1.fileBytes } }
        guard let layer = protection.layerToShrink(bytes: bytes, protectedBytesMax: protectedBytesMax, oldest: oldest)
        else { return nil }
        return protection.protects(layer, bytes: bytes, oldest: oldest) ? layerToShrink(protection) : layer
    }

    private mutating func evictOldest(of layer: Int) {
        guard let oldest = index.segments[layer].first else { fatalError("BUG: an empty layer must shrink") }
        evicted += remove(of: layer) { $0.number == oldest.number }
        if oldest.extent.bytes > 0 { index.missing[layer].insert(0..<oldest.extent.interval.upperBound) }
    }

    /// Removes the segments that end before a stored time. This needs no room on the disk.
    mutating func expireSegments(before time: Int64) {
        for layer in 0..<Layer.count {
            let time = index.metadata.expiry(of: layer, at: time)
            index.missing[layer].insert(0..<time)
            evicted += remove(of: layer) { $0.extent.interval.upperBound <= time }
        }
    }

    /// Replaces the segments that begin before a stored time by copies without their expired batches.
    mutating func expireBatches(before time: Int64, sparing spared: Set<Int>) throws(StoreError) {
        for layer in 0..<Layer.count {
            let time = index.metadata.expiry(of: layer, at: time)
            for segment in index.segments[layer]
            where segment.extent.interval.lowerBound < time && !spared.contains(segment.number) {
                // A single batch, such as that of a merge, can only expire with its segment.
                guard segment.batchCount > 1 else { continue }
                let copy = try copy(segment, of: layer, from: time)
                if copy.fileBytes > 0,
                    let position = index.segments[layer].firstIndex(where: { $0.number == segment.number })
                {
                    index.segments[layer].insert(copy, at: position)
                }
                removeReplaced([segment.number], of: layer)
            }
        }
    }

    private mutating func copy(_ segment: Segment, of layer: Int, from time: Int64) throws(StoreError) -> Segment {
        try checkRoom(for: segment.fileBytes)
        var retained: [(file: SegmentFile, batch: SegmentFile.Batch)] = []
        var failure: SystemError?
        func note(_ error: any Error) { failure = error as? SystemError }
        let scan = SegmentScan(segment: segment)
        let unreadable = scan.forEachBatch(of: layer, in: files, onError: note) { file, batch, _ in
            if batch.header.interval.upperBound > time { retained.append((file, batch)) }
            return true
        }
        // Only damage is a reason to lose batches.
        if let error = failure.map({ StoreError(cannot: "read", path: "\(directory.path)/\(segment.name)", $0) }),
            error.reason != .notFound
        {
            throw error
        }
        var copy = Segment(number: takeNumber(), extent: Extent(interval: time..<time, bytes: 0, exemptLevels: 0))
        var target: Descriptor?
        var bytes: [UInt8] = []
        do throws(StoreError) {
            for (position, (file, batch)) in retained.enumerated() {
                guard let stored = try? file.bytes(of: batch) else {
                    throw StoreError(.system, "cannot read \(directory.path)/\(segment.name)")
                }
                var extent = segment.extent
                extent.interval = batch.header.interval.clamped(to: extent.interval)
                extent.bytes = max(1, (try? file.frames(of: batch))?.reduce(0) { $0 + $1.summary.bytes } ?? 0)
                copy.add(batchBytes: stored.count, extent)
                bytes += stored
                guard bytes.count >= 1 << 20 || position == retained.count - 1 else { continue }
                (target, bytes) = (try write(bytes, to: copy.number, file: target), [])
            }
        } catch {
            try? removeFile(copy.name)
            throw error
        }
        index.missing[layer].formUnion(unreadable)
        return copy
    }

    /// Deletes the segments that recovery has renamed, if they were last written before a time of the clock.
    func expireRenamed(before time: Int64) {
        for name in listing
        where name.split(separator: ".").dropFirst().joined(separator: ".").hasPrefix("segment.damaged-") {
            guard let file = FileIdentity(path: "\(directory.path)/\(name)"),
                file.modifiedSeconds < time / 1_000_000_000,
                (try? removeFile(name)) != nil
            else { continue }
            logger.notice(
                "Deleted a renamed segment that is older than history.retention",
                metadata: ["file": "\(directory.path)/\(name)"])
        }
    }
}
