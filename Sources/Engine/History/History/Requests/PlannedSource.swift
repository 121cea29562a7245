// A source during the scans of one plan. It remembers what they could not read, so that a replica can take over.

internal import Synchronization

package final class PlannedSource: HistorySource {
    private let source: any HistorySource
    let selection: Selection
    private let knownDamage: Intervals
    private let damage = Mutex((unreadable: Intervals(), partlyReadable: Intervals()))

    /// - Parameter knownDamage: the times that the plan lists as gaps already, but still reads.
    init(_ source: any HistorySource, reading selection: Selection, knownDamage: Intervals = Intervals()) {
        self.source = source
        self.knownDamage = knownDamage
        self.selection = selection
    }

    var unreadable: Intervals { damage.withLock { $0.unreadable } }
    var partlyReadable: Intervals { damage.withLock { $0.partlyReadable } }
    package var archive: ArchiveSource? { source as? ArchiveSource }
    var gapCause: GapCause? { archive?.failure.map { GapCause(times: unreadable, reason: $0) } }

    package func respond<Request: HistoryRequest>(to request: Request) async throws -> Request.Response {
        let response = try await source.respond(to: request)
        guard var scanned = response as? any ScanResponse, !scanned.report.unreadable.isEmpty else { return response }
        // A scan also passes over the times between the selected ones, which other sources read.
        let selected = scanned.report.unreadable.intersection(selection.allTimes).subtracting(knownDamage)
        let partlyReadable = scanned.report.partlyReadable.intersection(selected)
        scanned.report.unreadable = selected
        damage.withLock {
            $0.unreadable.formUnion(selected)
            $0.partlyReadable.formUnion(partlyReadable)
        }
        return scanned as? Request.Response ?? response
    }
}
