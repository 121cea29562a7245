// Counts samples from tunnels by their inner headers, and finds the attacks whose mitigation would hit a tunnel.

internal import Bytes
internal import FloodSampling
internal import Packets

extension Detector {
    /// An attack has few sources if so many of them send most of its packets. Two shares prevent flapping.
    private static let tunnelSourcesMax = 8, fewSourcesShare = (low: 0.75, high: 0.9)
    /// The shares of an attack's bytes above which it is taken for a tunnel's traffic, and below which it no longer is.
    /// The gap prevents a rule from flapping.
    private static let tunnelShare = (high: 0.5, low: 0.25)

    /// The tunnels that mitigations spare.
    package var tunnels: [Tunnel] { tunnelTable.all }

    /// What the next process needs to know, because an attack leaves no time to learn it again.
    package var establishedTunnels: EstablishedTunnels { tunnelTable.established }

    /// Whether further tunnels cannot be established.
    package var isTunnelTableFull: Bool { tunnels.count { $0.state == .established } >= TunnelTable.establishedMax }

    package func restore(tunnels: EstablishedTunnels) {
        tunnelTable.restore(tunnels)
        cachedPlan = nil
    }

    func learnTunnels(from samples: [FloodSample]) {
        tunnelTable.learn(from: samples, at: now)
        let floods = attacked.filter { $0.key.kind.includesTunnels && $0.attack?.decision != .ignore }.map(\.key)
        let isChanged = tunnelTable.review(at: now) { endpoint in
            floods.contains { $0.scope == .group || $0.scope == .target && $0.target.contains(address: endpoint) }
        }
        if isChanged { cachedPlan = nil }
    }

    /// Counts a sample that may belong to a tunnel.
    func countByTunnel(_ sample: FloodSample, _ outerHashes: SampleHashes) {
        var sample = sample
        switch tunnelTable.reading(of: sample) {
        case .ignored: break
        case .outer: count(sample, outerHashes)
        case .outerAs(let kind):
            sample.packet.kind = kind
            count(sample, SampleHashes(sample, .outer))
        case .inner(let packet, let tunnel):
            sample.packet = packet
            innerTunnel = tunnel
            count(sample, SampleHashes(sample, header))
            innerTunnel = nil
        }
    }

    /// The header by which the current sample counts.
    var header: Track.Header {
        guard let innerTunnel else { return .outer }
        return innerTunnel.state == .declared ? .declaredInner : .learnedInner
    }

    /// Records where the current sample, which has completed a proof, came from.
    func recordOrigin(of track: Track) {
        if let innerTunnel { track.attack?.tunnel = innerTunnel }
        guard header != .learnedInner, track.attack?.isUnverified == true else { return }
        track.attack?.isUnverified = false
        cachedPlan = nil
    }

    /// A real tunnel that cannot be learned, for example because its inner headers are cut off, differs from a flood
    /// only in having few sources.
    func countOuterSources(of track: Track) {
        guard track.key.kind.isTunnel, let before = track.attack?.hasManySources else { return }
        let largest = track.profile.sources.prefix(Detector.tunnelSourcesMax)
        let shareMax = before ? Detector.fewSourcesShare.high : Detector.fewSourcesShare.low
        let hasMany = !largest.isEmpty && largest.reduce(0) { $0 + $1.share } < shareMax
        guard hasMany != before else { return }
        track.attack?.hasManySources = hasMany
        cachedPlan = nil
    }

    /// - Parameter needsRouteOverEndpoint: whether the only possible actions are routes that cover a learned endpoint.
    func tunnelRisk(of attack: Attack, needsRouteOverEndpoint: Bool) -> TunnelRisk? {
        guard attack.key.scope != .outgoing, attack.resembledTunnel == nil else { return nil }
        if needsRouteOverEndpoint { return .routeOverEndpoint }
        guard attack.key.kind.isTunnel, !attack.hasManySources else { return nil }
        let isDeclaredEndpoint = policy.tunnels.contains { $0.destination.contains(attack.key.target) }
        let areTunnelsDeclared = !policy.learnsTunnels || isDeclaredEndpoint && attack.key.scope == .target
        return areTunnelsDeclared ? nil : .fewSources
    }

    func exposedTunnels(of key: AttackKey) -> [Tunnel] {
        guard key.kind.includesTunnels, key.scope != .outgoing else { return [] }
        let targets = key.scope == .group ? policy.group(of: key.target)?.prefixes ?? [] : [key.target]
        return tunnelTable.all.filter { targets.contains(where: $0.destination.overlaps) }
    }

    /// Finds out whether an attack on an endpoint consists of packets that no rule can tell from a tunnel's.
    func findResembledTunnel(of track: Track) {
        guard track.key.kind.includesTunnels, track.key.scope != .outgoing,
            let (largest, share) = track.profile.share(of: tunnels)
        else { return }
        let before = track.attack?.resembledTunnel
        let shareMin = before == nil ? Detector.tunnelShare.high : Detector.tunnelShare.low
        let resembled = share > shareMin ? largest : nil
        guard resembled != before else { return }
        track.attack?.resembledTunnel = resembled
        cachedPlan = nil
    }
}
