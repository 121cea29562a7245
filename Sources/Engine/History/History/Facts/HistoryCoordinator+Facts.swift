// The leader's access to the facts that nodes store, and the facts that a query takes to them.

package import Bytes
internal import FlowLanguage
package import Labels
internal import QueryScope

/// The facts that the keys and the selector of a query read.
package struct FactNeeds: Sendable {
    package internal(set) var labels: Set<String> = []
    package internal(set) var hostAddresses = false, sharedAddresses = false, links = false

    var isEmpty: Bool { labels.isEmpty && !hostAddresses && !sharedAddresses && !links }

    mutating func add(_ scan: FlowScan) {
        labels.formUnion(scan.definition.labelNames)
        if scan.definition.usesHostAddresses { hostAddresses = true }
        if !labels.isEmpty || scan.definition.usesVLANHosts { sharedAddresses = true }
    }
}

package protocol DatedFactSource: Sendable {
    /// nil if only the current state is available.
    func facts(for needs: FactNeeds, during interval: Range<Int64>) async throws -> PastFacts?
    /// By the ifIndex of each time; empty while the facts are not loaded.
    func portNames(of agent: IPAddress) -> [UInt32: Dated<[String]>]
}

/// The history of a worker or an archive, as a store of facts.
package struct FactStore: Sendable {
    fileprivate let source: any HistorySource
    /// Set for the stores of ``FactSources``.
    fileprivate var selection: Selection?

    /// Each response then has the names of at most some ten thousand ports.
    private static let partitionCount = 16

    package var name: String? { source.nodeName }
    package var archive: ArchiveVersion? { (source as? PlannedSource)?.archive?.version }

    package func pageIDs() async throws -> [UInt64] { try await source.respond(to: FactPagesRequest()).ids }

    package func page(_ id: UInt64) async throws -> FactPage? {
        try await source.respond(to: FactPagesRequest(wanted: id)).wanted
    }

    package func change(adding added: [FactPage] = [], removing removed: [UInt64] = []) async throws {
        _ = try await source.respond(to: FactPagesRequest(added: added, removed: removed))
    }

    package func lagChanges(after cursor: LAGChangeCursor) async throws -> LAGChangePage {
        try await source.respond(to: LAGChangesRequest(cursor: cursor))
    }

    package func forEachReportedDevice(_ body: @Sendable (IPAddress, ReportedDevice) -> Void) async throws {
        guard let selection else { return }
        for partition in AgentPartition.all(count: Self.partitionCount) {
            let devices = try await source.respond(
                to: ReportedDevicesRequest(selection: selection, partition: partition))
            for (agent, device) in devices { body(agent, device) }
        }
    }
}

/// The nodes and archives from which the history is read.
package struct FactSources: Sendable {
    package let stores: [FactStore]
    /// The times that running nodes have recorded. Archived facts of those times are either known already, or belong
    /// to another installation.
    package let ownTimes: Intervals
    /// Why an archive is missing.
    package let failure: String?
}

extension HistoryCoordinator {
    package var factStores: [FactStore] { sources().map { FactStore(source: $0) } }

    package func factSources() async throws -> FactSources {
        let interval = past
        let plan = try await plan(
            SurveyRequest(agents: .all, interval: interval, reading: .usage), isExact: true)
        let own = plan.parts.filter { $0.source.archive == nil }.flatMap(\.selection.allTimes.ranges)
        return FactSources(
            stores: plan.parts.map { FactStore(source: $0.source, selection: $0.selection) },
            ownTimes: Intervals(union: own),
            failure: plan.gaps(in: interval).compactMap(\.reason).last)
    }

    /// The time before which nothing is stored; 0 if that is not certain.
    package func oldestTime() async throws -> Int64 {
        let status = try await status()
        guard status.bucketError == nil else { return 0 }
        let usage = try await plan(SurveyRequest(agents: .all, interval: past, reading: .usage), isExact: true).held
        return [status.interval?.lowerBound, status.hiddenSince, usage.bounds?.lowerBound].compactMap(\.self).min() ?? 0
    }

    func facts(for request: SurveyRequest) async throws -> PastFacts? {
        var needs = request.facts
        if request.agents.dependsOnLinks { needs.links = true }
        guard !needs.isEmpty, let facts = try await context.facts?.facts(for: needs, during: request.interval) else {
            return nil
        }
        return facts.isEmpty ? nil : facts
    }
}
