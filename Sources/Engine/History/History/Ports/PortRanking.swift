// Finds the top ports exactly, although a source may have only a part of a port's history.
//
// A mean or an extreme never ranks higher than that of the best part. The sources therefore nominate more candidates
// than needed, which are then ranked by their entire history. If enough of them still beat the last nomination, no
// other port can. Otherwise all ports with a spread history are compared.

internal import Bytes

struct PortRanking {
    private let query: HistoryMetricsQuery
    private let plan: ScanPlan
    private let isSpread: Bool
    /// With a single step.
    private var scanner: PortScanner

    private static let spareCandidates = 500

    init(_ query: HistoryMetricsQuery, _ scanner: PortScanner, _ plan: ScanPlan) throws {
        self.query = query
        self.plan = plan
        isSpread = !PortSources(plan.parts).spread.parts.isEmpty
        self.scanner = scanner
        self.scanner.steps = try Steps(query.interval, step: nil)
    }

    private var candidateCount: Int {
        guard isSpread, query.count > 0 else { return query.count }
        return min(2 * query.count + PortRanking.spareCandidates, Steps.pointsMax / query.terms.count)
    }

    /// For the digests that ``top(_:_:)`` takes.
    var nominations: [PortDigest.Goal] {
        zip(goals(count: candidateCount), query.terms).map { goal, term in
            var goal = goal
            // A source must not extrapolate a port whose next poll is on another source.
            goal.extrapolatesEdges = term.aggregation == .sum && !isSpread
            return goal
        }
    }

    /// By term: the first ports, followed by the query's extra ones.
    func top(_ nominated: [PortDigest], _ report: inout ScanReport) async throws -> [[PortID]] {
        var top = nominated.map(\.top)
        if isSpread {
            top = try await ranks(of: top.map { $0.map(\.port) }, &report)
            if !top.indices.allSatisfy({ isCertain(top[$0], nominated[$0]) }) {
                top = try await scanner.digests(plan, goals(count: query.count), &report).map(\.top)
            }
        }
        let first = top.map { $0.prefix(query.count).map(\.port) }
        let extra = query.terms.indices.map { term -> [PortID] in
            guard query.terms[term].aggregation == nil else { return [] }
            let ports = query.extraPorts[term, default: []].map { PortID(agent: $0.agent, ifIndex: $0.ifIndex) }
            return Array(Set(ports).subtracting(first[term]))
        }
        return zip(first, try await ranks(of: extra, &report)).map { $0 + $1.map(\.port) }
    }

    private func goals(count: Int) -> [PortDigest.Goal] {
        query.terms.map { PortDigest.Goal(ranking: query.ranking, topCount: $0.aggregation == nil ? count : 0) }
    }

    private func ranks(of candidates: [[PortID]], _ report: inout ScanReport) async throws -> [[RankedPort]] {
        let ports = candidates.map { Array(Set($0)) }
        try scanner.steps.check(seriesCount: ports.joined().count)
        var means = try await scanner.series(of: ports, plan, &report).points[...]
        return ports.map { $0.compactMap { RankedPort($0, means.removeFirst(), by: query.ranking) }.ordered() }
    }

    /// Whether no port outside the candidates can be among the first.
    private func isCertain(_ candidates: [RankedPort], _ nominated: PortDigest) -> Bool {
        guard nominated.top.count == candidateCount, let bound = nominated.top.last else { return true }
        guard candidates.count >= query.count else { return false }
        let last = candidates[query.count - 1]
        if last.rank > bound.rank { return true }
        // The mean breaks ties. A port may have its extreme on one source, and a higher mean on another.
        let meanMax = query.ranking == .min ? nominated.points.map(\.maximum).max() ?? 0 : bound.rank
        return last <= bound && bound.mean >= meanMax
    }
}
