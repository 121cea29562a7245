// Workers that have failed. Others take over their shards, but the cluster lacks their capacity and their history until
// they are replaced.

internal import Bytes
internal import JSON

struct LostWorkers: Sendable {
    private var running: Set<String> = []
    private var lost: Set<String> = []
    /// When the first one was lost, and the number of workers before that.
    private var since: Int64 = 0, expectedCount = 0
    private var lastChange: Int64 = 0

    /// A restart takes less time.
    private static let delay = 15 * second
    private static let namesMax = 5

    /// - Parameter workers: see `CollectorStatus.workers`.
    mutating func update(_ workers: [String: Bool], at now: Int64) {
        let current = Set(workers.filter(\.value).keys)
        let failed = running.filter { workers[$0] == false }
        if lost.isEmpty { (since, expectedCount) = (now, running.count { workers[$0] != nil }) }
        lost =
            current.count >= expectedCount
            ? [] : Set(lost.union(failed).subtracting(current).ordered().prefix(expectedCount))
        // Workers return from an outage one by one, and those that are still starting are no second failure.
        let isReturning = current.count > running.count && now - since < LostWorkers.delay
        if running.isEmpty || isReturning { since = now }
        if current != running { lastChange = now }
        running = current
    }

    /// For the next leader, which never hears from a worker that is down; nil in a single server.
    var record: JSONValue? {
        guard !running.isEmpty || !lost.isEmpty else { return nil }
        return .members([
            "names": .array(running.union(lost).ordered().map(JSONValue.string)),
            "expected": .count(lost.isEmpty ? running.count : expectedCount),
        ])
    }

    /// The former workers count as lost until they have joined.
    mutating func restore(_ record: JSONValue?, at now: Int64) {
        guard case .number(let number)? = record?.object?["expected"], let count = UInt16(exactly: number) else {
            return
        }
        lost = Set((record?.object?["names"]?.elements ?? []).compactMap(\.text))
        expectedCount = Int(count)
        since = now
    }

    mutating func forget() { lost = [] }

    /// - Parameter count: the number of workers before an earlier failure, from its incident.
    func check(expecting count: Int? = nil, at now: Int64) -> CheckResult {
        if running.count >= count ?? expectedCount { return .healthy(since: lastChange) }
        // Without any worker, the outage is the problem.
        guard !lost.isEmpty, !running.isEmpty, now - since >= LostWorkers.delay else { return .unknown }
        let names =
            lost.ordered().prefix(LostWorkers.namesMax).joined(separator: ", ")
            + (lost.count > LostWorkers.namesMax ? " and others" : "")
        let problem = FabricProblem(
            .collectorDown, .warning, at: .collector, variant: "workers", start: since,
            """
            \(lost.count == 1 ? "The worker \(names) is" : "The workers \(names) are") down; the cluster runs on \
            \(running.count) of \(expectedCount) workers
            """,
            evidence: ["workers": Double(running.count), "expectedWorkers": Double(expectedCount)])
        return .failing(problem)
    }
}
