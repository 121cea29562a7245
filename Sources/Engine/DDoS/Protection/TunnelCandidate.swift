// The evidence that GRE or IP-in-IP packets between two addresses are a real tunnel and not a flood.

internal import FloodSampling
internal import Packets

struct TunnelCandidate {
    /// The interval in which the traffic has been ordinary.
    private struct Probation {
        let start: Double
        /// The number of seconds with a sample to a protected address, and the latest of them.
        var activeSeconds = 0, latestSecond = Int.min
    }

    /// Times of the first and of the latest sample. Unit: seconds since the Unix epoch.
    let firstSeen: Double
    private(set) var lastSeen: Double
    private var sampleCount = 0
    private var reachesProtected = false
    /// All recent traffic, and its bulk kinds: TCP connections and QUIC. Both decay within about a probation.
    private var bytes = 0.0, bulkBytes = 0.0
    private var probation: Probation
    private var hasOrdinaryPast = false

    /// Randomly forged sources do not recur so often.
    private static let samplesMin = 3
    /// Ordinary traffic for this long establishes a tunnel. Unit: seconds.
    private static let probationSeconds = 60.0
    /// After ordinary traffic for this long, a flood inside the tunnel does not make it implausible. Unit: seconds.
    private static let ordinaryPastSeconds = 10.0
    /// A burst or two are no steady traffic.
    private static let activeSecondsMin = 5

    init(at now: Double) {
        firstSeen = now
        lastSeen = now
        probation = Probation(start: now)
    }

    var isRecurring: Bool { sampleCount >= Self.samplesMin }

    /// Whether the packets may be a real tunnel.
    var isPlausible: Bool { isOrdinary || hasOrdinaryPast }

    private var isOrdinary: Bool { isRecurring && reachesProtected && bulkBytes > bytes / 2 }

    /// - Parameters:
    ///   - packets: the number that the sample represents.
    ///   - isProtected: whether the inner destination is protected.
    mutating func add(_ inner: FloodPacket, packets: Double, isProtected: Bool, at now: Double) {
        let sampleBytes = packets * Double(inner.bytes)
        let retainedShare = 1 / (1 + max(0, now - lastSeen) / Self.probationSeconds)
        lastSeen = now
        sampleCount += 1
        bytes = retainedShare * bytes + sampleBytes
        bulkBytes = retainedShare * bulkBytes + (inner.kind.isBulk ? sampleBytes : 0)
        reachesProtected = reachesProtected || isProtected
        guard isOrdinary else { return restartProbation(at: now) }
        guard isProtected, probation.latestSecond != Int(now) else { return }
        probation.latestSecond = Int(now)
        probation.activeSeconds += 1
        hasOrdinaryPast = hasOrdinaryPast || hasBeenOrdinary(for: Self.ordinaryPastSeconds)
    }

    var hasPassedProbation: Bool { hasBeenOrdinary(for: Self.probationSeconds) }

    mutating func restartProbation(at now: Double) { probation = Probation(start: now) }

    private func hasBeenOrdinary(for seconds: Double) -> Bool {
        lastSeen - probation.start >= seconds && probation.activeSeconds >= Self.activeSecondsMin
    }
}
