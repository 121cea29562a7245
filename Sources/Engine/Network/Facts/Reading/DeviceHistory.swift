// The facts of one agent address as timelines. Each series is decoded when it is first needed.

internal import Bytes
internal import Labels

final class DeviceHistory {
    let agent: IPAddress
    private let subject: Subject
    /// The same switch at its current address, if it left this one before facts were recorded.
    private let successor: DeviceHistory?
    private lazy var observedNames = subject[.names]

    /// A LAG and its members are not polled together, so it can seem to have none for this long.
    private static let memberDelayMax = 10 * minute

    init(_ agent: IPAddress, _ subject: Subject, successor: Subject? = nil) {
        self.agent = agent
        self.subject = subject
        self.successor = successor.map { DeviceHistory(agent, $0) }
    }

    /// When the device has left the network.
    var end: Int64? { subject[.names, Item.device].end }

    private lazy var firstCompleteObservation: Int64? = subject[.lag][Item.source].first?.since

    // MARK: Names

    private lazy var reportedNames = subject[.reportedName]

    var deviceNames: Dated<[String]> {
        let own = subject[.names, Item.device].named
        let first = own.first?.value?.lines ?? successor?.deviceNames.first ?? []
        return names(observed: own, reported: subject[.reportedName, Item.device]) { first.contains($0) ? first : nil }
            ?? Dated(first)
    }

    private(set) lazy var portNames: [UInt32: Dated<[String]>] = {
        let observed = observedNames.ports
        let reported = reportedNames.ports
        var all = successor?.portNames.mapValues { Dated($0.first) } ?? [:]
        for ifIndex in Set(observed.keys).union(reported.keys) {
            let own = names(observed: observed[ifIndex]?.named ?? [], reported: reported[ifIndex] ?? []) {
                (successor ?? self).firstAliases[$0]
            }
            all[ifIndex] = own ?? all[ifIndex] ?? Dated([])
        }
        return all
    }()

    private(set) lazy var assignedNames: Dated<AssignedNames> = AssignedNames.timeline(of: subject[.assignedName])

    /// The device's own names, followed by the assigned one.
    var deviceNamesForRules: Dated<[String]> {
        deviceNames.combined(with: assignedNames) { own, assigned in own + [assigned.name].compactMap(\.self) }
    }

    /// Each port's own names, followed by the assigned one.
    private(set) lazy var portNamesForRules: [UInt32: Dated<[String]>] = {
        guard subject.has(.assignedName) else { return portNames }
        return portNames.reduce(into: [:]) { all, port in
            all[port.key] = port.value.combined(with: assignedNames) { own, assigned in
                own + [assigned.name(ofPort: port.key, ownNames: own)].compactMap(\.self)
            }
        }
    }()

    /// All names that a port had when it was first observed, by each of them.
    private lazy var firstAliases: [String: [String]] = observedNames.ports.values.reduce(into: [:]) { aliases, facts in
        let names = facts.named.first?.value?.lines ?? []
        for name in names { aliases[name] = names }
    }

    /// The times at which an ifIndex lost its name: its port was renamed, or moved to another ifIndex.
    private func renamings(of ifIndex: UInt32) -> [Int64] {
        guard let names = portNames[ifIndex] else { return [] }
        return names.changes.compactMap { change in
            guard let former = names[change.time - 1].first, !change.value.contains(former) else { return nil }
            return change.time
        }
    }

    /// Workers know only the name that the agent reports, and not those from SNMP and the topology.
    private func names(observed: [Fact], reported: [Fact], aliases: (String) -> [String]?) -> Dated<[String]>? {
        // A source of names that is added later also names the past. One source that changes before another does not.
        let additions = zip(observed, observed.dropFirst()).prefix { old, new in
            let (before, after) = (old.value?.lines ?? [], new.value?.lines ?? [])
            let hasAnotherSource = after.count > before.count
            return Set(after) == Set(before) || hasAnotherSource && Set(after).isSuperset(of: before)
        }
        let extended = additions.last?.1
        let later = observed.timeline.clamped(to: (extended?.since ?? 0)..<Int64.max).map(\.lines)
        guard !reported.named.isEmpty else { return observed.isEmpty ? nil : later }
        var all = reported.named.timeline.map { later.first.contains($0) ? later.first : aliases($0) ?? [$0] }
        if let start = observed.first?.since { all.set(later, from: start) }
        return all
    }

    // MARK: Other attributes

    func ofDevice(_ attribute: Attribute) -> [Fact] { (successor ?? self).subject[attribute, Item.device] }

    /// When the first value of an attribute was recorded.
    func start(of attribute: Attribute) -> Int64? { (successor ?? self).subject[attribute].start }

    /// By ifIndex, and 0 for the device.
    var retainedLabels: [UInt32: String] {
        subject[.retainedLabels].items.reduce(into: [:]) { $0[UInt32($1.key) ?? 0] = $1.value.last?.value }
    }

    /// Before a series begins, each ifIndex has the oldest value of the port with its name. If swp1 moved from ifIndex
    /// 3 to 7 before descriptions were first polled, then 3 has the first description of 7 until that move.
    /// - Parameter renumber: translates a value that refers to another port.
    func ofPorts(
        _ attribute: Attribute, _ timeline: ([Fact]) -> Dated<String> = \.timeline,
        renumber: (String, _ names: (UInt32) -> [String]) -> Dated<String> = { value, _ in Dated(value) }
    ) -> [UInt32: Dated<String>] {
        let source = successor ?? self
        let series = source.subject[attribute]
        let recorded = series.ports
        guard let start = series.start, !recorded.isEmpty else { return [:] }
        var observed = recorded.mapValues(timeline)
        // A port's first value also applies to its past, but not to the time in which its ifIndex had another name.
        for (ifIndex, facts) in recorded where facts[0].since > start {
            let arrival = source.renamings(of: ifIndex).last { start < $0 && $0 <= facts[0].since }
            guard let arrival else { continue }
            observed[ifIndex] = Dated("")
            observed[ifIndex]?.set(timeline(facts), from: arrival)
        }
        let wasRenamed = portNames.values.contains { $0.changes.first?.time ?? .max <= start }
        guard wasRenamed || successor != nil else { return observed }

        let namesAtStart = source.portNames.mapValues { $0[start] }
        let byName = Dictionary(namesAtStart.map { ($1, $0) }) { observed[$0] == nil ? $1 : $0 }
        return portNames.reduce(into: [:]) { all, port in
            var timeline = port.value.flatMap { names in
                let ifIndex = names.isEmpty ? port.key : byName[names] ?? port.key
                return renumber(observed[ifIndex]?.first ?? "") { namesAtStart[$0] ?? [] }
            }
            timeline.set(observed[port.key] ?? Dated(""), from: start)
            all[port.key] = timeline
        }
    }

    /// A kind that is found later also applies to the time in which it was unknown.
    private(set) lazy var kinds = ofPorts(.kind) { facts in
        guard facts.count > 1 else { return facts.timeline }
        let resolved = facts.indices.map { index in
            let next = index + 1 < facts.count ? facts[index + 1].value : nil
            let isResolved = facts[index].value == Kind.unknown && next ?? Kind.unused != Kind.unused
            return isResolved ? Fact(since: facts[index].since, value: next) : facts[index]
        }
        return resolved.settledTimeline
    }

    /// See `Attribute.lag`.
    private(set) lazy var lags: [UInt32: Dated<UInt32?>] = {
        var all: [UInt32: Dated<UInt32?>] = observedLAGs
        lazy var firstObservation: Int64? = start(of: .lag)
        lazy var observations: [UInt32: [Fact]] = subject[.lag].ports
        for (ifIndex, facts) in subject[.lagChange].ports {
            let changes: [MembershipChange] = facts.compactMap(MembershipChange.init)
            let timeline = MembershipTimeline(
                ifIndex: ifIndex, observed: all[ifIndex] ?? Dated(nil), renamings: renamings(of: ifIndex),
                firstObservation: firstObservation, oldestFact: observations[ifIndex]?.first?.since)
            all[ifIndex] = timeline.corrected(by: changes)
            // A LAG that no leader has observed needs a role too.
            for case let lag? in changes.flatMap({ [$0.former, $0.lag] }) where all[lag] == nil {
                all[lag] = Dated(nil)
            }
        }
        return all
    }()

    private var observedLAGs: [UInt32: Dated<UInt32?>] {
        let observed = ofPorts(.lag, \.timeline) { lag, names in
            guard let wanted = UInt32(lag).map(names), !wanted.isEmpty else { return Dated(lag) }
            return portNames.filter { $0.value.first == wanted }.keys.min().map { former in
                portNames[former, default: Dated([])].map { $0 == wanted ? String(former) : lag }
            } ?? Dated(lag)
        }
        var reported = subject[.reportedLAG].ports.mapValues(\.timeline)
        // A port that is still a member when the leader observes it has a fact of its own, which takes precedence.
        for ifIndex in reported.keys {
            guard let complete = firstCompleteObservation, let first = observedNames[String(ifIndex)].first
            else { continue }
            reported[ifIndex]?.set("", from: max(complete, first.since))
        }
        let all = observed.filter { $0.value != Dated("") }.merging(reported) { own, _ in own }
        return all.mapValues { $0.map { UInt32($0) } }
    }

    /// A port inherits from its LAG, and then from the device.
    /// - Parameter assigned: by ifIndex, and 0 for the device.
    func value(of ifIndex: UInt32, in assigned: [UInt32: Dated<Assignment?>]) -> Dated<Assignment?> {
        let own = assigned[ifIndex] ?? Dated(nil)
        guard ifIndex > 0, !assigned.isEmpty else { return own }
        let ofLAG = lags[ifIndex]?.flatMap { lag in lag.flatMap { assigned[$0] } ?? Dated(nil) }
        return own.inheriting(ofLAG ?? Dated(nil)).inheriting(assigned[0] ?? Dated(nil))
    }

    /// nil if the device has never had a LAG.
    var lagRoles: PortTimelines<LAGRole?>? {
        guard !lags.isEmpty else { return nil }
        var hasMembers: [UInt32: Dated<Bool>] = [:]
        for (member, membership) in lags {
            for case let lag? in Set(membership.values) where lag != member {
                hasMembers[lag] = hasMembers[lag, default: Dated(false)].combined(with: membership) { $0 || $1 == lag }
            }
        }
        let candidate: LAGRole? = LAGRole(lag: nil, isMember: true)
        var roles = kinds.mapValues { $0.map { $0 == Kind.virtual ? nil : candidate } }
        for (ifIndex, membership) in lags {
            let isInUse: Dated<Bool> = hasMembers[ifIndex] ?? Dated(false)
            // A renumbering can give the ifIndex of a LAG to any other port.
            let isNearUse: Dated<Bool> = isInUse.widened(by: Self.memberDelayMax, notAcross: renamings(of: ifIndex))
            let awaitsMembers: Dated<Bool> = isNearUse.combined(with: membership) { isNearUse, lag in
                isNearUse && (lag == nil || lag == ifIndex)
            }
            roles[ifIndex] = membership.combined(with: isInUse.combined(with: awaitsMembers) { $0 || $1 }) {
                lag, hasMembers in
                if hasMembers { return LAGRole(lag: ifIndex, isMember: false) }
                return lag == ifIndex ? LAGRole(lag: nil, isMember: false) : LAGRole(lag: lag, isMember: true)
            }
        }
        return PortTimelines(device: Dated(candidate), ports: roles)
    }

    /// Whether each port existed; nil where that is unknown, as before the device was first observed.
    var presence: PortTimelines<Bool?> {
        let completeSince = firstCompleteObservation ?? .max
        let ports = subject[.kind].ports.mapValues { facts in
            var presence = Dated<Bool?>(facts[0].since > completeSince ? false : nil)
            presence.set(facts.recorded.map { $0 != nil }, from: facts[0].since)
            if let end, presence.last == true { presence.set(nil, from: end) }
            return presence
        }
        return PortTimelines(device: Dated(nil), ports: ports)
    }

    /// The configured links that have changed, or whose device has left; see `PastFacts.links`.
    var changedLinks: [UInt32: Dated<String?>] {
        subject[.link].items.reduce(into: [:]) { links, item in
            guard let ifIndex = UInt32(item.key) else { return }
            var timeline = item.value.settledTimeline.map(\.nonEmpty)
            if let end = item.value.end { timeline.set(nil, from: end) }
            if !timeline.isConstant { links[ifIndex] = timeline }
        }
    }
}

extension [Fact] {
    fileprivate var named: [Fact] { filter { $0.value != nil && $0.value != "" && $0.value != "\n" } }
}

extension Dated<Bool> {
    /// - Parameter barriers: times in ascending order.
    fileprivate func widened(by margin: Int64, notAcross barriers: [Int64]) -> Dated {
        changes.reduce(into: Dated(first)) { widened, change in
            let near: [Int64] = barriers.filter { abs($0 - change.time) < margin }
            if change.value {
                widened.set(true, from: min(change.time, near.last ?? change.time - margin))
            } else {
                widened.set(false, from: max(change.time, near.first ?? change.time + margin))
            }
        }
    }
}
