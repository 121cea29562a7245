// Reads a backup from a file or a pipe.

package import DataFiles

package final class BackupReader {
    package let manifest: BackupManifest
    /// The room on a disk for each history, and for everything else. That of a pipe is unknown, and counts as 0.
    private(set) var historyBytes: [Int: Int] = [:], stateBytes: Int = 0
    private let input: Descriptor
    private var decoder: BackupDecoder
    /// Those that were read together with the manifest.
    private let firstFrames: [BackupFrame]

    /// Checks all of a file. A pipe can be read only once, so its errors appear later.
    package init(_ input: Descriptor) throws {
        let sizes: [BackupEntry: Int] = try input.identity.isRegular ? try Self.check(input) : [:]
        var decoder: BackupDecoder = BackupDecoder()
        var frames: [BackupFrame] = []
        while decoder.manifest == nil, let bytes = try Self.read(input) { frames += try decoder.decode(bytes) }
        manifest = try decoder.manifest ?? decoder.finish()
        self.input = input
        self.decoder = decoder
        firstFrames = frames
        for (entry, bytes) in sizes.mapValues(FreeSpace.allocated) {
            if case .historyFile(let number, _) = entry {
                historyBytes[number, default: 0] += bytes
            } else {
                stateBytes += bytes
            }
        }
    }

    /// - Returns: the size of each entry.
    private static func check(_ file: Descriptor) throws -> [BackupEntry: Int] {
        var decoder: BackupDecoder = BackupDecoder()
        var sizes: [BackupEntry: Int] = [:]
        while let bytes = try read(file) {
            for frame in try decoder.decode(bytes) { sizes[frame.entry, default: 0] += frame.bytes.count }
        }
        _ = try decoder.finish()
        try file.rewind()
        return sizes
    }

    package func verify() throws { try forEachFrame { _ in } }

    /// Returns only if the backup is complete. Call it once.
    func forEachFrame(_ body: (BackupFrame) throws -> Void) throws {
        try firstFrames.forEach(body)
        while let bytes = try Self.read(input) { try decoder.decode(bytes).forEach(body) }
        _ = try decoder.finish()
    }

    /// nil at the end.
    private static func read(_ input: Descriptor) throws(StoreError) -> [UInt8]? {
        var buffer: [UInt8] = [UInt8](repeating: 0, count: 256 << 10)
        do throws(SystemError) {
            let count: Int = try input.read(into: &buffer, buffer.indices)
            return count == 0 ? nil : Array(buffer[..<count])
        } catch {
            throw StoreError(cannot: "read the backup", error)
        }
    }
}
