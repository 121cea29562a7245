// Scans any number of ports, and returns a digest for each term instead of a row for each port.

internal import Wire

struct PortDigestRequest: HistoryRequest {
    /// For all ports.
    let request: PortsRequest
    /// By term.
    let goals: [PortDigest.Goal]

    static let number: UInt8 = 70
    /// About 48 MB. With more, the coordinator has the edges scanned again.
    private static let edgeCountMax = 1 << 21

    func respond(_ context: ScanContext) -> Scanned<[PortDigest]> {
        let empty = goals.map { goal in
            Term(digest: PortDigest(request.steps), edges: goal.extrapolatesEdges ? PortEdges(request.steps) : nil)
        }
        let agents = request.filter.agents(among: context.addresses(request.selection.agents))
        let (terms, report) = context.scanPartitions(of: agents, into: empty) {
            request.respond(context, partition: $0)
        } merge: { terms, scan in
            for index in terms.indices {
                terms[index].digest.add(scan, term: index, goals[index], request.steps)
                terms[index].edges?.add(scan.totals, term: index)
                if terms.reduce(0, { $0 + ($1.edges?.count ?? 0) }) > Self.edgeCountMax { terms[index].edges = nil }
            }
        }
        return Scanned(report: report, result: terms.map(\.extrapolated))
    }

    private struct Term {
        var digest: PortDigest
        var edges: PortEdges?

        var extrapolated: PortDigest {
            var result = digest
            result.ownEdges = ExtrapolatedEdges(
                head: edges?.extrapolated(toStart: digest.start), tail: edges?.extrapolated(toEnd: digest.end))
            return result
        }
    }
}

extension PortDigestRequest {
    func encode(into writer: inout WireWriter) {
        writer.write(request)
        writer.write(goals)
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(request: try reader.value(), goals: try reader.value())
        guard request.ports == nil, goals.count == request.terms.count else { throw reader.fault(.badValue) }
    }
}
