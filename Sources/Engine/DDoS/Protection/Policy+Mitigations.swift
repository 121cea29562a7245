// Builds the rules and routes against an attack, and the pass rules that keep them away from other traffic.

package import Bytes
internal import FloodSampling
internal import Packets

/// What one attack needs at its current escalation level.
package struct Proposal: Hashable, Sendable {
    package let action: Policy.Action
    package var mitigations: [Mitigation] = []
    /// Must be announced before the mitigations.
    package var passes: [Mitigation] = []
    /// What counts towards `maxRules`. The variants of a route for different upstreams count once.
    var cost = 0
}

extension Policy {
    /// Where mitigations of an attack apply.
    private struct Extent {
        var destinations: [AddressPrefix] = []
        /// Parts of them that must stay unaffected.
        var holes: [AddressPrefix] = []
    }

    /// The actions that are possible against an attack, weakest first.
    /// - Parameter spared: targets that operators have chosen not to mitigate.
    func actions(against key: AttackKey, sparing spared: [AddressPrefix]) -> Result<[Action], Refusal> {
        extent(of: key, sparing: spared).flatMap { extent in
            let group = group(of: key.target)
            let kind = key.kind.name
            let possible = (group?.actionsByKind[kind] ?? group?.actions ?? actionsByKind[kind] ?? actions).filter {
                action in
                action == .hook || proposal(action, key, extent, sparing: spared).cost > 0
            }
            return possible.isEmpty ? .failure(.noAction) : .success(possible)
        }
    }

    /// - Parameter isNarrowed: whether to apply the attack's focus.
    func proposal(_ action: Action, against attack: Attack, isNarrowed: Bool, sparing spared: [AddressPrefix])
        -> Proposal
    {
        guard case .success(let extent) = extent(of: attack.key, sparing: spared) else {
            return Proposal(action: action)
        }
        return proposal(
            action, attack.key, extent, sparing: spared, focus: isNarrowed ? attack.focus : Focus(),
            omittedPorts: attack.usesOmittedPorts)
    }

    /// What an action would announce, to validate its settings in advance.
    package func examples(of action: Action, against target: AddressPrefix) -> [Mitigation] {
        var policy = self
        policy.groups = [Group(name: "", prefixes: [target])]
        policy.partners = []
        policy.exceptions = []
        policy.tunnels = []
        return policy.proposal(action, AttackKey(target, .udp), Extent(destinations: [target]), sparing: []).mitigations
    }

    private func extent(of key: AttackKey, sparing spared: [AddressPrefix]) -> Result<Extent, Refusal> {
        guard key.scope != .outgoing else { return .failure(.outgoing) }
        guard let own = group(of: key.target) else { return .failure(.noAction) }
        var extent = Extent()
        for target in key.scope == .group ? own.prefixes : [key.target] {
            if let exception = exceptions.first(where: { $0.contains(target) }) {
                guard key.scope == .group else { return .failure(.exception(exception)) }
                continue
            }
            let shortest = target.address.isIPv6 ? lengthMin6 : lengthMin
            let missing = max(0, shortest - target.length)
            // A wide prefix is split into /24s. Splitting further would defeat a `minLength` that is meant to forbid
            // such rules.
            guard missing == 0 || shortest <= target.blockLength else { return .failure(.prefixTooShort) }
            guard missing <= 10, extent.destinations.count + 1 << missing <= max(1, rulesMax) else {
                return .failure(.tooManyRules)
            }
            extent.destinations += target.subnets(length: target.length + missing)
            extent.holes += holes(in: target, of: own, sparing: spared)
        }
        extent.destinations.removeAll { [holes = extent.holes] destination in
            holes.contains { $0.contains(destination) }
        }
        return .success(extent)
    }

    /// Exceptions, and prefixes of other groups, which have their own thresholds and mode.
    private func holes(in target: AddressPrefix, of own: Group, sparing spared: [AddressPrefix]) -> [AddressPrefix] {
        guard !target.isHost else { return [] }
        let others = groups.lazy.filter { $0.name != own.name }.flatMap(\.prefixes)
        return (exceptions + spared + others).filter { $0.length > target.length && target.contains($0) }
    }

    private func proposal(
        _ action: Action, _ key: AttackKey, _ extent: Extent, sparing spared: [AddressPrefix], focus: Focus = Focus(),
        omittedPorts: Bool = false
    ) -> Proposal {
        var proposal = Proposal(action: action)
        for destination in extent.destinations {
            let part = destination == key.target ? "" : Mitigation.qualifiers.part + destination.namePart
            let partners = partners.filter { $0.address.isIPv6 == destination.address.isIPv6 }
            let holes = extent.holes.filter { destination.contains($0) }
            switch action {
            case .blackhole, .divert:
                // A route takes all packets: nothing can be passed.
                let prefix = action == .divert ? divertible(around: destination, sparing: spared) : destination
                guard let prefix, action == .divert || partners.isEmpty && holes.isEmpty else {
                    return Proposal(action: action)
                }
                guard !endsTunnel(prefix, during: key) else { return Proposal(action: action) }
                let routes = routes(action, key, qualifier: part, prefix: prefix)
                proposal.mitigations += routes
                proposal.cost += min(1, routes.count)
            case .limit, .mark, .redirect, .discard:
                let tunnels = key.kind.includesTunnels ? tunnels.filter { $0.destination.overlaps(destination) } : []
                let rules = rules(
                    action, key, qualifier: part, to: destination, focus: focus, omittedPorts: omittedPorts,
                    passedSources: partners + tunnels.map(\.source))
                proposal.mitigations += rules
                proposal.cost += rules.count
                proposal.passes += partners.map { Mitigation(passing: $0, to: destination, neighbors: neighbors) }
                proposal.passes += holes.map { Mitigation(passing: nil, to: $0, neighbors: neighbors) }
                proposal.passes += tunnels.map { tunnel in
                    let endpoint = destination.contains(tunnel.destination) ? tunnel.destination : destination
                    return Mitigation(passing: tunnel.source, to: endpoint, neighbors: neighbors)
                }
            case .hook: break
            }
        }
        return proposal
    }

    /// Whether a route for the prefix would cut off a tunnel. A few forged packets make a provisional tunnel, so that
    /// counts only if the attack may be its own traffic.
    private func endsTunnel(_ prefix: AddressPrefix, during key: AttackKey) -> Bool {
        tunnels.contains { $0.destination.overlaps(prefix) && ($0.state != .provisional || key.kind.isTunnel) }
    }

    private func rules(
        _ action: Action, _ key: AttackKey, qualifier: String, to destination: AddressPrefix, focus: Focus,
        omittedPorts: Bool, passedSources: [AddressPrefix]
    ) -> [Mitigation] {
        let then: RuleMember? =
            switch action {
            // Dropping everything to an address is a blackhole, and must be configured as one.
            case .limit: key.kind == .total ? nil : RuleMember("traffic-rate", "\(Int(rate))")
            case .discard: key.kind == .total ? nil : RuleMember("traffic-rate", "0")
            case .mark: RuleMember("traffic-marking", marking)
            case .redirect: redirect
            case .blackhole, .divert, .hook: nil
            }
        guard let then else { return [] }
        // A rule for a source inside a partner's or a tunnel's prefix would outrank its pass rule.
        let isBySource =
            !focus.sources.isEmpty && !focus.sources.contains { passedSources.contains(where: $0.overlaps) }
        let sources: [AddressPrefix?] = isBySource ? focus.sources : [nil]
        var variants = [("", key.kind.conditions(isIPv6: destination.address.isIPv6))]
        if omittedPorts, key.kind == .udp {
            variants.append((Mitigation.qualifiers.ports, FloodKind.omittedUDPConditions))
        }
        return sources.flatMap { source in
            variants.map { suffix, conditions in
                var match = [RuleMember("destination", destination.description)]
                if let source { match.append(.init("source", source.description)) }
                match += conditions
                if let port = focus.port { match.append(.init("destination-port", "=\(port)")) }
                let origin = source.map { Mitigation.qualifiers.source + $0.namePart } ?? ""
                return Mitigation(
                    action, against: key, qualifier: qualifier + origin + suffix, .rule(match: match, then: [then]),
                    neighbors: neighbors)
            }
        }
    }

    /// The covering /24 or /48, if all of it is protected and none of it must be left alone.
    private func divertible(around target: AddressPrefix, sparing spared: [AddressPrefix]) -> AddressPrefix? {
        guard let block = AddressPrefix(target.address, length: min(target.length, target.blockLength)),
            let outer = group(of: block),
            !(exceptions + spared).contains(where: block.overlaps)
        else { return nil }
        let inner = groups.filter { $0.prefixes.contains { block.contains($0) } }
        return (inner + [outer]).contains { $0.mode == .watch } ? nil : block
    }

    /// One route for each upstream with its own settings, and one for all other neighbors.
    private func routes(_ action: Action, _ key: AttackKey, qualifier: String, prefix: AddressPrefix) -> [Mitigation] {
        let global = action == .divert ? divert : blackhole
        func route(_ own: RouteSettings, _ suffix: String, to neighbors: [String]) -> Mitigation? {
            guard let nextHop = prefix.address.isIPv6 ? own.nextHop6 ?? global.nextHop6 : own.nextHop ?? global.nextHop
            else { return nil }
            var members = [RuleMember("prefix", prefix.description), RuleMember("nexthop", "\(nextHop)")]
            if let text = own.communities ?? global.communities { members.append(.init("communities", text)) }
            if let text = own.largeCommunities ?? global.largeCommunities {
                members.append(.init("largecommunities", text))
            }
            return Mitigation(
                action, against: key, qualifier: qualifier + suffix, .route(members), neighbors: neighbors)
        }
        let special = upstreams.filter {
            (action == .divert ? $0.divert : $0.blackhole) != RouteSettings()
                && (neighbors.isEmpty || neighbors.contains($0.neighbor))
        }
        var routes = special.compactMap {
            route(
                action == .divert ? $0.divert : $0.blackhole, Mitigation.qualifiers.upstream + $0.neighbor,
                to: [$0.neighbor])
        }
        let rest =
            special.isEmpty
            ? neighbors
            : (neighbors.isEmpty ? allNeighbors : neighbors).filter { !special.map(\.neighbor).contains($0) }
        if special.isEmpty || !rest.isEmpty, let route = route(global, "", to: rest) { routes.append(route) }
        return routes
    }
}

extension AddressPrefix {
    /// - Parameter length: at least the own length; unless equal to it, at most 32 for IPv4 and 64 for IPv6.
    fileprivate func subnets(length: Int) -> [AddressPrefix] {
        guard length > self.length else { return [self] }
        return (0..<UInt64(1) << (length - self.length)).compactMap { index in
            let first =
                address.isIPv6
                ? IPAddress(v6High: address.high | index << (64 - length), low: 0)
                : IPAddress(v4: UInt32(truncatingIfNeeded: address.low | index << (32 - length)))
            return AddressPrefix(first, length: length)
        }
    }
}
