// The file that ties a directory to its archive. An archive follows its directory, deletions included, so a directory
// that has lost data or is a copy must not continue it. It begins another one, and the first stays readable.

internal import DataFiles
internal import Wire

/// Saved before each upload, so one that is behind the bucket shows a copy.
struct ArchiveClaim {
    private(set) var archive = UInt64.random(in: 0 ... .max)
    private(set) var generation: UInt64 = 0
    /// Those of the index that was to be uploaded.
    private(set) var serial = 0, nextNumber = 0

    static let fileName = "archive"

    init() {}

    /// - Parameter index: as found at the start.
    init(in directory: DataDirectory, index: SegmentIndex) throws {
        do {
            guard let file = try VersionedFile(ArchiveClaim.fileName, in: directory) else { return }
            var reader = WireReader(file.contents)
            archive = try reader.value()
            generation = UInt64(try reader.quantity())
            serial = try reader.value()
            nextNumber = try reader.value()
            if serial <= index.serial, nextNumber <= index.nextNumber { return }
        } catch is DamagedSegment, is WireError {
            // It proves nothing, like one that is ahead of the index.
        }
        self = ArchiveClaim()
        // The index will catch up with it.
        try directory.remove(ArchiveClaim.fileName)
    }

    mutating func advance(to index: SegmentIndex, in directory: DataDirectory) throws {
        generation += 1
        serial = index.serial
        nextNumber = index.nextNumber
        var writer = WireWriter()
        for number in [archive, generation] { writer.write(number) }
        for number in [serial, nextNumber] { writer.write(number) }
        try directory.replace(ArchiveClaim.fileName, with: VersionedFile.bytes(writer.bytes), isPrivate: true)
    }
}
