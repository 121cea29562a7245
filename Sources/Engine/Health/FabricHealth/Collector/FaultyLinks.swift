// Faulty links between Weir's own nodes that cost no data, because replicas or workers still receive everything. Those
// that do are an outage (`CollectorHealth`).

extension CollectorStatus {
    /// A link on which a running ingest node does not get through.
    package struct FaultyLink: Sendable {
        let ingestNode: String
        /// nil for the link to the leader.
        let worker: String?
        /// False if the worker is connected, but behind.
        let isCut: Bool
        let affectsResults: Bool

        package init(ingestNode: String, worker: String?, isCut: Bool, affectsResults: Bool) {
            self.ingestNode = ingestNode
            self.worker = worker
            self.isCut = isCut
            self.affectsResults = affectsResults
        }

        fileprivate var text: String {
            let ends = "from the ingest node \(ingestNode) to \(worker.map { "the worker \($0)" } ?? "the leader")"
            return "link \(ends) is \(isCut ? "cut" : "backlogged")"
        }
    }
}

extension [CollectorStatus.FaultyLink] {
    /// A sentence that names the first few.
    var summary: String {
        let named = prefix(4).map(\.text)
        let others = count > named.count ? "; further faulty links: \(count - named.count)" : ""
        return "The " + named.joined(separator: "; the ") + others
    }
}

struct FaultyLinks: Sendable {
    /// Distinguishes the problem from the other ones of Weir itself.
    static let variant = "links"

    private var links: [CollectorStatus.FaultyLink] = []
    /// When the first link failed, or the last one recovered.
    private var lastChange: Int64?
    private var isKnown = false

    mutating func update(_ status: CollectorStatus, at now: Int64) {
        if lastChange == nil || links.isEmpty != status.faultyLinks.isEmpty || !isKnown { lastChange = now }
        links = status.faultyLinks
        // A new leader has no reports yet.
        isKnown = status.ingestNodes?.isEmpty != true
    }

    func check(at now: Int64) -> CheckResult {
        guard let lastChange, isKnown, now - lastChange >= CollectorHealth.delay else { return .unknown }
        guard !links.isEmpty else { return .healthy(since: lastChange) }
        guard !links.contains(where: \.affectsResults) else { return .unknown }
        let problem = FabricProblem(
            .collectorDown, .warning, at: .collector, variant: FaultyLinks.variant, start: lastChange,
            "\(links.summary); results are complete, but shards cannot move")
        return .failing(problem)
    }
}

extension FabricProblem {
    /// Whether it names faulty links between Weir's nodes that cost no data.
    package var isOfClusterLinks: Bool { kind == .collectorDown && id.hasSuffix(":\(FaultyLinks.variant)") }
}
