// Detectors have their own query slots, and report a check that could not run.

import History
import Testing

@testable import Monitors

struct QuerySlotTests {
    private let history = HistoryCoordinator(nodes: { [] }, now: { 0 }, context: QueryContext(.job))

    private func holding(
        _ count: Int = HistoryCoordinator.queriesMax, slotsOf kind: QueryClass, _ body: () async throws -> Void
    ) async throws {
        guard count > 0 else { return try await body() }
        var history = history
        history.context.queryClass = kind
        try await history.admitted { try await holding(count - 1, slotsOf: kind, body) }
    }

    @Test(arguments: [QueryClass.request, .download]) func jobsRunWhileOthersAreBusy(kind: QueryClass) async throws {
        try await holding(slotsOf: kind) {
            await #expect(throws: HistoryError.busy) { try await holding(1, slotsOf: kind) {} }
            try await holding(slotsOf: .job) {}
        }
    }

    @Test func aCheckWithoutASlotIsReported() async throws {
        var failures = CheckFailures()
        try await holding(slotsOf: .job) {
            _ = await failures.attempt("bursts") { try await history.admitted { 1 } }
        }
        let error = #expect(throws: (any Error).self) { try failures.report() }
        #expect(String(describing: error).contains("the check for bursts could not read the history"))
    }
}
