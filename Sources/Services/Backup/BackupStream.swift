// Produces a backup frame by frame, as fast as its reader takes it.

internal import DataFiles
package import History

package actor BackupStream {
    private enum Source {
        case bytes(BackupEntry, ArraySlice<UInt8>)
        case path(BackupEntry, String)
        case file(BackupEntry, Descriptor)
        case history(Int, HistoryBackup)
    }

    /// The next one last.
    private var sources: [Source]
    private var encoder: BackupEncoder = BackupEncoder()

    /// - Parameter histories: in the order of the manifest.
    package init(_ manifest: BackupManifest, _ contents: BackupContents, histories: [HistoryBackup]) {
        var all: [Source] = [.bytes(.manifest, manifest.bytes[...])]
        all += contents.values.map { Source.bytes($0.entry, $0.bytes[...]) }
        all += contents.files.map { Source.path($0.entry, $0.path) }
        all += histories.enumerated().map { Source.history($0.offset, $0.element) }
        all.append(.bytes(.end, []))
        sources = all.reversed()
    }

    /// nil after the last frame. After a failure, that one has the cause instead of confirming the end.
    package func next() async -> [UInt8]? {
        do {
            guard let frame = try await nextFrame() else { return nil }
            return encoder.encode(frame)
        } catch {
            sources = []
            return encoder.encode(BackupFrame(entry: .failure, bytes: Array("\(error)".utf8.prefix(4_096))))
        }
    }

    private func nextFrame() async throws -> BackupFrame? {
        while let source = sources.popLast() {
            switch source {
            case .bytes(let entry, let bytes):
                let rest: ArraySlice<UInt8> = bytes.dropFirst(BackupFrame.bytesMax)
                if !rest.isEmpty { sources.append(.bytes(entry, rest)) }
                return BackupFrame(entry: entry, bytes: Array(bytes.prefix(BackupFrame.bytesMax)))
            case .path(let entry, let path):
                if let file = try await onFileThread({ try Self.open(path) }) { sources.append(.file(entry, file)) }
            case .file(let entry, let file):
                let bytes: [UInt8] = try await onFileThread { try Self.read(file, of: entry) }
                if !bytes.isEmpty { sources.append(.file(entry, file)) }
                return BackupFrame(entry: entry, bytes: bytes)
            case .history(let number, var backup):
                guard let piece = try await backup.next() else { continue }
                sources.append(.history(number, backup))
                return BackupFrame(entry: .historyFile(history: number, name: piece.file), bytes: piece.bytes)
            }
        }
        return nil
    }

    /// nil if a script has deleted the value meanwhile.
    private static func open(_ path: String) throws(StoreError) -> Descriptor? {
        do throws(SystemError) {
            return try Descriptor.file(path: path, waits: false)
        } catch {
            let failure: StoreError = StoreError(cannot: "read \(path)", error)
            guard failure.reason == .notFound else { throw failure }
            return nil
        }
    }

    private static func read(_ file: Descriptor, of entry: BackupEntry) throws(StoreError) -> [UInt8] {
        var buffer: [UInt8] = [UInt8](repeating: 0, count: 128 << 10)
        do throws(SystemError) {
            let count: Int = try file.read(into: &buffer, buffer.indices)
            return Array(buffer[..<count])
        } catch {
            throw StoreError(cannot: "read \(entry.name)", error)
        }
    }
}
