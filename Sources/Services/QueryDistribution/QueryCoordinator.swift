// Asks all shard hosts and merges their answers: the only path for queries, whether the hosts are threads of this process or
// workers on other machines.

internal import FlowLanguage
package import Clocks
package import Definitions
internal import ExactStatistics
package import History
package import MetricCatalogue
package import Queries
internal import QueryScope
package import ShardEngine

package struct QueryCoordinator: Sendable {
    let hosts: @Sendable () -> HostSet
    private let clock: StateClock
    package let catalogue: Catalogue
    let mapWait: Duration
    /// The active definitions, which say how the rates of a flow are combined.
    package let definitions: @Sendable () -> DefinitionSet
    /// Notified when `hosts` has a newer map.
    let hostChanges: ChangeSignal
    /// It has the context of live queries, too.
    package var history: HistoryCoordinator

    /// - Parameters:
    ///   - hosts: returns the hosts for a new query.
    ///   - mapWait: how long a query waits for a map that workers already use. Coordinators get it from the store within
    ///     milliseconds if that is reachable.
    package init(
        hosts: @escaping @Sendable () -> HostSet, clock: StateClock, catalogue: Catalogue,
        definitions: @escaping @Sendable () -> DefinitionSet = { .empty }, hostChanges: ChangeSignal = ChangeSignal(),
        history: HistoryCoordinator = .disabled, mapWait: Duration = .seconds(1)
    ) {
        self.hosts = hosts
        self.clock = clock
        self.catalogue = catalogue
        self.definitions = definitions
        self.hostChanges = hostChanges
        self.history = history
        self.mapWait = mapWait
    }

    /// The instant for which a new query is evaluated on all hosts.
    package var now: Instant { Instant(nanoseconds: clock.now) }

    /// One answer per term, in the query's order.
    package func metrics(_ query: MetricQuery, at instant: Instant) async throws -> [MetricAnswer] {
        var answers = try await attempt { try await measure(query, at: instant) }
        for (index, term) in query.terms.enumerated() {
            if let answer = try await fabricAnswer(to: term, of: query, at: instant) { answers[index] = answer }
        }
        return answers
    }

    private func measure(_ query: MetricQuery, at instant: Instant) async throws -> [MetricAnswer] {
        let measurements = try await askAll { host in try await host.measure(query, at: instant) }
        let measured = query.measured
        var partials: [MetricReference: MetricPartial] = [:]
        var quartiles: [MetricReference: Quartiles] = [:]
        for (place, metric) in measured.enumerated() {
            var merged = MetricPartial(needs: metric.needs)
            for measurement in measurements { merged.merge(measurement.partials[place]) }
            partials[metric.reference] = merged
            if metric.needs.contains(.values), merged.numbers.count > 0 {
                quartiles[metric.reference] = try await self.quartiles(of: place, measurements)
            }
        }
        return query.terms.map { term in
            MetricAnswer(
                term, partials[term.reference] ?? MetricPartial(needs: []), quartiles: quartiles[term.reference])
        }
    }

    /// The rows of all hosts in order, one at a time. This returns when the hosts' first pages have arrived: a host that has
    /// failed by then is left out; one that fails later ends the answer with an error.
    package func rows(_ query: RowQuery, at instant: Instant) async throws -> MergedRows {
        let opened = try await askAll { host in
            let source = host.rows(query, at: instant)
            return (source, try await source.next())
        }
        return MergedRows(query, opened)
    }

    /// The text of all hosts in order. Hosts fail as in ``rows(_:at:)``.
    package func text(_ query: TextQuery, at instant: Instant) async throws -> MergedText {
        let opened = try await askAll { host in
            let source = host.text(query, at: instant)
            return (source, try await source.next())
        }
        return MergedText(opened)
    }

    /// The merged answers of all hosts.
    package func gather<Query: GatheredQuery>(_ query: Query, at instant: Instant) async throws -> Query.Answer {
        query.sorted(query.merge(try await askAll { host in try await host.answer(query, at: instant) }))
    }

    /// For background jobs, which have no response header for completeness. nil if the query fails.
    package func gatherReportingCompleteness<Query: GatheredQuery>(_ query: Query) async -> (answer: Query.Answer, isComplete: Bool)? {
        let completeness = Completeness()
        guard let answer = try? await reporting(to: completeness).gather(query, at: now) else { return nil }
        return (answer, completeness.share.map { $0.isComplete && $0.all > 0 } ?? false)
    }

    /// The flows of a definition, largest first; nil when there is no such definition.
    package func activeFlows(_ query: ActiveFlowsQuery, at instant: Instant) async throws -> ActiveFlows? {
        try await attempt { try await findFlows(following(definitionOf: query), at: instant) }
    }

    private func findFlows(_ query: ActiveFlowsQuery, at instant: Instant) async throws -> ActiveFlows? {
        let found = try await askAll { host in try await host.flows(query, at: instant) }.compactMap { $0 }
        guard let keySeparator = found.first?.keySeparator else { return nil }
        var selection = TopFlowSelection(query, hostCount: found.count, at: instant)
        while true {
            switch selection.next {
            case .ask(let questions):
                let partials = try await askAll(questions) { try await found[$0.host].answer($0.request) }
                try selection.receive(partials)
            case .done(let flows):
                return ActiveFlows(flows: flows, isTruncated: flows.count == ActiveFlowsQuery.maxFlowsMax, keySeparator: keySeparator)
            }
        }
    }

    private func quartiles(of metric: Int, _ measurements: [any Measurement]) async throws -> Quartiles? {
        var selection = QuartileSelection(shardCount: measurements.count)
        while true {
            switch selection.next {
            case .ask(let gaps, let shards):
                let answers = try await askAll(shards.map { measurements[$0] }) {
                    try await $0.outlines(ofMetric: metric, in: gaps)
                }
                try selection.receive(answers)
            case .done(let quartiles):
                return quartiles
            }
        }
    }
}

/// The largest flows of a definition.
package struct ActiveFlows: Sendable {
    package var flows: [ActiveFlowAnswer]
    /// Whether smaller flows may be missing because of `ActiveFlowsQuery.maxFlowsMax`.
    package var isTruncated: Bool
    let keySeparator: String

    package func keyText(_ flow: ActiveFlowAnswer) -> String { PackedKey.text(flow.key, separator: keySeparator) }
}
