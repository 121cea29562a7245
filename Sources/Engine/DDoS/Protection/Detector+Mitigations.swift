// Decides which attacks are mitigated: by mode, by operators' decisions and within `maxRules`. Also continues another
// process's work.

internal import Bytes
internal import FloodSampling
internal import Packets

extension Detector {
    struct Plan {
        /// The possible actions against each attack.
        var actions: [AttackKey: Result<[Policy.Action], Refusal>] = [:]
        /// What is announced for each attack, or would be if it were mitigated.
        var proposals: [AttackKey: Proposal] = [:]
        /// The attacks whose proposals are announced, in the order of priority.
        var mitigated: [AttackKey] = []
        /// Attacks that a wider one replaces.
        var merged: [AttackKey] = []
        var mitigations: [Mitigation] = []
    }

    /// Pass rules do not count towards `maxRules`, but routers have only so much room.
    private static let passesMax = 900

    /// Everything that is to be announced, each pass rule before the rules that need it.
    package var mitigations: [Mitigation] { plan.mitigations }

    package func proposal(against key: AttackKey) -> Result<Proposal, Refusal> {
        let plan = plan
        if case .failure(let refusal)? = plan.actions[key] { return .failure(refusal) }
        return plan.proposals[key].map { .success($0) } ?? .failure(.noAction)
    }

    package func isMitigationWanted(_ attack: Attack) -> Bool {
        guard attack.confirmed != nil else { return false }
        return switch mode(for: attack) {
        case .watch: false
        case .ask: attack.decision == .mitigate
        case .automatic: attack.decision != .ignore
        }
    }

    package func needsApproval(_ attack: Attack) -> Bool { mode(for: attack) == .ask && attack.decision == .none }

    /// - Returns: false if there is no such attack.
    package func decide(_ decision: Attack.Decision, about key: AttackKey) -> Bool {
        guard let track = tracks[key], track.attack != nil else { return false }
        track.attack?.decision = decision
        cachedPlan = nil
        return true
    }

    package func record(_ link: LinkUse, of key: AttackKey) { tracks[key]?.attack?.record(link) }

    /// Records the neighbors that were sent the attack's current mitigation.
    package func record(routers: Set<String>, of key: AttackKey) { tracks[key]?.attack?.record(routers: routers) }

    private func mode(for attack: Attack) -> Policy.Mode {
        if isSuspended(attack) { return .ask }
        let mode = configuredMode(for: attack)
        if mode == .automatic, attack.isDoubtful || attack.awaitsTrueRate { return .ask }
        return mode
    }

    private func configuredMode(for attack: Attack) -> Policy.Mode {
        tracks[attack.key].map { policy.mode(of: policy.groups[$0.group]) } ?? .watch
    }

    /// A mitigation that is active stays so.
    private func isSuspended(_ attack: Attack) -> Bool {
        guard suspension != nil, attack.action == nil, attack.decision == .none else { return false }
        return attack.key.scope != .outgoing && configuredMode(for: attack) == .automatic
    }

    func mayEscalate(_ attack: Attack) -> Bool {
        suspension == nil && !attack.isRateUncertain || attack.decision == .mitigate
    }

    // MARK: Planning

    var plan: Plan {
        let plan = cachedPlan ?? makePlan()
        cachedPlan = plan
        return plan
    }

    /// Whether rules against the first attack match all packets of the second.
    func covers(_ wide: AttackKey, _ narrow: AttackKey) -> Bool {
        guard wide.kind == narrow.kind, narrow.scope == .target, wide != narrow else { return false }
        return (wide.scope == .group || wide.scope == .target && wide.target.contains(narrow.target))
            && tracks[wide]?.group == tracks[narrow]?.group && !policy.isException(narrow.target, within: wide)
    }

    /// The policy with the learned tunnels beside the declared ones.
    private var policySparingTunnels: Policy {
        var policy = policy
        policy.tunnels = tunnels
        return policy
    }

    private func effectivePolicy(for attack: Attack) -> Policy {
        attack.tunnelRisk == .routeOverEndpoint ? policy : policySparingTunnels
    }

    /// Whether only learned tunnels prevent every action. They can be forged, so an operator may overrule them.
    private func needsRouteOverEndpoint(_ key: AttackKey, sparing spared: [AddressPrefix]) -> Bool {
        guard tunnels.count > policy.tunnels.count,
            case .failure(.noAction) = policySparingTunnels.actions(against: key, sparing: spared),
            case .success = policy.actions(against: key, sparing: spared)
        else { return false }
        return true
    }

    /// Serves the oldest attack first, so that a new one never takes away the rules of another.
    private func makePlan() -> Plan {
        var plan = Plan()
        var cost = 0
        var passCount = 0
        let attacks = attacks.enumerated().ordered {
            ($0.1.confirmed ?? .infinity, $0.0) < ($1.1.confirmed ?? .infinity, $1.0)
        }.map(\.1)
        let ignored = attacks.filter { $0.decision == .ignore && $0.key.scope == .target }.map(\.key)
        for var attack in attacks {
            let key = attack.key
            let spared = ignored.filter { $0.kind == key.kind && $0 != key }.map(\.target)
            let needsRoute = needsRouteOverEndpoint(key, sparing: spared)
            attack.tunnelRisk = tunnelRisk(of: attack, needsRouteOverEndpoint: needsRoute)
            tracks[key]?.attack?.tunnelRisk = attack.tunnelRisk
            tracks[key]?.attack?.exposedTunnels = exposedTunnels(of: key)
            tracks[key]?.attack?.suspension = isSuspended(attack) ? suspension : nil
            let policy = effectivePolicy(for: attack)
            let actions =
                attack.resembledTunnel.map { .failure(.tunnel($0)) } ?? policy.actions(against: key, sparing: spared)
            plan.actions[key] = actions
            var isOverBudget = false
            var coversTarget = attack.decision == .ignore
            defer {
                tracks[key]?.attack?.isOverBudget = isOverBudget
                tracks[key]?.attack?.coversTarget = coversTarget && (!key.target.isHost || key.scope == .group)
            }
            guard case .success(let actions) = actions else { continue }
            let action = actions[min(attack.escalation.level, actions.count - 1)]
            let isWanted = isMitigationWanted(attack)
            var proposal = policy.proposal(action, against: attack, isNarrowed: false, sparing: spared)
            plan.proposals[key] = proposal
            guard attack.confirmed != nil, attack.decision != .ignore else { continue }
            // A forged attack on a prefix must not prevent the mitigation of real ones on its hosts.
            if attack.isDoubtful || attack.awaitsTrueRate, needsApproval(attack) { continue }
            let isWide = !key.target.isHost || key.scope == .group
            let replaced = (isWide ? attacks : []).filter { narrow in
                covers(key, narrow.key) && narrow.decision != .ignore && narrow.escalation.level == 0
                    && (isWanted || !isMitigationWanted(narrow))
            }.map(\.key)
            if isWanted, !plan.merged.contains(key) {
                let freed = replaced.filter(plan.mitigated.contains).compactMap { plan.proposals[$0] }
                let newCost = freed.reduce(cost) { $0 - $1.cost } + proposal.cost
                let newPassCount = freed.reduce(passCount) { $0 - $1.passes.count } + proposal.passes.count
                isOverBudget = newCost > policy.rulesMax || newPassCount > Detector.passesMax
                guard !isOverBudget else { continue }
                (cost, passCount) = (newCost, newPassCount)
                plan.mitigated.removeAll(where: replaced.contains)
                plan.mitigated.append(key)
            } else if attack.focus != Focus() {
                proposal = policy.proposal(action, against: attack, isNarrowed: true, sparing: spared)
                plan.proposals[key] = proposal
            }
            coversTarget = true
            plan.merged += replaced
        }
        // Rules for single sources use only the room that no other attack needs.
        for key in plan.mitigated {
            guard let attack = tracks[key]?.attack, attack.focus != Focus(), let wide = plan.proposals[key] else {
                continue
            }
            let spared = ignored.filter { $0.kind == key.kind }.map(\.target)
            let policy = effectivePolicy(for: attack)
            let narrow = policy.proposal(wide.action, against: attack, isNarrowed: true, sparing: spared)
            guard cost - wide.cost + narrow.cost <= policy.rulesMax else { continue }
            cost += narrow.cost - wide.cost
            plan.proposals[key] = narrow
        }
        // A router holds one rule for each match, so a pass rule gives way to a nested group's own rule for all its
        // traffic.
        let matches = Set(plan.mitigated.flatMap { plan.proposals[$0]?.mitigations.compactMap(\.match) ?? [] })
        var names: Set<String> = []
        for key in plan.mitigated {
            plan.proposals[key]?.passes.removeAll { $0.match.map(matches.contains) ?? false }
            guard let proposal = plan.proposals[key] else { continue }
            plan.mitigations += (proposal.passes + proposal.mitigations).filter { names.insert($0.name).inserted }
        }
        return plan
    }

    // MARK: Restart and failover

    /// Continues the mitigations that another process has announced.
    /// - Parameter mitigations: the match of each by its name; empty for routes.
    package func resume(mitigations: [String: [RuleMember]], at now: Double) {
        for (name, match) in mitigations.ordered(by: { $0.key < $1.key }) {
            guard let (action, key) = Mitigation.parts(of: name),
                let track = reopen(key, load: Load(), began: now, at: now),
                var attack = track.attack
            else { continue }
            let actions = try? policySparingTunnels.actions(against: key, sparing: []).get()
            let level = actions?.firstIndex(of: action) ?? 0
            if attack.action == nil || level > attack.escalation.level {
                attack.escalation = Escalation(level: level, at: now)
                attack.record(action, at: now)
            }
            // In the mode `ask`, an operator has approved it.
            (attack.decision, attack.confirmed) = (.mitigate, now)
            attack.usesOmittedPorts = attack.usesOmittedPorts || name.hasSuffix(Mitigation.qualifiers.ports)
            for member in match {
                if member.name == "destination-port" { attack.focus.port = UInt16(member.text.drop { $0 == "=" }) }
                guard member.name == "source", let source = AddressPrefix(member.text),
                    !attack.focus.sources.contains(source)
                else {
                    continue
                }
                attack.focus.sources.append(source)
            }
            track.attack = attack
        }
    }

    /// Continues with an operator's stored decision. Call it after the other functions that resume.
    package func resume(_ decision: Attack.Decision, about key: AttackKey, at now: Double) {
        let track = reopen(key, load: Load(), began: now, at: now)
        track?.attack?.decision = decision
        track?.attack?.confirmed = now
    }

    /// Continues an attack from the event log, so that it is not reported twice. It is not mitigated until samples
    /// confirm it.
    package func resume(reported key: AttackKey, load: Load, began: Double, at now: Double) {
        _ = reopen(key, load: load, began: began, at: now)
    }

    private func reopen(_ key: AttackKey, load: Load, began: Double, at now: Double) -> Track? {
        guard let track = track(key) else { return nil }
        if track.attack == nil { open(track, estimate: RateEstimate(known: load), began: began) }
        track.attack?.seen = now
        track.attack?.isReported = true
        track.attack?.isUnseen = true
        cachedPlan = nil
        return track
    }
}
