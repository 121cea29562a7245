// Turns the detector's mitigations into definitions of rules and routes, and finds out whether routers have received
// them.

internal import ActiveDefinitions
internal import Alerts
internal import BGP
internal import BGPSpeaker
internal import Bytes
internal import Definitions
internal import JSON
internal import Logging
internal import Protection
internal import Timestamps

extension Protector {
    /// Makes the changes after which exactly these mitigations are defined.
    func announce(_ mitigations: [Mitigation]) async {
        let set = dependencies.definitions.active
        let now = machineTime
        let names = Set(mitigations.map(\.name))
        wanted = mitigations.reduce(into: [:]) { all, one in
            all[one] =
                wanted[one] ?? Result { () throws(DefinitionError) in try ProtectionDefinition.definition(of: one) }
        }
        failures = failures.filter { names.contains($0.key) }
        var passes: [DefinitionChange] = []
        var others: [DefinitionChange] = []
        for (mitigation, definition) in wanted {
            switch definition {
            case .failure(let error): failures[mitigation.name] = error.description
            case .success(let definition) where !set.has(definition, named: mitigation.name, freshAt: now):
                if mitigation.isPass {
                    passes.append(.put(name: mitigation.name, definition))
                } else {
                    others.append(.put(name: mitigation.name, definition))
                }
            case .success: break
            }
        }
        let obsolete = [(DefinitionKind.rule, set.rules.keys), (.route, set.routes.keys)].flatMap { kind, defined in
            defined.filter { !names.contains($0) && Mitigation.isOwnName($0) }.map {
                DefinitionChange.delete(kind, name: $0)
            }
        }
        guard !passes.isEmpty || !others.isEmpty || !obsolete.isEmpty else { return }
        let mitigated = Set(names.compactMap(Mitigation.attack))
        let ended = (Array(set.rules.keys) + set.routes.keys).filter { name in
            Mitigation.attack(of: name).map { !mitigated.contains($0) } ?? false
        }
        // No rule exists without its pass rules, and a new action is in place before the old one goes. A failure must
        // not delay withdrawals.
        let batches = failures.isEmpty ? [passes, others + obsolete] : [obsolete, passes, others]
        await apply(batches, in: .mitigations, ended: Set(ended))
    }

    /// Records which routers have the mitigations, and logs those that reach none.
    func checkDelivery(at now: Double) async {
        guard let detector else { return }
        var problems: [AttackKey: String] = [:]
        var deliveries: [String: Set<String>] = [:]
        for attack in detector.attacks where detector.isMitigationWanted(attack) {
            let status = await status(of: attack, detector)
            if status.state == .active { detector.record(routers: status.routers, of: attack.key) }
            for one in status.mitigations { deliveries[one.mitigation.name] = one.advertisedTo }
            guard status.state == .failed, let reason = status.reason else { continue }
            problems[attack.key] = reason
            guard unmitigated[attack.key] != reason else { continue }
            logger.error("Mitigation is not active", metadata: ["attack": "\(attack.key.name)", "reason": "\(reason)"])
        }
        unmitigated = problems
        let connected = await dependencies.speaker?.connected ?? []
        let set = dependencies.definitions.active
        for stale in staleRoutes.update(deliveries, connected: connected, set, at: machineTime) {
            let until = Timestamp.text(Int64(stale.until * 1e9))
            logger.warning(
                "Routers may retain a withdrawn mitigation",
                metadata: ["mitigation": "\(stale.name)", "until": "\(until)", "reason": "\(stale.reason)"])
        }
    }

    /// A mitigation is active only if a router was sent all of its rules, or a web hook has accepted the notification.
    func status(of attack: Attack, _ detector: Detector) async -> ProtectionReport.Status {
        typealias Status = ProtectionReport.Status
        let proposal: Proposal
        switch detector.proposal(against: attack.key) {
        case .success(let found): proposal = found
        case .failure(let refusal):
            return Status(state: refusal == .outgoing ? .watching : .impossible, reason: "\(refusal)")
        }
        var status = Status(state: .watching, mitigations: proposal.mitigations.map { .init(mitigation: $0) })
        guard detector.isMitigationWanted(attack) else {
            if detector.needsApproval(attack) { (status.state, status.needsApproval) = (.waiting, true) }
            return status
        }
        guard !attack.isOverBudget else {
            return status.with(.impossible, "the limit maxRules is reached, or that of pass rules")
        }
        guard proposal.action != .hook else {
            return switch dependencies.notifier.hookDelivery(of: attack.key.name) {
            case .noHook: status.with(.failed, "no web hook is configured")
            case .failed: status.with(.failed, "no web hook has accepted the notification")
            case .pending: status.with(.waiting)
            case .delivered: status.with(.active)
            }
        }
        let set = dependencies.definitions.active
        let all = proposal.mitigations + proposal.passes
        var states: [[String: AdjRIBOut.State]] = []
        for mitigation in all {
            let offer = set.offer(of: mitigation.match == nil ? .route : .rule, name: mitigation.name)
            if let failure = failures[mitigation.name] {
                return status.with(.failed, "cannot define \(mitigation.name): \(failure)")
            }
            guard let offer else { return status.with(.waiting) }
            states.append(await dependencies.speaker?.states(of: offer) ?? [:])
        }
        for index in status.mitigations.indices { status.mitigations[index].define(states[index]) }
        guard dependencies.speaker != nil else {
            return status.with(.failed, "BGP is disabled: start the server with --bgp-start")
        }
        // Of each neighbor, the first rule or route that it does not have.
        let worst = states.reduce(into: [String: AdjRIBOut.State]()) { $0.merge($1) { $0 == .advertised ? $1 : $0 } }
        guard !worst.isEmpty else { return status.with(.failed, "no BGP neighbor is defined for it") }
        status.routers = Set(worst.keys.filter { worst[$0] == .advertised })
        let problems = worst.filter { $0.value != .advertised && $0.value != .waiting }.map {
            "\($0.key): \($0.value.text)"
        }.ordered()
        let reason = problems.isEmpty ? nil : problems.joined(separator: "; ")
        return status.with(
            !status.routers.isEmpty ? .active : worst.values.contains(.waiting) ? .waiting : .failed, reason)
    }
}

extension DefinitionSet {
    /// The defined mitigations by name, each with its match; empty for routes.
    var mitigationMatches: [String: [RuleMember]] {
        var found: [String: [RuleMember]] = [:]
        for name in routes.keys where Mitigation.isOwnName(name) { found[name] = [] }
        for (name, rule) in rules where Mitigation.isOwnName(name) {
            found[name] = (rule.json.object?["match"]?.object?.members ?? []).compactMap { member in
                guard case .string(let text) = member.value else { return nil }
                return RuleMember(member.name, text)
            }
        }
        return found
    }

    /// Whether the definition exists, with more than half of its lifetime left.
    fileprivate func has(_ wanted: Definition, named name: String, freshAt now: Double) -> Bool {
        guard let existing = definition(of: wanted.kind, name: name), existing.offer == wanted.offer else {
            return false
        }
        return existing.terms?.expires.map { $0 - now > ProtectionDefinition.lifetime / 2 } ?? true
    }
}
