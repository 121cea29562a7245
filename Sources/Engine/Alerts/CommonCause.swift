// Faults of one kind that begin within a polling cycle at one switch are one event, which polls reveal port by port.

internal import Definitions

extension AlertCondition {
    fileprivate var ends: [AlertLocation] { [location, peer].compactMap(\.self).filter { $0.agent != nil } }

    fileprivate func touches(_ device: AlertLocation) -> Bool {
        location.agent == device.agent || peer?.agent == device.agent
    }
}

extension Incident {
    /// A group waits a second for each of its further objects before it is sent again, up to this limit.
    private static let updateDelaySecondsMax = 30

    /// The switches at which each of its listed objects ends.
    var sharedSwitches: [AlertLocation] {
        let causes = listed.filter { $0.rule == rule && !$0.condition.isSecondary }
        return symptoms[0].condition.ends.filter { end in causes.allSatisfy { $0.condition.touches(end) } }
    }

    func hasCommonCause(with condition: AlertCondition) -> Bool {
        let first = symptoms[0].condition
        guard condition.pollingCycle > 0, let since = condition.since else { return false }
        guard abs(since - start) <= max(condition.pollingCycle, first.pollingCycle) else { return false }
        // Switches share power and management networks, of which sFlow shows nothing.
        if rule.kind == Incident.silenceKind { return true }
        // A page about servers must not hide an uplink.
        guard (first.peer == nil) == (condition.peer == nil) else { return false }
        let shared = sharedSwitches
        let isFabricWide = shared.isEmpty && groupSize > 1
        return isFabricWide || shared.contains(where: condition.touches)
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
