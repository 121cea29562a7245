// A host during the scans of one plan. It remembers what they could not read, so that a replica can take over.

internal import Synchronization

package final class PlannedHost: HistoryHost {
    private let host: any HistoryHost
    let selection: Selection
    private let damage = Mutex(Intervals())

    init(_ host: any HistoryHost, reading selection: Selection) {
        self.host = host
        self.selection = selection
    }

    var unreadable: Intervals { damage.withLock { $0 } }
    package var archive: ArchiveHost? { host as? ArchiveHost }
    var gapCause: GapCause? { archive?.failure.map { GapCause(times: unreadable, reason: $0) } }

    package func respond<Request: HistoryRequest>(to request: Request) async throws -> Request.Response {
        let response = try await host.respond(to: request)
        guard var scanned = response as? any ScanResponse, !scanned.report.unreadable.isEmpty else { return response }
        // A scan also passes over the times between the selected ones, which other hosts read.
        let selected = scanned.report.unreadable.intersection(selection.allTimes)
        scanned.report.unreadable = selected
        damage.withLock { $0.formUnion(selected) }
        return scanned as? Request.Response ?? response
    }
}
