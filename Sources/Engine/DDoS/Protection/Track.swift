// The traffic of one kind to one address, prefix or group, measured separately at each vantage point. Every vantage
// point counts a packet at most once, so the largest rate is a lower bound of the real one.

internal import Bytes
internal import FloodSampling
internal import Packets

final class Track {
    /// The header by which samples count. A packet can be sampled inside a tunnel and again after decapsulation, so
    /// their rates must not be added.
    enum Header: UInt8 { case outer, declaredInner, learnedInner }

    struct Vantage: Hashable {
        let location: Location
        let header: Header

        init(_ location: Location, _ header: Header) {
            self.location = location
            self.header = header
        }
    }

    enum Location: Hashable {
        case agent(IPAddress, FloodSample.Viewpoint)
        /// Half of all samples of unknown direction at an agent: a packet is sampled at most on its way in and on its
        /// way out.
        case undirected(IPAddress)
        /// All edge ports of the topology together.
        case network
        /// All ports at which the counting rules say that packets enter.
        case entryPorts
        /// Some of these that certainly share no packets.
        case parallelPorts(Int)

        var isAtEntryPorts: Bool {
            switch self {
            case .entryPorts, .parallelPorts: true
            case .agent, .undirected, .network: false
            }
        }
    }

    let key: AttackKey
    /// Index in the policy's groups.
    var group: Int
    var thresholds: Thresholds
    /// For a host: the tracks of the prefixes and of the group around it, narrowest first. nil until they are looked
    /// up.
    var enclosing: [Track]?
    /// For a host: the track of all kinds together.
    var total: Track?
    private(set) var series = ObjectSet<Series>()
    /// The latest clean-up at which a host's track referred to this one.
    var referenced = 0
    /// Equals `attack != nil`, without copying the attack.
    private(set) var isAttacked = false
    /// During an attack on a prefix: the hosts inside it whose traffic does not prolong it.
    var remainingHosts: Set<IPAddress> = []
    /// Of the samples of all agents together, however often they count a packet.
    var sum: ExcessEvidence = ExcessEvidence()
    /// For the few series whose `excess` may have samples with a suspected sampling rate.
    var trusted: [Vantage: TrustedEvidence] = [:]
    // Samples read the properties up to here.
    /// An attack is larger than all the rest, so tracks share this array until they change it.
    private var attackStorage = Track.noAttack
    /// Recent samples of the attack.
    var profile = AttackProfile()
    /// When an excess was last proven, and its rate.
    var proven: (time: Double, estimate: RateEstimate)?
    /// The first of the latest proofs that followed one another closely.
    var provenSince = 0.0
    /// When an excess was last proven by other samples than those inside a learned tunnel.
    var lastVerified = -Double.infinity
    /// When an excess was last proven without relying on an inference.
    var lastCertain: Double = -Double.infinity
    /// When `sum` was last near the thresholds.
    var lastSuspicion: Double = -Double.infinity
    /// When an excess was last proven without samples whose sampling rate is suspected.
    var lastTrusted: Double = -Double.infinity
    /// Whether the latest proofs need such samples.
    var isRateUncertain: Bool = false
    /// During an attack on a prefix: when hosts inside it last exceeded their own thresholds.
    var provenHosts: [IPAddress: Double] = [:]

    private static let noAttack: [Attack?] = [nil]

    init(_ key: AttackKey, group: Int, thresholds: Thresholds) {
        self.key = key
        self.group = group
        self.thresholds = thresholds
    }

    var attack: Attack? {
        _read { yield attackStorage[0] }
        _modify {
            defer {
                isAttacked = attackStorage[0] != nil
                if !isAttacked { attackStorage = Track.noAttack }
            }
            yield &attackStorage[0]
        }
    }

    /// - Parameter hash: that of the vantage point, if it is known.
    func series(at vantage: Vantage, hash: Int? = nil, time: Double, spares: inout SpareSeries) -> Series {
        let hash = hash ?? vantage.hashValue
        if let known = series.find(hash, where: { $0.vantage == vantage }) { return known.object }
        let new: Series = spares.take(for: vantage, since: attack?.seen ?? time)
        series.insert(new, hash: hash)
        return new
    }

    /// Its recent traffic, as the seconds in which traffic at the thresholds would carry it.
    func size(of series: Series) -> Double { thresholds.excess(of: series.history.sum) }

    /// Those that have seen the current attack stay.
    func removeSeries(where isObsolete: (Series) -> Bool) {
        series.removeAll { (!isAttacked || !$0.isWitness) && isObsolete($0) }
        guard !trusted.isEmpty else { return }
        trusted = trusted.filter { vantage, _ in series.find(vantage.hashValue) { $0.vantage == vantage } != nil }
    }

    /// The vantage points that have seen the attack; all of them after a takeover, until one has.
    var witnesses: [Series] {
        let all: [Series] = series.contains(where: \.isWitness) ? series.filter(\.isWitness) : Array(series)
        guard attack?.action != nil, attack?.decision == Attack.Decision.none else { return all }
        // A sum that may count packets twice neither prolongs nor escalates a mitigation that nobody has approved.
        let certain: [Series] = all.filter { $0.vantage.location != .entryPorts }
        return certain.isEmpty ? all : certain
    }

    /// The mean rate over some of the detector's seconds, of which the last may be incomplete.
    func rate(from first: Int, until end: Double) -> Load {
        series.reduce(Load()) { $0.joined(with: $1.history.rate(from: first, until: end)) }
    }

    /// Like `rate`, but without favoring the vantage point that had most samples by chance: the one with most traffic
    /// in a longer time counts, unless another is significantly above it.
    func estimate(from first: Int, until end: Double) -> RateEstimate {
        let candidates = series.map { series in
            let longer = series.history.estimate(from: Int(end) - History.seconds + 2, until: end)
            return (rank: longer.lowerBound.packets, estimate: series.history.estimate(from: first, until: end))
        }
        let highest = candidates.map(\.rank).max()
        let main = candidates.filter { $0.rank == highest }.reduce(RateEstimate()) { $0.joined(with: $1.estimate) }
        return candidates.reduce(main) { result, other in
            let certain = other.estimate.rate.scaled(by: other.estimate.certainShare)
            let isAbove = certain.packets > main.rate.packets || certain.bits > main.rate.bits
            return isAbove ? result.joined(with: other.estimate) : result
        }
    }
}

extension ObjectSet<Track> {
    subscript(key: AttackKey) -> Track? { find(key.hashValue) { $0.key == key }?.object }
}

/// A track's traffic at one vantage point.
final class Series {
    private(set) var vantage: Track.Vantage
    var lastSample = 0.0
    /// `Track.size(of:)` during a clean-up, which would otherwise read the history twice.
    var size = 0.0
    var history = History()
    var excess = ExcessEvidence()
    // The following matter only during an attack.
    var isWitness = false
    var onset: Onset?
    var calm: CalmEvidence
    private var mitigationEvidence: MitigationEvidence?
    private var sources: Set<IPAddress> = []
    private var sourcesSecond = 0

    init(_ vantage: Track.Vantage, since time: Double) { (self.vantage, calm) = (vantage, CalmEvidence(since: time)) }

    /// Makes it equal to a new one.
    func reset(to vantage: Track.Vantage, since time: Double) {
        self.vantage = vantage
        lastSample = 0
        size = 0
        history = History()
        excess = ExcessEvidence()
        isWitness = false
        onset = nil
        calm = CalmEvidence(since: time)
        mitigationEvidence = nil
        sources = []
        sourcesSecond = 0
    }

    var mitigation: MitigationEvidence {
        let evidence: MitigationEvidence = mitigationEvidence ?? MitigationEvidence()
        mitigationEvidence = evidence
        return evidence
    }

    /// Whether this is the first sample from the address in its second.
    func isNew(_ source: IPAddress, at time: Double) -> Bool {
        if Int(time) > sourcesSecond { (sources, sourcesSecond) = ([], Int(time)) }
        return sources.insert(source).inserted
    }
}

/// The effect of the current action on a series. Few series ever need it.
final class MitigationEvidence {
    /// Of packets that were forwarded in spite of the action: the evidence, when it was last a proof, and their amount.
    var passing = ExcessEvidence()
    var lastPassing = 0.0
    var passed = Load()
    /// The rate when the action was taken, as a multiple of the thresholds.
    var excessAtAction = 0.0
    /// Of packets that a narrowed rule does not match.
    var leak = ExcessEvidence()
}

/// Amounts of the last seconds.
struct History {
    static let seconds = 16

    /// Packets, bits, sources, and the squares of the samples' packets.
    private var amounts = InlineArray<16, SIMD4<Float>>(repeating: .zero)
    private var newest = 0

    mutating func add(_ amount: Load, at time: Double) {
        let second = Int(time)
        guard second > newest - History.seconds, second >= 0 else { return }
        if second > newest {
            for cleared in max(newest + 1, second - History.seconds + 1)...second {
                amounts[cleared % History.seconds] = .zero
            }
            newest = second
        }
        let packets = Float(amount.packets)
        amounts[second % History.seconds] += SIMD4(
            packets, Float(amount.bits), Float(amount.sources), packets * packets)
    }

    /// Of the seconds up to the latest sample.
    var sum: Load {
        rate(from: newest - History.seconds + 1, until: Double(newest + 1)).scaled(by: Double(History.seconds))
    }

    func rate(from first: Int, until end: Double) -> Load { estimate(from: first, until: end).rate }

    func estimate(from first: Int, until end: Double) -> RateEstimate {
        var sum = SIMD4<Float>.zero
        var second = max(first, newest - History.seconds + 1, 0)
        // The compiler (6.3) would copy the array for each element.
        let amounts = amounts.span
        while second <= newest, Double(second) < end {
            sum += amounts[second % History.seconds]
            second += 1
        }
        let amount = Load(packets: Double(sum.x), bits: Double(sum.y), sources: Double(sum.z))
        return RateEstimate(amount: amount, squares: Double(sum.w), seconds: end - Double(first))
    }
}
