// Scans any number of ports, and returns a digest for each term instead of a row for each port.

internal import Wire

struct PortDigestRequest: HistoryRequest {
    /// For all ports.
    let request: PortsRequest
    let filter: PortFilter
    /// By term.
    let goals: [PortDigest.Goal]

    static let number: UInt8 = 70
    static let protocolVersion = 6

    func respond(_ context: ScanContext) -> Scanned<[PortDigest]> {
        var digests = goals.map { _ in PortDigest(request.steps) }
        var report = ScanReport()
        AgentPartition.all.forEach { partition in
            let scan = request.respond(context, filter: filter, partition: partition)
            if scan.report.isTruncated, partition.canSplit { return false }
            report.merge(scan.report)
            for term in goals.indices { digests[term].add(scan.result, term: term, goals[term], request.steps) }
            return true
        }
        return Scanned(report: report, result: digests)
    }
}

extension PortDigestRequest {
    func encode(into writer: inout WireWriter) {
        writer.write(request)
        writer.write(filter)
        writer.write(goals)
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(request: try reader.value(), filter: try reader.value(), goals: try reader.value())
        guard request.ports == nil, goals.count == request.terms.count else { throw reader.fault(.badValue) }
    }
}
