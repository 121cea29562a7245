// Every history stores all of the leader's dated facts, as pages that it does not interpret. They are thus on each
// worker's disk and in the bucket, and not in the cluster store.

internal import CZstd
internal import Synchronization
package import Wire

/// A page never changes, so replicas only compare IDs.
package struct FactPage: Sendable {
    package let id: UInt64
    /// The journal has the latest facts. It is stored apart, because it is written far more often.
    package let isJournal: Bool
    private let compressed: [UInt8]

    private static let contentBytesMax = 256 << 20
    private static let compressionLevel: Int32 = 3

    package init(_ contents: [UInt8], isJournal: Bool) {
        var output = [UInt8](repeating: 0, count: ZSTD_compressBound(contents.count))
        let size = unsafe ZSTD_compress(&output, output.count, contents, contents.count, Self.compressionLevel)
        guard ZSTD_isError(size) == 0 else { fatalError("Failed to compress facts: out of memory") }
        id = .random(in: 0 ... .max)
        self.isJournal = isJournal
        compressed = Array(output[..<size])
    }

    package var byteCount: Int { compressed.count }

    /// nil if the page is malformed.
    package var contents: [UInt8]? {
        let size = unsafe ZSTD_getFrameContentSize(compressed, compressed.count)
        guard size <= Self.contentBytesMax else { return nil }
        var output = [UInt8](repeating: 0, count: Int(size))
        return unsafe ZSTD_decompress(&output, output.count, compressed, compressed.count) == size ? output : nil
    }
}

extension FactPage: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(id)
        writer.write(isJournal)
        writer.write(bytes: compressed)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        id = try reader.value()
        isJournal = try reader.value()
        compressed = try reader.byteArray()
    }
}

extension HistoryStore {
    package var factPages: [FactPage] { state.withLock { $0.factPages } }

    package func changeFactPages(adding added: [FactPage], removing removed: [UInt64] = []) {
        let replaced = Set(removed + added.map(\.id))
        state.withLock { $0.factPages = $0.factPages.filter { !replaced.contains($0.id) } + added }
    }
}
