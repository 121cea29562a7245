// The counting rules that were inferred on demand, which queries share.

internal import AgentCoverage
internal import Bytes
internal import CountingScans

struct RecentInferences {
    struct Request: Equatable {
        let scope: CountingScope
        let window: Range<Int64>
        let topologyVersion: UInt64
        let identities: IdentityHistory

        var includesPresent: Bool { window.upperBound == .max }
    }

    struct Inference {
        let request: Request
        /// Has the uplinks and roles of the present.
        let rules: InferredRules
        let expiry: ContinuousClock.Instant
        /// After its expiry, it serves queries until this time while the next one is made.
        let usableUntil: ContinuousClock.Instant
    }

    /// The latest last.
    private var inferences: [Inference] = []

    private static let countMax = 32
    /// Queries that waited for an inference must still find it after its expiry.
    private static let retentionAfterExpiry = Duration.seconds(60)

    subscript(request: Request) -> Inference? { inferences.last { $0.request == request } }

    func isCurrent(_ request: Request) -> Bool { self[request].map { $0.expiry > .now } ?? false }

    func isUsable(_ request: Request, for duration: Duration = .zero) -> Bool {
        self[request].map { $0.usableUntil > .now + duration } ?? false
    }

    mutating func add(_ new: Inference) {
        let outdated = ContinuousClock.now - Self.retentionAfterExpiry
        inferences.removeAll { $0.request == new.request || $0.expiry < outdated }
        inferences = inferences.suffix(Self.countMax - 1) + [new]
    }
}
