// The list of segments. It is replaced atomically after the segments have been written, so after a crash it describes a
// consistent state, and whatever the segments have beyond it is ignored.

internal import Bytes
internal import DataFiles
internal import History
internal import Wire

struct Segment: Sendable {
    let number: Int
    var extent: Extent
    var fileBytes = 0, batchCount = 0

    var name: String { Segment.name(number) }

    static func name(_ number: Int) -> String { "\(number).segment" }

    /// nil for other files.
    static func number(ofFile name: String) -> Int? {
        Int(name.prefix { $0 != "." }).flatMap { Segment.name($0) == name ? $0 : nil }
    }

    /// - Parameter entries: nil for a checkpoint.
    mutating func add(batchBytes: Int, _ entries: Extent?) {
        (fileBytes, batchCount) = (fileBytes + batchBytes, batchCount + 1)
        if let entries { extent = extent.bytes == 0 ? entries : extent.adding(entries) }
    }
}

struct SegmentIndex: Sendable {
    /// By layer, oldest first.
    var segments = [[Segment]](repeating: [], count: Layer.count)
    /// By layer: the times whose entries were deleted or never written.
    var missing = Array(repeating: Intervals(), count: Layer.count)
    /// The stored time up to which all layers have been written.
    var until: Int64 = 0
    var metadata = HistoryMetadata()
    var nextNumber = 1
    /// Counts the writes.
    var serial = 0

    static let fileNames = ["index", "index.backup"]

    var fileBytes: Int { segments.joined().reduce(0) { $0 + $1.fileBytes } }

    /// - Returns: the size of the file.
    @discardableResult
    func write(to directory: DataDirectory, activity: DiskActivity = DiskActivity()) throws(StoreError) -> Int {
        let bytes = VersionedFile.bytes(wireBytes)
        for name in SegmentIndex.fileNames {
            try activity.write { () throws(StoreError) in try directory.replace(name, with: bytes, isPrivate: true) }
        }
        return bytes.count
    }
}

/// A file with a version and a checksum. This envelope is the same in all versions.
struct VersionedFile {
    let format: Int
    let contents: [UInt8]

    static let version: UInt8 = 6
    static let bytesMax = 256 << 20

    static func bytes(_ contents: [UInt8]) -> [UInt8] {
        var bytes = [version] + contents
        bytes.append(bigEndian: checksum(bytes))
        return bytes
    }

    /// nil if the file does not exist.
    /// - Throws: `DamagedSegment`, or `StoreError` if the file cannot be read or is from a later version.
    init?(_ name: String, in directory: DataDirectory) throws {
        let reading: DataDirectory.Reading?
        do { reading = try directory.read(name, sizeMax: VersionedFile.bytesMax) } catch {
            throw StoreError(cannot: "read", path: "\(directory.path)/\(name)", error)
        }
        guard let reading else { return nil }
        guard case .bytes(let bytes) = reading else { throw DamagedSegment() }
        try self.init(bytes, path: directory.path)
    }

    init(_ bytes: [UInt8], path: String) throws {
        guard bytes.count > 4, try bytes.span.bytes.uint32(at: bytes.count - 4) == checksum(bytes.dropLast(4)) else {
            throw DamagedSegment()
        }
        guard (1...VersionedFile.version).contains(bytes[0]) else {
            throw StoreError(
                .unusable,
                "\(path) has history format \(bytes[0]), which this version cannot read; use another directory")
        }
        (format, contents) = (Int(bytes[0]), Array(bytes.dropFirst().dropLast(4)))
    }
}

extension Segment: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(interval: extent.interval)
        for number in [extent.bytes, extent.exemptLevels, number, fileBytes, batchCount] {
            writer.write(unsigned: UInt64(number))
        }
    }

    init(from reader: inout WireReader) throws(WireError) {
        extent = Extent(
            interval: try reader.interval(), bytes: try reader.quantity(), exemptLevels: try reader.quantity())
        number = try reader.quantity()
        fileBytes = try reader.quantity()
        batchCount = try reader.quantity()
    }
}

extension SegmentIndex {
    var wireBytes: [UInt8] {
        var writer = WireWriter()
        writer.write(segments)
        writer.write(missing)
        writer.write(until)
        metadata.encode(into: &writer)
        for number in [nextNumber, serial] { writer.write(unsigned: UInt64(number)) }
        return writer.bytes
    }

    init(_ file: VersionedFile) throws(DamagedSegment) {
        var reader = WireReader(file.contents)
        do throws(WireError) {
            segments = try reader.value()
            missing = try reader.value()
            until = try reader.value()
            metadata = try HistoryMetadata(from: &reader, format: file.format)
            if file.format > 1 { (nextNumber, serial) = (try reader.quantity(), try reader.quantity()) }
            try reader.finish()
        } catch {
            throw DamagedSegment()
        }
        nextNumber = segments.joined().reduce(nextNumber) { max($0, $1.number + 1) }
        let count =
            switch file.format {
            case 1: Layer.ports.upperBound
            case 2, 3: Layer.summaries.lowerBound
            case 4: Layer.checkpoints
            default: Layer.count
            }
        guard segments.count == count, missing.count == count, (0..<historyTimeMax).contains(until),
            max(nextNumber, serial) < 1 << 39
        else {
            throw DamagedSegment()
        }
        if count <= Layer.summaries.lowerBound { metadata.beginSummaries(at: until) }
        segments += repeatElement([], count: Layer.count - count)
        missing += repeatElement(Intervals(0..<until), count: Layer.count - count)
        if file.format < 5 {
            metadata.inferProvenance(extents: { [segments] in segments[$0].map(\.extent.interval) }, missing: missing)
        }
    }
}
