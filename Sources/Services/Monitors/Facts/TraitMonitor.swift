// Learns the services and the switches' tunnel endpoints. A job examines each window of the history once, and stores
// its findings as dated facts. The windows since then are examined on demand, all of them whatever a query's interval
// is, and nothing of that is stored. So neither the interval nor earlier queries affect a result.

internal import Bytes
internal import Clocks
internal import Facts
package import FlowLanguage
internal import History
internal import Labels
internal import PacketCounting
package import QueryDistribution
internal import ShardEngine
package import Supervision

package actor TraitMonitor {
    private struct Update: Equatable {
        let trait: Trait
        let isStored: Bool
    }

    /// The stored facts together with the findings since then.
    private struct Present {
        let timelines: [String: Dated<Bool>]
        let factGeneration: UInt64?
        /// The data times, and the end of the time of this process, in which it is not examined again.
        let dataTimes: ClosedRange<Int64>
        let expiry: ContinuousClock.Instant
    }

    private let counting: CountingMonitor
    private let labels: LabelMonitor
    /// One at a time, so that a query waits for the job instead of repeating its work.
    private let updates = SharedComputation<Update>()
    private var present: [Trait: Present] = [:]
    /// The end of the windows that this leader knows to be stored.
    private var storedUntil: [Trait: Int64] = [:]
    private var incompleteRuns: [Trait: Int] = [:]
    private var previousRun: Int64 = 0

    private static let period = Duration.seconds(10)
    /// The job waits for a missing worker or bucket in so many runs.
    private static let incompleteRunsMax = 30
    /// The pause before the present is examined again, as a multiple of the time that it took.
    private static let pauseFactor = 50
    private static let pauseMax = Duration.seconds(300)

    package init(counting: CountingMonitor, labels: LabelMonitor) {
        self.counting = counting
        self.labels = labels
    }

    private var now: Int64 { min(max(0, labels.queries.now.nanoseconds), historyTimeMax - 1) }

    /// The start of the open window, which has the last 20 to 40 minutes, and those of the earlier ones, in order.
    /// In normal operation each window has 20 minutes. They grow with their age, so a long history needs few.
    private static func boundaries(at now: Int64) -> [Int64] {
        let starts: [Int64] = CountingTimeline.windows(at: now).dropFirst().map(\.lowerBound)
        return starts.reversed()
    }

    // MARK: Queries

    /// Those that some definitions read; nil if they read none.
    /// - Throws: `HistoryError`.
    package func traits(for definitions: [FlowDefinition], in interval: Range<Int64>, _ queries: QueryCoordinator)
        async throws -> TrafficTraits?
    {
        let inputs: DefinitionInputs = definitions.reduce([]) { $0.union($1.inputs) }
        guard !inputs.isDisjoint(with: [.switchEndpoints, .servicePorts]) else { return nil }
        if labels.facts.loaded == nil { await labels.loadFacts() }
        var traits = TrafficTraits()
        if inputs.contains(.switchEndpoints) {
            traits.switchEndpoints = try await timelines(of: .switchEndpoint, in: interval, queries) { IPAddress($0) }
            traits.knowsSwitchEndpoints = true
        }
        if inputs.contains(.servicePorts) {
            traits.servicePorts = try await timelines(of: .servicePort, in: interval, queries) { UInt16($0) }
        }
        return traits
    }

    private func timelines<Item: Hashable>(
        of trait: Trait, in interval: Range<Int64>, _ queries: QueryCoordinator, item: (String) -> Item?
    )
        async throws -> [Item: Dated<Bool>]
    {
        if !isCurrent(trait) { try await run(Update(trait: trait, isStored: false), queries.shared) }
        var found: [Item: Dated<Bool>] = [:]
        for (text, timeline) in present[trait]?.timelines ?? [:] {
            let during: Dated<Bool> = timeline.clamped(to: interval)
            if during.isEverTrue, let item = item(text) { found[item] = during }
        }
        return found
    }

    private func isCurrent(_ trait: Trait) -> Bool {
        guard let known = present[trait], known.factGeneration == labels.facts.loaded?.generation else { return false }
        return known.dataTimes.contains(now) && known.expiry > .now
    }

    private func examinePresent(_ trait: Trait, _ queries: QueryCoordinator) async throws {
        guard !isCurrent(trait) else { return }
        let (start, now) = (ContinuousClock.now, now)
        let loaded: FactMonitor.Loaded? = labels.facts.loaded
        var known = TraitHistory(of: trait, in: loaded?.recorder.log ?? FactLog(), at: now)
        let ends: [Int64] = Self.boundaries(at: now)
        // A bucket or a worker may have brought older samples since the first window was stored.
        if let first = known.examinedFrom {
            var earlier = TraitHistory(of: trait, in: FactLog(), at: now)
            try await examine(trait, extending: &earlier, to: ends.filter { $0 < first } + [first], queries)
            known.prepend(earlier)
        }
        try await examine(trait, extending: &known, to: ends + [now + 1], queries)
        let pause: Duration = min((ContinuousClock.now - start) * Self.pauseFactor, Self.pauseMax)
        present[trait] = Present(
            timelines: known.timelines, factGeneration: loaded?.generation, dataTimes: now...now + pause.nanoseconds,
            expiry: start + pause)
    }

    private func examine(
        _ trait: Trait, extending known: inout TraitHistory, to ends: [Int64], _ queries: QueryCoordinator
    ) async throws {
        for window in try await windows(after: known, endingAt: ends, queries) {
            var search = TraitSearch(in: window, counting: counting, queries)
            _ = known.add(try await search.verdicts(about: trait), during: window)
        }
    }

    // MARK: Windows

    private func run(_ update: Update, _ queries: QueryCoordinator) async throws {
        try await updates.run(update) {
            if update.isStored {
                try await self.storeClosedWindows(update.trait, queries)
            } else {
                try await self.examinePresent(update.trait, queries)
            }
        }
    }

    /// Those that have not been examined. The first of all begins with the history.
    private func windows(after known: TraitHistory, endingAt ends: [Int64], _ queries: QueryCoordinator) async throws
        -> [Range<Int64>]
    {
        let start: Int64? =
            known.examinedFrom == nil ? try await queries.history.status().interval?.lowerBound : known.examinedUntil
        guard let start = start.map({ max(0, $0) }) else { return [] }
        let later: [Int64] = ends.filter { $0 > start }
        return zip([start] + later, later).map { $0..<$1 }
    }

    // MARK: Storing

    package nonisolated var job: Job {
        var job = Job("traffic-traits", every: Self.period, .leaderOnly) { _ in
            do {
                for trait in await self.dueTraits() {
                    try await self.run(Update(trait: trait, isStored: true), self.labels.queries)
                }
            } catch is HistoryError {
                // The history is disabled or busy. Queries report that.
            }
        }
        job.onStandby = { await self.standBy() }
        return job
    }

    private func standBy() {
        storedUntil = [:]
        incompleteRuns = [:]
    }

    private func dueTraits() async -> [Trait] {
        // The time of a fast replay runs ahead of its workers until it stands still.
        let isSteady: Bool = abs(now - exchange(&previousRun, with: now)) < CountingTimeline.epoch
        guard isSteady, !labels.facts.isLoading, !counting.fabric.yieldsToIngest else { return [] }
        guard await counting.fabric.hasPolled else { return [] }
        let end: Int64? = Self.boundaries(at: now).last
        return Trait.allCases.filter { storedUntil[$0] != end }
    }

    private func storeClosedWindows(_ trait: Trait, _ queries: QueryCoordinator) async throws {
        guard let recorder = labels.facts.loaded?.recorder, !recorder.isFull else { return }
        let ends: [Int64] = Self.boundaries(at: now)
        var known = TraitHistory(of: trait, in: recorder.log, at: now)
        for window in try await windows(after: known, endingAt: ends, queries) {
            var search = TraitSearch(in: window, counting: counting, queries)
            let verdicts: [String: TraitVerdict] = try await search.verdicts(about: trait)
            if search.isIncomplete, incompleteRuns[trait, default: 0] < Self.incompleteRunsMax {
                incompleteRuns[trait, default: 0] += 1
                return
            }
            let facts: FactLog = known.add(verdicts, during: window)
            labels.facts.record { $0.append(facts) }
        }
        storedUntil[trait] = ends.last
        incompleteRuns[trait] = nil
    }
}
