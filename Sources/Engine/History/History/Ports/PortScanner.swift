// The coordinator's scans of port counters. Sources send digests. Rows cross the network only where a result depends on
// ports whose history is spread over several sources.

struct PortScanner: Sendable {
    var steps: Steps
    let terms: [PortTerm]
    let filter: PortFilter

    /// The series of the listed ports of each term.
    func series(of ports: [[PortID]], _ plan: ScanPlan, _ report: inout ScanReport) async throws -> PortScan {
        var all = emptyScan(ports: ports)
        guard !all.points.isEmpty else { return all }
        try await PortSources(plan.parts).gather {
            try await rows(of: $0, ports: ports)
        } merge: {
            report.merge($0.report)
            try all.merge($0.result)
        }
        return all
    }

    /// Digests in which a port counts once for each source that has a part of its history. Their points, start and end
    /// are exact nevertheless.
    func digestsBySource(_ sources: PortSources, _ goals: [PortDigest.Goal], _ report: inout ScanReport) async throws
        -> [PortDigest]
    {
        var digests = terms.map { _ in PortDigest(steps) }
        try await sources.gather { part in
            try await part.source.respond(to: PortDigestRequest(request: request(for: part, ports: nil), goals: goals))
        } merge: { response in
            guard response.result.count == terms.count else { throw HistoryError.invalidResponse }
            report.merge(response.report)
            for term in terms.indices { try digests[term].merge(response.result[term], goals[term]) }
        }
        return digests
    }

    /// The digests that a single source with the entire history would compute.
    func digests(_ plan: ScanPlan, _ goals: [PortDigest.Goal], _ report: inout ScanReport) async throws -> [PortDigest]
    {
        let sources = PortSources(plan.parts)
        var digests = try await digestsBySource(sources.exclusive, goals, &report)
        try await addRows(of: sources.spread, to: &digests, goals, &report)
        return digests
    }

    private func addRows(
        of sources: PortSources, to digests: inout [PortDigest], _ goals: [PortDigest.Goal], _ report: inout ScanReport
    ) async throws {
        try await sources.forEachBatch { batch, canSplit in
            var all = emptyScan(ports: nil)
            // One source at a time, so that the memory does not grow with their number.
            for part in batch.parts {
                let response = try await rows(of: part, ports: nil)
                try all.merge(response.result)
                if all.totals.isFull, canSplit { return false }
                report.merge(response.report)
            }
            if all.totals.isFull { report.isTruncated = true }
            for term in terms.indices { digests[term].add(all, term: term, goals[term], steps) }
            return true
        }
    }

    private func rows(of part: PortSources.Part, ports: [[PortID]]?) async throws -> Scanned<PortScan> {
        try await part.source.respond(to: request(for: part, ports: ports))
    }

    private func request(for part: PortSources.Part, ports: [[PortID]]?) -> PortsRequest {
        PortsRequest(selection: part.selection, steps: steps, terms: terms, ports: ports, filter: filter)
    }

    private func emptyScan(ports: [[PortID]]?) -> PortScan {
        let portCount = ports?.joined().count
        return PortScan(
            points: Array(repeating: Mean(), count: (portCount ?? terms.count) * steps.count),
            totals: PortTotals(termCount: terms.count))
    }
}
