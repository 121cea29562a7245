// The leader's side of a document. A write stores the new chunks first and then replaces the manifest by
// compare-and-swap, so a writer that dies at any point leaves the previous document and, at most, unreferenced chunks.
//
// Garbage collection needs no lock and no grace period. A manifest refers only to chunks of the manifest that it
// replaces, and to chunks whose key names that manifest's revision as their base. So a chunk that the current manifest
// does not refer to, and whose base is an earlier revision, can never be referred to again: not by a write in flight,
// and not by another leader. Deleting it is safe however late the request arrives.

package actor DocumentWriter {
    /// The revision that the next write replaces, and its chunks by hash.
    private struct Base {
        var revision: Revision?
        var chunks: [String: Chunk]
    }

    /// A document of up to this size is a single value: chunks would save nothing.
    private static let smallDocumentBytes = 64 << 10
    /// A part of up to this size is stored in the manifest.
    private static let smallPartBytes = 16 << 10
    private static let attemptsMax = 5

    private let key: String
    private let store: any ClusterStore
    private var base: Base
    /// Values that the store may have without another writer: the last confirmed one, and those sent since without a
    /// response. By their hash, each with its chunks.
    private var known: [String: [String: Chunk]] = [:]
    private let conflicts: AsyncStream<Never>
    private let conflict: AsyncStream<Never>.Continuation

    /// - Parameter stored: the document when this process became the leader.
    package init(_ key: String, in store: any ClusterStore, replacing stored: StoredDocument?) {
        self.key = key
        self.store = store
        base = Base(revision: stored?.value.revision, chunks: stored?.chunks ?? [:])
        if let stored { known[DocumentFormat.hash(stored.value.bytes)] = stored.chunks }
        (conflicts, conflict) = AsyncStream.makeStream()
    }

    /// Returns when the store has the document. Throws `.conflict` when another process has written. Calls must not
    /// overlap.
    /// - Parameter admit: called with the number of bytes before they are written; throws to reject the write.
    package func write(
        _ parts: [DocumentPart], admit: @Sendable (Int) async throws(StoreFault) -> Void = { _ in }
    ) async throws(StoreFault) {
        let size = parts.reduce(0) { $0 + $1.bytes.count }
        guard size <= DocumentFormat.documentBytesMax, parts.allSatisfy({ $0.bytes.count <= DocumentPart.bytesMax })
        else {
            throw StoreFault(.tooLarge, "\(key) is \(size) bytes; the limit is \(DocumentFormat.documentBytesMax)")
        }
        if size <= DocumentWriter.smallDocumentBytes {
            var text: [UInt8] = []
            for part in parts { text += part.bytes }
            let value = try Compression.compress(text, name: key)
            if value.count <= store.valueBytesMax {
                try await admit(value.count)
                return try await replace { () throws(StoreFault) in (value, [:]) }
            }
        }
        try await replace { () async throws(StoreFault) in try await writeChunks(of: parts, admit: admit) }
    }

    /// Whether the store has the revision that this process has last read or written.
    package func isCurrent() async throws(StoreFault) -> Bool { try await store.read(key)?.revision == base.revision }

    /// Returns when a write has shown that another process has written, or when the task is cancelled. This process
    /// must then stop writing and read the document again.
    package func waitForConflict() async { for await _ in conflicts {} }

    /// Deletes the chunks that no manifest will refer to again, and restores those that somebody has deleted by
    /// mistake. May overlap with writes.
    /// - Returns: the number of restored chunks; nil if the document changed meanwhile and nothing was done.
    @discardableResult package func collectGarbage() async throws(StoreFault) -> Int? {
        // In this order: the base of every listed chunk is then the revision that is read, or an earlier one.
        let listed = Set(
            try await store.keys(withPrefix: key + "-").filter { DocumentFormat.hash(inChunkKey: $0, of: key) != nil })
        guard let revision = try await store.read(key)?.revision else { return listed.isEmpty ? 0 : nil }
        guard revision == base.revision else { return nil }
        let chunks = base.chunks.values
        let inProgress = DocumentFormat.chunkPrefix(of: key, base: revision)
        var restored = 0
        for chunk in chunks where !listed.contains(chunk.key) {
            if try await create(chunk) { restored += 1 }
        }
        for garbage in listed.subtracting(chunks.map(\.key)) where !garbage.hasPrefix(inProgress) && !Task.isCancelled {
            try await store.delete(garbage)
        }
        return restored
    }

    /// Stores the chunks that the base lacks, and returns the manifest.
    private func writeChunks(
        of parts: [DocumentPart], admit: @Sendable (Int) async throws(StoreFault) -> Void
    ) async throws(StoreFault) -> (value: [UInt8], chunks: [String: Chunk]) {
        let prefix = DocumentFormat.chunkPrefix(of: key, base: base.revision)
        var entries: [DocumentFormat.Entry] = []
        var chunks: [String: Chunk] = [:]
        var new: [Chunk] = []
        for part in parts {
            if part.bytes.count <= DocumentWriter.smallPartBytes,
                let text = String(validating: part.bytes, as: UTF8.self)
            {
                entries.append(.text(text))
                continue
            }
            let chunk: Chunk
            if let existing = chunks[part.hash] ?? base.chunks[part.hash] {
                chunk = existing
            } else {
                chunk = Chunk(key: prefix + part.hash, compressed: try Compression.compress(part.bytes, name: key))
                new.append(chunk)
            }
            chunks[part.hash] = chunk
            entries.append(.chunk(key: chunk.key))
        }
        let manifest = try Compression.compress(DocumentFormat.manifest(entries), name: key)
        try await admit(new.reduce(manifest.count) { $0 + $1.compressed.count })
        for chunk in new { _ = try await create(chunk) }
        return (manifest, chunks)
    }

    /// - Returns: false if the chunk exists already; the same key means the same content.
    private func create(_ chunk: Chunk) async throws(StoreFault) -> Bool {
        guard !Task.isCancelled else { throw StoreFault(.timeout, "writing \(key) was cancelled") }
        do throws(StoreFault) {
            _ = try await store.write(chunk.key, chunk.compressed, expecting: nil)
            return true
        } catch {
            guard error.reason == .conflict else { throw error }
            return false
        }
    }

    /// - Parameter prepare: called again whenever the base has changed, because a manifest is valid only for its own
    ///   base.
    private func replace(
        _ prepare: () async throws(StoreFault) -> (value: [UInt8], chunks: [String: Chunk])
    ) async throws(StoreFault) {
        for _ in 0..<DocumentWriter.attemptsMax {
            let (value, chunks) = try await prepare()
            let hash = DocumentFormat.hash(value)
            do throws(StoreFault) {
                base = Base(revision: try await store.write(key, value, expecting: base.revision), chunks: chunks)
            } catch {
                if error.reason == .conflict {
                    try await rebase()
                    continue
                }
                // Even a write that reports a definite error may have been repeated after one that took effect.
                known[hash] = chunks
                guard error.isWorthAnotherTry, let stored = try? await store.read(key), stored.bytes == value else {
                    throw error
                }
                base = Base(revision: stored.revision, chunks: chunks)
            }
            known = [hash: chunks]
            return
        }
        throw StoreFault(
            .unreachable,
            "the revision of \(key) changed during each of \(DocumentWriter.attemptsMax) attempts to write it")
    }

    /// Continues from the store's value if the store has lost the document, or has one that this process wrote.
    private func rebase() async throws(StoreFault) {
        guard let stored = try await store.read(key) else {
            base = Base(revision: nil, chunks: [:])
            return
        }
        guard let chunks = known[DocumentFormat.hash(stored.bytes)] else {
            conflict.finish()
            throw .conflict(key)
        }
        base = Base(revision: stored.revision, chunks: chunks)
    }
}
