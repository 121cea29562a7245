// The files of a history directory at one moment, as a backup reads them. It delays no write: segments only grow,
// replaced files stay readable through their descriptors, and the index comes last, without what was evicted.

internal import DataFiles
internal import History

struct DirectorySnapshot: Sendable {
    private enum Source: Sendable {
        case segment(Segment, layer: Int)
        case file(name: String, Descriptor, remaining: Range<Int>)
        case index
        case bytes(name: String, ArraySlice<UInt8>)
    }

    private let files: SegmentFiles
    private var index: SegmentIndex
    /// The next one last.
    private var sources: [Source]

    /// No write may overlap with this.
    init(_ reader: SegmentReader, in directory: DataDirectory, includesSamples: Bool) throws {
        guard let files = reader.files as? SegmentFiles else { fatalError("BUG: a backup of an archive") }
        self.files = files
        index = reader.index
        for layer in 0..<Layer.count where !includesSamples && !Layer.hasCounters(layer) {
            index.segments[layer] = []
            index.missing[layer] = Intervals(0..<historyTimeMax)
        }
        let segments: [Source] = index.segments.enumerated().flatMap { layer, segments in
            segments.map { Source.segment($0, layer: layer) }
        }
        let details: [Source] = try DetailFile.allCases.flatMap(\.fileNames).compactMap { name in
            try Self.source(name) { () throws(SystemError) in try directory.open(name) }
        }
        sources = (details + segments + [.index]).reversed()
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
