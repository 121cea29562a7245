// The list of segments. It is replaced atomically after the segments have been written, so after a crash it describes a consistent
// state, and whatever the segments have beyond it is ignored.

internal import Bytes
internal import DataFiles
internal import History
internal import Logging
internal import Wire

struct Segment: Sendable {
    let number: Int
    var extent: Extent
    var fileBytes = 0, batchCount = 0

    static let suffix = ".segment"

    var name: String { "\(number)\(Segment.suffix)" }
}

struct SegmentIndex: Sendable {
    /// By layer, oldest first.
    var segments = [[Segment]](repeating: [], count: Layer.count)
    /// By layer: the times whose entries were deleted or never written.
    var missing = Array(repeating: Intervals(), count: Layer.count)
    var until: Int64 = 0
    var metadata = HistoryMetadata()

    /// The index is written twice, because it cannot be rebuilt: segments do not show which shards were recorded when.
    static let fileNames = ["index", "index.backup"]

    var fileBytes: Int { segments.joined().reduce(0) { $0 + $1.fileBytes } }

    /// The first file that is intact; nil if there is none.
    static func read(in directory: DataDirectory, logger: Logger) throws -> SegmentIndex? {
        for name in fileNames {
            do {
                guard let index: SegmentIndex = try VersionedFile.read(name, in: directory) else { continue }
                if name != fileNames[0] {
                    logger.warning(
                        "The history's index is damaged or missing; using its backup", metadata: ["directory": "\(directory.path)"])
                }
                return index
            } catch is DamagedSegment {
                continue
            }
        }
        return nil
    }
}

/// A file with a version and a checksum. This envelope is the same in all versions.
enum VersionedFile {
    static let version: UInt8 = 1
    private static let bytesMax = 256 << 20

    static func write(_ value: some WireCodable, to name: String, in directory: DataDirectory) throws(StoreError) {
        var bytes = [version] + value.wireBytes
        bytes.append(bigEndian: checksum(bytes))
        try directory.replace(name, with: bytes, isPrivate: true)
    }

    /// nil if the file does not exist.
    /// - Throws: `DamagedSegment`, or `StoreError` if the file cannot be read or is from a later version.
    static func read<Value: WireCodable>(_ name: String, in directory: DataDirectory) throws -> Value? {
        let reading: DataDirectory.Reading?
        do { reading = try directory.read(name, sizeMax: bytesMax) } catch {
            throw StoreError(cannot: "read \(directory.path)/\(name)", error)
        }
        guard let reading else { return nil }
        guard case .bytes(let bytes) = reading, bytes.count > 4,
            try bytes.span.bytes.uint32(at: bytes.count - 4) == checksum(bytes.dropLast(4))
        else { throw DamagedSegment() }
        guard bytes[0] == version else {
            throw StoreError(
                .unusable, "\(directory.path) has history format \(bytes[0]), which this version cannot read; use another directory")
        }
        guard let value = try? Value(wireBytes: Array(bytes.dropFirst().dropLast(4))) else { throw DamagedSegment() }
        return value
    }
}

extension Segment: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(interval: extent.interval)
        for number in [extent.bytes, extent.rarity, number, fileBytes, batchCount] { writer.write(unsigned: UInt64(number)) }
    }

    init(from reader: inout WireReader) throws(WireError) {
        extent = Extent(interval: try reader.interval(), bytes: try reader.quantity(), rarity: try reader.quantity())
        number = try reader.quantity()
        fileBytes = try reader.quantity()
        batchCount = try reader.quantity()
    }
}

extension SegmentIndex: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(segments)
        writer.write(missing)
        writer.write(until)
        writer.write(metadata)
    }

    init(from reader: inout WireReader) throws(WireError) {
        segments = try reader.value()
        missing = try reader.value()
        until = try reader.value()
        metadata = try reader.value()
        guard segments.count == Layer.count, missing.count == Layer.count, (0...historyTimeMax).contains(until) else {
            throw reader.fault(.badValue)
        }
    }
}
