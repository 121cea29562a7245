// Converts the errors of history queries to responses.

internal import History
package import HTTPRouter
internal import QueryScope
internal import ResponseCodes
internal import Transport

extension Route {
    package static let historyProblems = [
        400: "invalid parameter", 404: "the history is disabled", 429: "too many concurrent history queries",
    ]

    /// For a handler that runs many queries.
    package var convertingHistoryErrors: Route {
        var route = self
        route.handler = { [handler] request in try await readingHistory { try await handler(request) } }
        return route
    }
}

/// Longer than queries occupy their slots on a disk that hangs.
private let slotWaitMax = Duration.seconds(6)
private let slotPollInterval = Duration.milliseconds(250)

private func repeatingWhileBusy<Result>(_ body: () async throws -> Result) async throws -> Result {
    let deadline = ContinuousClock.now + slotWaitMax
    while true {
        do { return try await body() } catch HistoryError.busy {
            guard .now < deadline else { throw HistoryError.busy }
        }
        try await Task.sleep(for: slotPollInterval)
    }
}

/// Runs a query of the history, and converts its errors to responses.
/// - Parameter body: may run again while the history is busy.
package func readingHistory<Result>(_ body: () async throws -> Result) async throws -> Result {
    do {
        return try await repeatingWhileBusy(body)
    } catch let error as QueryError {
        throw HTTPProblem.badRequest(error.message)
    } catch HistoryError.disabled {
        throw HTTPProblem(
            404,
            "the history is disabled: start the server or the workers without --history-memory 0",
            code: .historyDisabled)
    } catch HistoryError.busy {
        throw HTTPProblem(
            429,
            """
            too many concurrent history queries (the limit is \(HistoryCoordinator.queriesMax)), or too little \
            memory; try again
            """,
            headers: ["retry-after": "1"])
    } catch HistoryError.workloadsNotLoaded {
        throw HTTPProblem(
            503, "a node has not loaded the workloads yet; try again", code: .notReady, headers: ["retry-after": "1"])
    } catch HistoryError.labelsNotLoaded {
        throw HTTPProblem(
            503, "a node has not loaded the labels yet; try again", code: .notReady, headers: ["retry-after": "1"])
    } catch let error as HostUnavailable {
        throw HTTPProblem(503, "a worker failed during the query (\(error)); try again")
    }
}
