// When the faults of several objects are one incident: those of one kind that begin within a polling cycle at one
// switch or rack, which polls reveal port by port; the members of a LAG; and the ports that the same traffic fills.

internal import Bytes
internal import Definitions

extension Incident {
    /// A group waits a second for each of its further objects before it is sent again, up to this limit.
    private static let updateDelaySecondsMax = 30
    /// A later fault pages by itself, because nobody may be looking at an old incident.
    private static let lagTime: Int64 = 600_000_000_000
    /// A transfer fills its path at once, but load balancing then moves it.
    private static let overloadCycles: Int64 = 4
    private static let namesMax = 3

    /// It names only its own switches: a mute can divide one event between two incidents.
    var summaryOfSilentSwitches: String {
        let members = symptoms.filter { $0.isDescribed && $0.rule == rule && !$0.condition.isSecondary }
        let stillSilent = members.filter(\.isActiveCause)
        let locations = (stillSilent.isEmpty ? members : stillSilent).map(\.condition.location)
        let names = Set(locations.compactMap(\.deviceName)).ordered().prefix(Incident.namesMax)
        var text = "\(groupSize) switches have stopped sending sFlow together: \(names.joined(separator: ", "))"
        if groupSize > names.count { text += " and \(groupSize - names.count) more" }
        if let cause = leading.condition.commonCause { text += ". \(cause)" }
        return [.rack, .pod].contains(object.kind) ? "In \(object.kind.rawValue) \(object.name), \(text)" : text
    }

    /// Whether a condition is a further member of its failing LAG, or a further port of its overload.
    func sharesBundle(with condition: AlertCondition, of key: AlertRule.Key, at now: Int64) -> Bool {
        // Receivers do not page again for an acknowledged alert.
        guard acknowledgement == nil, phase == .failing else { return false }
        let age = abs(now - onset)
        return condition.bundles.filter(objects.contains).contains { bundle in
            if bundle.kind == .traffic { return age <= Incident.overloadCycles * condition.pollingCycle }
            // Without its last member a LAG is down rather than degraded, which is a new fault.
            return key.isOutage && isDown && !condition.isOnLastCable && age <= Incident.lagTime
        }
    }

    /// Whether one of its objects is down at the moment.
    var isDown: Bool {
        symptoms.contains { $0.isActiveCause && $0.rule.isOutage && $0.state == .failing && !$0.condition.isDormant }
    }

    func hasCommonCause(with condition: AlertCondition, at now: Int64) -> Bool {
        let first = symptoms[0].condition
        guard condition.pollingCycle > 0, let since = condition.since else { return false }
        let cycle = max(condition.pollingCycle, first.pollingCycle)
        guard abs(since - onset) <= cycle else { return false }
        // Switches share power and management networks, of which sFlow shows nothing.
        if rule.kind == Incident.silenceKind { return true }
        // All faults that begin during an outage of Weir seem to begin together, so they must be detected together too.
        // On an incident's first day, `lastConfirmed` is when it was opened.
        if condition.isStartAssumed, abs(now - lastConfirmed) > cycle { return false }
        // A page about servers must not hide an uplink.
        guard (first.peer == nil) == (condition.peer == nil) else { return false }
        // Servers are cabled to all switches of their rack.
        let shared = objects.filter { $0.kind == .device || $0.kind == .rack && first.peer == nil }
        let isFabricWide = shared.isEmpty && groupSize > 1 && object.kind != .traffic
        return isFabricWide || shared.contains(where: condition.objects.contains)
    }

    /// Transceivers fail one by one, so weak light at two switches is two repairs. It takes a third to implicate their
    /// common neighbor.
    func mayCoincide(with condition: AlertCondition) -> Bool {
        guard rule.kind == "optical_power", groupSize == 1, condition.peer != nil else { return false }
        return symptoms[0].condition.location.agent != condition.location.agent
    }

    /// - Returns: whether an update has become due.
    mutating func publishNews(at now: Int64) -> Bool {
        let delay = Int64(min(groupSize - 2, Incident.updateDelaySecondsMax)) * 1_000_000_000
        guard let newsSince, abs(now - newsSince) >= delay else { return false }
        self.newsSince = nil
        guard !recipients.isEmpty else { return true }
        revision += 1
        for name in recipients.keys { recipients[name]?.isOutdated = true }
        return true
    }
}
