// Reads a document in either format, and fetches only the chunks that it has not seen before.

/// One revision of a document.
package struct StoredDocument: Sendable {
    package let text: [UInt8]
    /// The single value or the manifest.
    package let value: StoredValue
    /// By hash.
    let chunks: [String: Chunk]
}

package actor DocumentReader {
    /// A read starts again when the document was replaced meanwhile. It retains its chunks, so every attempt has less
    /// to fetch.
    private static let attemptsMax = 10

    private let key: String
    private let store: any ClusterStore
    /// The compressed chunks of the last document, by hash.
    private var cache: [String: [UInt8]] = [:]

    package init(_ key: String, in store: any ClusterStore) {
        self.key = key
        self.store = store
    }

    /// The current document; nil when the store has none. Never returns part of one.
    package func read() async throws(StoreFault) -> StoredDocument? {
        var value = try await store.read(key)
        for _ in 0..<DocumentReader.attemptsMax {
            guard let current = value else { return nil }
            do throws(StoreFault) {
                return try await assemble(current)
            } catch {
                guard error.reason == .damaged else { throw error }
                // The writer deletes the chunks of a replaced manifest without waiting for readers.
                value = try await store.read(key)
                if value == current { throw error }
            }
        }
        throw StoreFault(
            .timeout, "the value \(key) changed during each of \(DocumentReader.attemptsMax) attempts to read it")
    }

    private func assemble(_ value: StoredValue) async throws(StoreFault) -> StoredDocument {
        var text = value.bytes
        // An operator may have stored uncompressed text.
        if text.starts(with: Compression.signature) {
            text = try Compression.decompress(
                text, name: "the value \(key)", bytesMax: DocumentFormat.singleValueBytesMax)
        }
        guard let entries = try DocumentFormat.entries(ofManifest: text, key: key) else {
            cache = [:]
            return StoredDocument(text: text, value: value, chunks: [:])
        }
        let hashes = Set(
            entries.compactMap {
                if case .chunk(let name) = $0 { DocumentFormat.hash(inChunkKey: name, of: key) } else { nil }
            })
        cache = cache.filter { hashes.contains($0.key) }
        text = []
        var chunks: [String: Chunk] = [:]
        for entry in entries {
            switch entry {
            case .text(let part): text += part.utf8
            case .chunk(let name):
                let (hash, compressed, part) = try await chunk(name)
                chunks[hash] = Chunk(key: name, compressed: compressed)
                text += part
            }
            guard text.count <= DocumentFormat.documentBytesMax else {
                throw StoreFault(
                    .damaged, "the value \(key) describes more than \(DocumentFormat.documentBytesMax) bytes")
            }
        }
        return StoredDocument(text: text, value: value, chunks: chunks)
    }

    private func chunk(_ name: String) async throws(StoreFault) -> (hash: String, compressed: [UInt8], part: [UInt8]) {
        guard let hash = DocumentFormat.hash(inChunkKey: name, of: key) else {
            throw StoreFault(.damaged, "the value \(key) refers to the invalid chunk \(shown(name))")
        }
        var compressed = cache[hash]
        if compressed == nil { compressed = try await store.read(name)?.bytes }
        guard let compressed else { throw StoreFault(.damaged, "the chunk \(name) is missing") }
        let part = try Compression.decompress(compressed, name: "the chunk \(name)", bytesMax: DocumentPart.bytesMax)
        guard DocumentFormat.hash(part) == hash else {
            throw StoreFault(.damaged, "the chunk \(name) does not match its hash")
        }
        cache[hash] = compressed
        return (hash, compressed, part)
    }
}
