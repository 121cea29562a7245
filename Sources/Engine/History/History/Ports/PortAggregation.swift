// Computes the series of the terms that combine all ports.
//
// Ports are polled at different times, so a sum would fall towards the present, and towards a gap. Like the live
// tables, it therefore assumes that a port continues at its last rate until its next poll is due; likewise before its
// first poll. Each run of times between two gaps is scanned on its own, because it has its own first and last polls.

struct PortAggregation {
    private let terms: [HistoryMetricsQuery.Term]
    private let scanner: PortScanner
    private let plan: ScanPlan
    /// By term and step.
    private var means: [[Mean]], seconds: [[Double]]
    /// By term, in the entire interval; computed on demand.
    private var portCounts: [Int]?
    private(set) var report = ScanReport()

    /// Limit for the additional scans of an interval with gaps.
    private static let runsMax = 32

    init(_ terms: [HistoryMetricsQuery.Term], _ scanner: PortScanner, _ plan: ScanPlan) {
        self.terms = terms
        self.scanner = scanner
        self.plan = plan
        means = terms.map { _ in Array(repeating: Mean(), count: scanner.steps.count) }
        seconds = terms.map { _ in Array(repeating: 0, count: scanner.steps.count) }
    }

    private var steps: Steps { scanner.steps }
    private var noGoals: [PortDigest.Goal] { terms.map { _ in PortDigest.Goal() } }

    /// By term and step.
    /// - Parameter all: the digests of the entire plan.
    mutating func points(_ all: [PortDigest]) async throws -> [[Double?]] {
        guard terms.contains(where: { $0.aggregation != nil }) else { return [] }
        let times = plan.combinable(in: steps.interval)
        let runsPerScan = times.ranges.count / PortAggregation.runsMax + 1
        for first in stride(from: 0, to: times.ranges.count, by: runsPerScan) {
            let run = times.ranges[first...].prefix(runsPerScan).reduce(into: Intervals()) { $0.insert($1) }
            var digests = all
            if run != plan.held {
                digests = try await scanner.digestsBySource(
                    PortSources(plan.restricted(to: run).parts), noGoals, &report)
            }
            for term in terms.indices where terms[term].aggregation != .sum { add(digests[term].points, to: term) }
            try await addSums(digests, of: run)
        }
        return terms.indices.map { term in
            (0..<steps.count).map { times.overlaps(steps[$0]) ? point(term: term, step: $0) : nil }
        }
    }

    private func point(term: Int, step: Int) -> Double? {
        let mean = means[term][step]
        guard !mean.isEmpty else { return nil }
        switch terms[term].aggregation {
        case .max: return mean.maximum
        case .min: return mean.minimum
        case .avg: return mean.value
        case .sum: return seconds[term][step] > 0 ? Double(Float(mean.sum.value / seconds[term][step])) : nil
        case nil: return nil
        }
    }

    private mutating func add(_ points: [Mean], to term: Int) {
        for step in points.indices { means[term][step].merge(points[step]) }
    }

    private mutating func addSums(_ digests: [PortDigest], of run: Intervals) async throws {
        let sums = try await completeSums(digests, of: run)
        guard !sums.isEmpty, let bounds = run.bounds else { return }
        let holes = Intervals(bounds).subtracting(run)
        var head = (times: Intervals(), goals: noGoals)
        var tail = head
        for term in sums {
            let digest = digests[term]
            add(digest.points, to: term)
            let known = Intervals(digest.start..<digest.end).subtracting(holes)
            for step in 0..<steps.count { seconds[term][step] += Double(known.clamped(to: steps[step]).duration) / 1e9 }
            if let points = digest.ownEdges.head {
                add(points, to: term)
            } else {
                head.goals[term].start = digest.start
                head.times.insert(0..<digest.start + PortDigest.edgePolls * digest.longestFirstPoll)
            }
            if let points = digest.ownEdges.tail {
                add(points, to: term)
            } else {
                tail.goals[term].end = digest.end
                tail.times.insert(max(0, digest.end - PortDigest.edgePolls * digest.longestLastPoll)..<historyTimeMax)
            }
        }
        // Needed where the polls of sources begin or end at different times. These scans are short, so few shards have
        // moved during them.
        for (times, goals) in [head, tail] where !times.isEmpty {
            let edges = try await scanner.digests(plan.restricted(to: run.intersection(times)), goals, &report)
            for term in sums { add(edges[term].extrapolated, to: term) }
        }
    }

    /// The terms with a sum for which the run is long enough for all ports to have been polled.
    private mutating func completeSums(_ digests: [PortDigest], of run: Intervals) async throws -> [Int] {
        func outlastsPolling(_ digest: PortDigest) -> Bool {
            run.duration >= 2 * min(digest.longestLastPoll, HistorySnapshot.pollingMax)
        }
        let sums = terms.indices.filter { terms[$0].aggregation == .sum && digests[$0].start < digests[$0].end }
        if run == plan.held || sums.allSatisfy({ outlastsPolling(digests[$0]) }) { return sums }
        if portCounts == nil { portCounts = try await scanner.digests(plan, noGoals, &report).map(\.portCount) }
        let exact = try await scanner.digests(plan.restricted(to: run), noGoals, &report)
        return sums.filter { outlastsPolling(exact[$0]) || exact[$0].portCount == portCounts?[$0] }
    }
}
