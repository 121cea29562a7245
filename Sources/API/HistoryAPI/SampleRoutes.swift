// Routes that export the retained samples as rows.

internal import APISupport
internal import FlowLanguage
internal import History
package import HTTPRouter
internal import NIOCore
internal import QueryDistribution
internal import QueryScope
package import TrafficQueries
internal import Transport

package struct SampleRoutes: Sendable {
    private let flowQueries: HistoryFlowResolver
    private let traffic: TrafficService

    package init(flowQueries: HistoryFlowResolver, traffic: TrafficService) {
        self.flowQueries = flowQueries
        self.traffic = traffic
    }

    private static let parameters =
        HistoryFlowResolver.parameters.filter {
            !["value", "fs", "aggMode", "basedOn", "n", "step", "exact"].contains($0.name)
        }
        + [
            Route.Parameter(
                "aggMode", "dedup (default) for each packet once, or sum for the samples of every hop.", example: "sum")
        ]

    package var routes: [Route] {
        [TableFormat.csv, .json].map { format in
            Route(
                .get, "/history/samples/{agents}/\(format.fileExtension)", needs: .read, group: HistoryParameters.group,
                summary: "Export the samples of a past interval as \(format.fileExtension.uppercased())",
                details: """
                    One row per retained sample that counts and has all `keys`, only roughly in order of time. \
                    `bytes` and `frames` are scaled by all sampling. The header `Weir-Agg-Mode` names the mode. \
                    `Warning` headers report gaps. An export that fails ends \
                    with a malformed line, and its transfer is aborted.
                    """,
                pathParameters: [.agents], queryParameters: Self.parameters, takesFilters: true,
                answer: format == .csv ? .text(example: "time,agent,ipsource,bytes,frames") : .file,
                problems: Route.historyProblems
            ) { try await export($0, as: format) }.convertingHistoryErrors
        }
    }

    private func export(_ request: RouteRequest, as format: TableFormat) async throws
        -> HTTPResponse
    {
        var query = try await flowQueries.query(
            of: request, hasPoints: false, defaultMode: { $0.definition.dropped ? .sum : .dedup }, value: "bytes",
            parameters: Self.parameters)
        guard query.mode == .sum || query.mode == .dedup else {
            throw HTTPProblem.invalidParameter(
                "aggMode", "aggMode=\(query.mode.rawValue): samples are exported with sum or dedup")
        }
        // Every row begins with its agent.
        query.definition.keys.removeAll(where: SampleKey.agent.isWritten)
        let (leading, trailing) = (["time", "agent"], ["bytes", "frames"])
        let columns = leading + KeyColumnNames.of(query.definition.keys, besides: leading + trailing) + trailing
        let (export, total) = try await traffic.reader(for: request).samples(
            of: query, as: format, columns: columns, mayIncludeRepeats: request.historyMode == nil)
        request.warn(about: total.caveats)
        request.warn(gaps: total.result.gaps, oneIn: total.result.oneIn)
        let body = ExportBody(export, start: format.header(of: columns) + (try await export.next() ?? []))
        let file = "samples-\(query.interval.lowerBound / 1_000_000).\(format.fileExtension)"
        let headers: HTTPHeaderFields = [
            "content-type": format == .csv ? "text/csv; charset=utf-8" : "application/x-ndjson",
            "cache-control": "no-cache, no-store", "content-disposition": "attachment; filename=\"\(file)\"",
        ]
        return HTTPResponse(status: 200, headers: headers, body: .stream(HTTPBodyStream { try await body.next() }))
            .stating(mode: total.mode)
    }
}

extension TableFormat {
    fileprivate var fileExtension: String { self == .csv ? "csv" : "ndjson" }
}

private actor ExportBody {
    private let export: SampleExport
    private var page: ArraySlice<UInt8>
    private var failure: (any Error)?

    private static let pieceBytes = 256 << 10
    private static let busySecondsMax = 30
    /// Aborting discards what is still queued, so the client gets this time to read the last line.
    private static let abortDelay = Duration.seconds(2)

    init(_ export: SampleExport, start: [UInt8]) {
        self.export = export
        page = start[...]
    }

    func next() async throws -> ByteBuffer? {
        if let failure {
            try await Task.sleep(for: Self.abortDelay)
            throw failure
        }
        do {
            if page.isEmpty { page = try await nextPage()[...] }
        } catch {
            failure = error
            // A pipe or a proxy can hide an aborted transfer, but no parser accepts a quote that is never closed.
            let reason = ((error as? QueryError)?.message ?? "\(error)").filter { $0 != "\"" }
            return ByteBuffer(string: "\"incomplete export: \(reason)\n")
        }
        defer { page = page.dropFirst(Self.pieceBytes) }
        return page.isEmpty ? nil : ByteBuffer(bytes: page.prefix(Self.pieceBytes))
    }

    private func nextPage() async throws -> [UInt8] {
        for _ in 0..<Self.busySecondsMax {
            do { return try await export.next() ?? [] } catch HistoryError.busy {
                try await Task.sleep(for: .seconds(1))
            }
        }
        throw HistoryError.busy
    }
}
