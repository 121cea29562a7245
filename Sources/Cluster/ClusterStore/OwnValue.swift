// A value in the store that only the leader writes. Recognises its own writes when their answers were lost, and real conflicts.

package actor OwnValue {
    private let store: any ClusterStore
    private let key: String
    private var revision: Revision?
    /// Values that the store may have without another writer: the last confirmed one, and those sent since without an answer.
    private var known: [[UInt8]]
    private let conflicts: AsyncStream<Never>
    private let conflict: AsyncStream<Never>.Continuation

    /// - Parameter kept: the value of the key when this process became the leader.
    package init(_ key: String, in store: any ClusterStore, kept: StoredValue?) {
        self.key = key
        self.store = store
        revision = kept?.revision
        known = kept.map { [$0.bytes] } ?? []
        (conflicts, conflict) = AsyncStream.makeStream()
    }

    /// Returns when the store has the value. Throws `.conflict` when another process has written. Calls must not overlap.
    package func write(_ value: [UInt8]) async throws(StoreFault) {
        if known.count > 1, try await adoptKnown() == value { return known = [value] }
        do throws(StoreFault) {
            revision = try await store.write(key, value, expecting: revision)
            known = [value]
        } catch {
            if error.reason == .conflict {
                // If nobody else has written, the store has lost the value or has it under another revision.
                let kept = try await store.read(key)
                guard kept.map({ known.contains($0.bytes) }) ?? true else {
                    conflict.finish()
                    throw error
                }
                revision = kept?.revision
                return try await write(value)
            }
            guard error.isWorthAnotherTry else { throw error }
            if !known.contains(value) { known.append(value) }
            guard let kept = try? await adoptKnown(), kept == value else { throw error }
            known = [value]
        }
    }

    /// Whether the store has a value that this process has read or written. False if it has lost the value.
    package func isCurrent() async throws(StoreFault) -> Bool {
        try await store.read(key).map { known.contains($0.bytes) } ?? false
    }

    /// The store's value if this process wrote it; the next write then continues from its revision.
    private func adoptKnown() async throws(StoreFault) -> [UInt8]? {
        guard let kept = try await store.read(key), known.contains(kept.bytes) else { return nil }
        revision = kept.revision
        return kept.bytes
    }

    /// Returns when a write has shown that another process has written, or when the task is cancelled. This process must then
    /// stop writing, read the current value and start again.
    package func waitForConflict() async { for await _ in conflicts {} }
}
