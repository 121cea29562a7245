// The files of a history directory at one moment, as a backup reads them. It delays no write: segments only grow,
// replaced files stay readable through their descriptors, and the index comes last, without what was evicted.

internal import DataFiles
internal import History

struct DirectorySnapshot: Sendable {
    private enum Source: Sendable {
        case file(name: String, Descriptor, remaining: Range<Int>)
        case bytes(name: String, ArraySlice<UInt8>)
        case segment(Segment, layer: Int)
        case batch(UnwrittenBatch)
        case index
    }

    private let files: SegmentFiles
    private let sizes: SegmentSizes
    private let layers: [Int]
    /// Segments from this number on have no file.
    private let firstUnwritten: Int
    private var index: SegmentIndex
    /// The next one last.
    private var sources: [Source] = []

    /// No write may overlap with this.
    init(_ segments: SegmentSet, includesSamples: Bool) throws {
        files = segments.files
        sizes = segments.sizes
        layers = (0..<Layer.count).filter { includesSamples || Layer.hasCounters($0) }
        firstUnwritten = segments.index.nextNumber
        index = segments.index
        for layer in 0..<Layer.count where !layers.contains(layer) {
            index.segments[layer] = []
            index.missing[layer] = Intervals(0..<historyTimeMax)
        }
        let details: [Source] = try DetailFile.allCases.flatMap(\.fileNames).compactMap { name in
            try Self.source(name) { () throws(SystemError) in try segments.directory.open(name) }
        }
        sources = (details + listedSegments + [.index]).reversed()
    }

    private var listedSegments: [Source] {
        index.segments.enumerated().flatMap { layer, segments in segments.map { Source.segment($0, layer: layer) } }
    }

    /// Adds what a flush has failed to write, as that would have done. Call it before `next`.
    mutating func add(
        _ unsaved: UnsavedHistory, of store: HistoryStore, journals: [SegmentWriter.Journal], encoder: ParallelEncoder
    ) {
        var batches: [UnwrittenBatch] = []
        for layer in layers {
            let contents: UnsavedLayer = unsaved.layers[layer]
            index.missing[layer].formUnion(contents.lost)
            if Layer.isOriginal(layer) {
                // Their samples are in the compact layers too; only payload is lost.
                index.missing[layer].formUnion(Intervals(from: index.until, to: unsaved.until))
            }
            for one in contents.chunks {
                guard let chunk = one.content else {
                    index.missing[layer].insert(one.interval)
                    continue
                }
                batches.append(UnwrittenBatch(layer: layer) { chunk.encoded })
                guard chunk.generation == journals[layer].generation else { continue }
                index.segments[layer].removeAll { journals[layer].numbers.contains($0.number) }
            }
            if let pending = encoder.encode(contents.pending, as: Layer.encoding(of: layer)) {
                batches.append(UnwrittenBatch(layer: layer) { pending })
            }
        }
        describe(by: unsaved.metadata, until: unsaved.until)
        let details: [Source] = DetailFile.allCases.flatMap { file -> [Source] in
            let bytes: [UInt8] = VersionedFile.bytes(store.contents(of: file))
            return file.fileNames.map { Source.bytes(name: $0, bytes[...]) }
        }
        sources = (details + listedSegments + batches.map(Source.batch) + [.index]).reversed()
    }

    mutating func describe(by metadata: HistoryMetadata, until: Int64) {
        index.metadata = metadata
        index.until = until
    }

    /// nil if the file does not exist.
    private static func source(_ name: String, bytesMax: Int = .max, open: () throws(SystemError) -> Descriptor)
        throws(StoreError) -> Source?
    {
        do throws(SystemError) {
            let file: Descriptor = try open()
            return .file(name: name, file, remaining: 0..<min(bytesMax, try file.identity.sizeBytes))
        } catch {
            let failure: StoreError = StoreError(cannot: "read \(name)", error)
            guard failure.reason == .notFound else { throw failure }
            return nil
        }
    }

    /// nil after the last piece.
    mutating func next() throws -> BackupPiece? {
        while let source = sources.popLast() {
            switch source {
            case .segment(let segment, let layer): try open(segment, of: layer)
            case .file(let name, let file, let remaining): return try read(remaining, of: file, named: name)
            case .batch(let batch):
                let (name, bytes) = index.add(batch, from: firstUnwritten, sizes: sizes)
                sources.append(.bytes(name: name, bytes[...]))
            case .index:
                let bytes: [UInt8] = VersionedFile.bytes(index.wireBytes)
                sources += SegmentIndex.fileNames.map { Source.bytes(name: $0, bytes[...]) }
            case .bytes(let name, let bytes):
                let rest: ArraySlice<UInt8> = bytes.dropFirst(BackupPiece.bytesMax)
                if !rest.isEmpty { sources.append(.bytes(name: name, rest)) }
                return BackupPiece(file: name, bytes: Array(bytes.prefix(BackupPiece.bytesMax)))
            }
        }
        return nil
    }

    private mutating func open(_ segment: Segment, of layer: Int) throws {
        let source: Source? = try Self.source(segment.name, bytesMax: segment.fileBytes) {
            [files] () throws(SystemError) in try files.open(segment.name)
        }
        if let source { return sources.append(source) }
        index.segments[layer].removeAll { $0.number == segment.number }
        index.missing[layer].insert(segment.extent.interval)
    }

    private mutating func read(_ remaining: Range<Int>, of file: Descriptor, named name: String) throws -> BackupPiece {
        let count: Int = min(remaining.count, BackupPiece.bytesMax)
        let bytes: [UInt8]?
        do throws(SystemError) {
            bytes = try file.read(count, at: remaining.lowerBound)
        } catch {
            throw StoreError(cannot: "read \(name)", error)
        }
        guard let bytes else { throw StoreError(.damaged, "\(name) was truncated during the backup") }
        if count < remaining.count { sources.append(.file(name: name, file, remaining: remaining.dropFirst(count))) }
        return BackupPiece(file: name, bytes: bytes)
    }
}

extension Layer {
    /// Bills need all of these: the latest hours are not stored as usage yet.
    fileprivate static func hasCounters(_ layer: Int) -> Bool {
        [.polls, .rollups, .usage, .counters].contains(encoding(of: layer))
    }
}
