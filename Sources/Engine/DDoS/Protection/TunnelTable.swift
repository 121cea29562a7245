// The declared and the learned tunnels: decides whether a sample counts by its outer or by its inner header.

internal import Bytes
internal import FloodSampling
internal import Packets

struct TunnelTable {
    /// The header by which a sample counts.
    enum Reading {
        case outer
        /// The outer header, as another kind.
        case outerAs(FloodKind)
        case inner(FloodPacket, Tunnel)
        case ignored
    }

    /// The outer header of a learned tunnel.
    private struct Key: Hashable {
        let source: IPAddress, destination: IPAddress
        var greKey: UInt32?

        func tunnel(_ state: Tunnel.State) -> Tunnel {
            Tunnel(
                source: AddressPrefix(host: source), destination: AddressPrefix(host: destination), greKey: greKey,
                state: state)
        }
    }

    /// What mitigations must spare.
    private(set) var all: [Tunnel] = []
    private var declared: [Tunnel] = []
    private var isLearning = true
    private var protected = AddressRanges([]), uncounted = AddressRanges([])
    /// The day of each one's latest traffic.
    private var lastDays: [Key: Int] = [:]
    /// The established tunnels without their GRE keys.
    private var establishedEnds: Set<Key> = []
    private var candidates: [Key: TunnelCandidate] = [:]
    private var provisional: Set<Key> = []
    /// When the first sample of the current protected addresses arrived. Unit: seconds since the Unix epoch.
    private var firstSample: Double?
    /// Provisional tunnels that may be older than the detector, so that their volume is no sign of an attack.
    private var preexisting: Set<Key> = []

    static let establishedMax = 256
    private static let candidatesMax = 4096
    /// A scrubber has a few tunnels to one endpoint. More new ones at once are a botnet.
    private static let provisionalPerEndpointMax = 8
    /// A tunnel whose first sample arrives so soon after the first of all was there before. Unit: seconds.
    private static let startupSeconds = 10.0
    /// How long a candidate lasts without samples. Unit: seconds.
    private static let candidateLifetime = 600.0
    /// On-demand scrubbing leaves a tunnel idle for weeks.
    private static let idleDaysMax = 30
    private static let secondsPerDay = 86_400.0

    var established: EstablishedTunnels {
        Dictionary(uniqueKeysWithValues: lastDays.map { ($0.key.tunnel(.established), $0.value) })
    }

    mutating func restore(_ tunnels: EstablishedTunnels) {
        for tunnel in tunnels.keys.ordered(by: Tunnel.precedes).prefix(Self.establishedMax) {
            let key = Key(source: tunnel.source.address, destination: tunnel.destination.address, greKey: tunnel.greKey)
            if isLearnable(key) { lastDays[key] = tunnels[tunnel] }
        }
        listTunnels()
    }

    mutating func apply(_ policy: Policy, protected: AddressRanges, uncounted: AddressRanges) {
        if protected != self.protected { firstSample = nil }
        declared = policy.tunnels
        isLearning = policy.learnsTunnels
        self.protected = protected
        self.uncounted = uncounted
        lastDays = lastDays.filter { isLearnable($0.key) }
        candidates = candidates.filter { isLearnable($0.key) }
        provisional = provisional.filter { isLearnable($0) }
        preexisting.formIntersection(provisional)
        listTunnels()
    }

    // MARK: Reading samples

    func reading(of sample: FloodSample) -> Reading {
        let outer = sample.packet
        guard !all.isEmpty else { return .outer }
        // Packets that exceed the path's MTU are common in tunnels, and must not count as a fragment flood.
        if outer.kind == .fragment { return isFromTunnel(fragment: outer) ? .outerAs(.gre) : .outer }
        guard let payload = sample.payload else { return .outer }
        let inner = payload.packet
        let key = Key(source: outer.source, destination: outer.destination, greKey: payload.greKey)
        if let tunnel = trustedTunnel(key, outer) {
            if protected.contains(inner.destination) { return .inner(inner, tunnel) }
            // A flood to other addresses still loads the endpoint. In a forged tunnel, it can be of any kind.
            return inner.kind.isBulk && tunnel.state == .declared ? .ignored : .outer
        }
        guard inner.kind.isBulk else { return .outer }
        let isReturnTraffic = !protected.contains(outer.destination) && connects(outer.destination, to: outer.source)
        let isOrdinary = preexisting.contains(key) && protected.contains(inner.destination)
        return isReturnTraffic || isOrdinary ? .ignored : .outer
    }

    private func trustedTunnel(_ key: Key, _ outer: FloodPacket) -> Tunnel? {
        let declaration = declared.first { $0.hasAddresses(of: outer) && ($0.greKey == nil || $0.greKey == key.greKey) }
        return declaration ?? (lastDays[key] == nil ? nil : key.tunnel(.established))
    }

    /// Includes preexisting tunnels: a fragment flood on the endpoint would restart their probation forever.
    private func isFromTunnel(fragment: FloodPacket) -> Bool {
        if connects(fragment.source, to: fragment.destination) { return true }
        return preexisting.contains(where: { $0.source == fragment.source && $0.destination == fragment.destination })
    }

    /// Whether a declared or established tunnel has these addresses.
    private func connects(_ source: IPAddress, to destination: IPAddress) -> Bool {
        let ends = Key(source: source, destination: destination)
        return establishedEnds.contains(ends) || isDeclared(ends)
    }

    private func isDeclared(_ key: Key) -> Bool {
        declared.contains {
            $0.destination.contains(address: key.destination) && $0.source.contains(address: key.source)
        }
    }

    // MARK: Learning

    /// Tunnels from protected addresses are the site's own overlay. A declaration settles which keys are valid.
    private func isLearnable(_ key: Key) -> Bool {
        isLearning && !protected.contains(key.source) && !uncounted.contains(key.source) && !isDeclared(key)
    }

    mutating func learn(from samples: [FloodSample], at now: Double) {
        if firstSample == nil, !samples.isEmpty { firstSample = now }
        for sample in samples {
            guard let payload = sample.payload else { continue }
            let key = Key(source: sample.packet.source, destination: sample.packet.destination, greKey: payload.greKey)
            if lastDays[key] != nil {
                lastDays[key] = Int(now / Self.secondsPerDay)
            } else if isLearnable(key), candidates.count < Self.candidatesMax || candidates[key] != nil {
                let isProtected = protected.contains(payload.packet.destination)
                candidates[key, default: TunnelCandidate(at: now)].add(
                    payload.packet, packets: sample.packets, isProtected: isProtected, at: now)
            }
        }
    }

    /// Promotes and expires tunnels. Called after `learn`.
    /// - Parameter isFlooded: whether an endpoint is the target of an attack that tunnel packets may belong to.
    /// - Returns: whether `all` has changed.
    mutating func review(at now: Double, isFlooded: (IPAddress) -> Bool) -> Bool {
        guard !candidates.isEmpty || !lastDays.isEmpty else { return false }
        let establishedCount = lastDays.count
        lastDays = lastDays.filter { Int(now / Self.secondsPerDay) - $0.value <= Self.idleDaysMax }
        var isChanged = lastDays.count != establishedCount
        removeStaleCandidates(at: now)
        let before = provisional
        provisional = []
        preexisting = []
        let plausible = Dictionary(grouping: candidates.filter(\.value.isPlausible).keys, by: \.destination)
        for (endpoint, keys) in plausible.ordered(by: { $0.key < $1.key }) {
            let isCrowded = keys.count > Self.provisionalPerEndpointMax
            guard !isCrowded, provisional.count + keys.count <= Self.establishedMax else {
                for key in keys { candidates[key]?.restartProbation(at: now) }
                continue
            }
            let isFlooded = isFlooded(endpoint)
            for key in keys.ordered(by: { Tunnel.precedes($0.tunnel(.provisional), $1.tunnel(.provisional)) }) {
                if isFlooded { candidates[key]?.restartProbation(at: now) }
                if lastDays.count < Self.establishedMax, candidates[key]?.hasPassedProbation == true {
                    candidates[key] = nil
                    lastDays[key] = Int(now / Self.secondsPerDay)
                    isChanged = true
                    continue
                }
                provisional.insert(key)
                if !isFlooded, wasSeenAtStartup(key) { preexisting.insert(key) }
            }
        }
        guard isChanged || provisional != before else { return false }
        listTunnels()
        return true
    }

    private func wasSeenAtStartup(_ key: Key) -> Bool {
        guard let firstSample, let firstSeen = candidates[key]?.firstSeen else { return false }
        return firstSeen <= firstSample + Self.startupSeconds
    }

    /// Forged sources fill the table. Those that do not recur go first, so that a real tunnel finds room.
    private mutating func removeStaleCandidates(at now: Double) {
        candidates = candidates.filter { now - $0.value.lastSeen < Self.candidateLifetime }
        guard candidates.count >= Self.candidatesMax else { return }
        candidates = candidates.filter(\.value.isRecurring)
        guard candidates.count > Self.candidatesMax / 2 else { return }
        candidates = candidates.filter { provisional.contains($0.key) }
    }

    private mutating func listTunnels() {
        establishedEnds = Set(lastDays.keys.map { Key(source: $0.source, destination: $0.destination) })
        let learned = lastDays.keys.map { $0.tunnel(.established) } + provisional.map { $0.tunnel(.provisional) }
        all = declared + learned.ordered(by: Tunnel.precedes)
    }
}
