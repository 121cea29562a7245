// A document in the cluster store: a single value, or a manifest and its chunks.

@testable import ClusterStore

/// The input is the document's value and its chunks, separated by zero bytes. The first byte is odd for a value that is
/// compressed here; otherwise all the rest is the value as it is stored.
func fuzzStoredDocument(_ input: [UInt8]) {
    guard let flag = input.first else { return }
    var store = ReadOnlyStore(value: Array(input.dropFirst()))
    if !flag.isMultiple(of: 2) {
        let parts = store.value.split(separator: 0, maxSplits: 4, omittingEmptySubsequences: false).map(Array.init)
        store.value = gzip(parts[0])
        for part in parts.dropFirst() { store.chunks[DocumentFormat.hash(part)] = gzip(part) }
    }
    let reader = DocumentReader("doc", in: store)
    let hashes = Set(store.chunks.keys)
    waitFor {
        guard let document = try? await reader.read() else { return }
        check(hashes.isSuperset(of: document.chunks.keys), "a document has only chunks that match their hashes")
        check((try? await reader.read())?.text == document.text, "cached chunks give the same document")
    }
}

private func gzip(_ bytes: [UInt8]) -> [UInt8] { (try? Compression.compress(bytes, name: "input")) ?? [] }

private struct ReadOnlyStore: ClusterStore {
    var value: [UInt8]
    /// By hash.
    var chunks: [String: [UInt8]] = [:]
    let valueBytesMax = 1 << 20

    /// A chunk that is missing has the content of the document's value, which does not match its hash.
    func read(_ key: String) -> StoredValue? {
        StoredValue(
            bytes: DocumentFormat.hash(inChunkKey: key, of: "doc").flatMap { chunks[$0] } ?? value,
            revision: Revision("1"))
    }

    func write(_ key: String, _ value: [UInt8], expecting expected: Revision?) throws(StoreFault) -> Revision {
        throw .conflict(key)
    }
    func delete(_ key: String) throws(StoreFault) { throw .conflict(key) }
    func keys(withPrefix prefix: String) -> [String] { [] }
    func watch(_ key: String) -> AsyncStream<StoreUpdate> { AsyncStream { nil } }
    func campaign(_ candidate: Candidate, lease: LeaderLease) -> AsyncStream<Leadership> { AsyncStream { nil } }
}
