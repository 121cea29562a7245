// Lets a job run all of its checks, and then report those that could not read the history.

internal import History
internal import Supervision

struct CheckFailures {
    private var messages: [String] = []

    /// nil if the check has failed.
    @discardableResult
    nonisolated(nonsending) mutating func attempt<Result>(_ check: String, _ read: () async throws -> Result) async
        -> Result?
    {
        do {
            return try await read()
        } catch HistoryError.disabled {
            // Without the history, the counters alone decide.
        } catch {
            messages.append("the check for \(check) could not read the history: \(error)")
        }
        return nil
    }

    func report() throws {
        try Task.checkCancellation()
        if !messages.isEmpty { throw JobError(messages.joined(separator: "; ")) }
    }
}
