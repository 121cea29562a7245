// The labels, links and hosts of a past interval.

internal import AgentCoverage
package import Bytes
internal import Clocks
internal import Definitions
package import Facts
internal import History
package import Labels
internal import QueryDistribution
package import ResponseCodes
internal import ShardEngine
internal import Supervision

extension LabelMonitor {
    package struct Past: Sendable {
        /// nil if only the current state is available.
        package var network: PastNetwork?
        package var warning: ResponseWarning?

        package static let current = Past()
    }

    /// The longest that a request waits for a new leader to load the facts.
    private static let loadingTimeMax = Duration.seconds(5)

    package nonisolated func past(during interval: Range<Int64>) async -> Past {
        guard queries.now.nanoseconds > 0 else { return .current }
        await waitForFacts()
        guard let table = latest?.table, let loaded = facts.loaded else {
            let text = "the current labels, links and hosts are used, because earlier ones are not loaded"
            return Past(warning: ResponseWarning(.currentFacts, text))
        }
        let moved = await queries.history.identities().uses.filter(\.hasMoved)
        let network = PastNetwork(
            loaded.recorder, during: interval, current: table, moves: moved.map { ($0.address, $0.currentAddress) },
            cache: loaded.cache)
        let reason =
            network.precedes(.truncated)
            ? "the oldest were deleted at their size limit" : facts.incompleteness(during: interval)
        let warning = reason.map {
            ResponseWarning(.missingFacts, "earlier labels, links and hosts may be missing: \($0)")
        }
        return Past(network: network, warning: warning)
    }

    /// By the ifIndex of each time; empty while the facts are not loaded.
    package nonisolated func portNames(of agent: IPAddress) -> [UInt32: Dated<[String]>] {
        facts.loaded?.recorder.portNames(of: agent) ?? [:]
    }

    /// The current table, and in it also the addresses that were shared during an interval.
    package nonisolated func table(withSharedAddressesDuring interval: Range<Int64>) async -> LabelTable? {
        let isStarting = facts.loaded == nil || latest == nil
        if isStarting { await loadFacts() }
        var table = latest?.table
        for (address, hosts) in facts.loaded?.recorder.sharedAddresses(during: interval) ?? [:] {
            table?.sharedAddresses[address] = hosts
        }
        return table
    }

    private nonisolated func waitForFacts() async {
        guard let snapshot = await current() else { return }
        let hasRecordedPresent = snapshot.factGeneration != nil && snapshot.factGeneration == facts.loaded?.generation
        guard !hasRecordedPresent || facts.isLoading else { return }
        // Detached, so that it continues when the request has stopped waiting.
        let task = Task.detached {
            try? await self.facts.synchronize()
            await self.applyRules()
        }
        await JobClock.machine.wait(for: task, atMost: Self.loadingTimeMax)
    }

    /// Gives a new leader a moment to load the facts.
    package nonisolated func loadFacts() async {
        if queries.now.nanoseconds > 0 { await waitForFacts() }
    }

    /// The facts with the current rules; nil unless they are loaded.
    package nonisolated func currentFacts() -> FactRecorder? {
        let now = queries.now.nanoseconds
        facts.record { $0.record(rules: queries.definitions().labelRules, at: now) }
        return facts.loaded?.recorder
    }

    /// Stores the state of some rules after a change.
    /// - Returns: false if the start of the change could not be recorded.
    package nonisolated func storeRules(named names: [String], created: Set<String>, by dating: RuleDating) async
        -> Bool
    {
        if dating.start != nil { await waitForFacts() }
        guard facts.loaded != nil else { return dating.start == nil }
        let now = queries.now.nanoseconds
        facts.record { recorder in
            recorder.record(rules: queries.definitions().labelRules, at: now)
            recorder.date(rules: names, created: created, by: dating, at: now)
        }
        await storeFacts()
        return true
    }

    /// Why versions of rules may be missing from `currentFacts`; nil if none are.
    package nonisolated var ruleIncompleteness: String? {
        guard facts.loaded != nil else { return "no history is available" }
        return facts.incompleteness(during: 0..<Int64.max)
    }

    /// Removes a version of a rule from the past. It must not be the current one.
    /// - Returns: false if the facts are not loaded.
    package nonisolated func remove(version id: String, ofRule name: String) async -> Bool {
        let now = queries.now.nanoseconds
        var isRecorded = false
        facts.record { recorder in
            recorder.record(rules: queries.definitions().labelRules, at: now)
            recorder.remove(version: id, ofRule: name, at: now)
            isRecorded = true
        }
        if isRecorded { await storeFacts() }
        return isRecorded
    }

    private nonisolated func storeFacts() async {
        await JobClock.machine.wait(
            for: Task.detached { try? await self.facts.synchronize() }, atMost: Self.loadingTimeMax)
    }
}
