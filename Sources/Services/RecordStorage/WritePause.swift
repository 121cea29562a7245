// Suspends the writes of records, so that a backup finds the pages as a crash would leave them. Otherwise it could miss
// a record that moves to a page that it has read already.

package actor WritePause {
    private var pauseCount: Int = 0
    private var changeCount: Int = 0
    private var waiting: [CheckedContinuation<Void, Never>] = []

    package init() {}

    /// Runs `read` once the changes in progress have ended. Further ones wait for it.
    package func during<Value: Sendable>(_ read: @Sendable () async throws -> Value) async throws -> Value {
        pauseCount += 1
        defer {
            pauseCount -= 1
            resumeAll()
        }
        while changeCount > 0 { await withCheckedContinuation { waiting.append($0) } }
        return try await read()
    }

    func change(_ write: @Sendable () async throws -> Void) async throws {
        while pauseCount > 0 { await withCheckedContinuation { waiting.append($0) } }
        changeCount += 1
        defer {
            changeCount -= 1
            resumeAll()
        }
        try await write()
    }

    private func resumeAll() {
        for continuation in waiting { continuation.resume() }
        waiting = []
    }
}
