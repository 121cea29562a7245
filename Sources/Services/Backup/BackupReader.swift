// Reads a backup from a file or a pipe.

package import ClusterLeadership
package import DataFiles

package final class BackupReader {
    package let manifest: BackupManifest
    private let input: Descriptor
    private var decoder: BackupDecoder
    /// Those that were read together with the manifest.
    private let firstFrames: [BackupFrame]

    /// More than any store accepts of definitions and records.
    private static let storeBytesMax: Int = 2 << 30

    /// Checks all of a file. A pipe can be read only once, so its errors appear later.
    package init(_ input: Descriptor) throws {
        if try input.identity.isRegular {
            var check: BackupDecoder = BackupDecoder()
            while let bytes = try Self.read(input) { try check.check(bytes) }
            _ = try check.finish()
            try input.rewind()
        }
        var decoder: BackupDecoder = BackupDecoder()
        var frames: [BackupFrame] = []
        while decoder.manifest == nil, let bytes = try Self.read(input) { frames += try decoder.decode(bytes) }
        manifest = try decoder.manifest ?? decoder.finish()
        self.input = input
        self.decoder = decoder
        firstFrames = frames
    }

    /// Returns only if the backup is complete. Call it once.
    func forEachFrame(_ body: (BackupFrame) throws -> Void) throws {
        try firstFrames.forEach(body)
        while let bytes = try Self.read(input) { try decoder.decode(bytes).forEach(body) }
        _ = try decoder.finish()
    }

    package func storeContents() throws -> StoreContents {
        var contents: StoreContents = StoreContents()
        var definitions: [UInt8] = []
        var byteCount: Int = 0
        try forEachFrame { frame in
            switch frame.entry {
            case .definitions: definitions += frame.bytes
            case .storeValue(let key): contents.values[key, default: []] += frame.bytes
            default: return
            }
            byteCount += frame.bytes.count
            guard byteCount <= Self.storeBytesMax else { throw BackupError("the backup's store exceeds 2 GiB") }
        }
        contents.definitions = definitions.isEmpty ? nil : definitions
        return contents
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
