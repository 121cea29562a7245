// Withdrawn mitigations that routers may still apply. A router retains the routes of a session that has failed for the
// graceful restart time (RFC 4724), and BGP lets no other session withdraw them.

internal import BGP
internal import Bytes
internal import Definitions
internal import Protection

package struct StaleRoute: Hashable, Sendable {
    package let name: String
    package let neighbors: [String]
    /// When routers discard it at the latest. Unit: seconds since the Unix epoch.
    package let until: Double
    package let reason: String
}

struct StaleRoutes {
    /// What a lost coordinator may have advertised, and until when each neighbor may retain it.
    private var inherited: [String: [String: Double]] = [:]
    /// What this process has advertised, and since when the session with each neighbor is down; nil while it is up.
    private var advertised: [String: [String: Double?]] = [:]
    /// When each mitigation was last defined, and to which neighbors it applied: the loss of a coordinator is noticed
    /// after a delay.
    private var recent: [String: (time: Double, neighbors: [String])] = [:]
    private(set) var current: [StaleRoute] = []

    /// The longest time until the leader notices that a follower is gone. Unit: seconds.
    private static let noticeSeconds = 10.0

    /// Another coordinator may have failed. If its machine has, routers notice only when the hold timer expires.
    mutating func coordinatorLost(_ set: DefinitionSet, at now: Double) {
        remember(set.mitigationMatches.keys, set, at: now)
        for (name, defined) in recent {
            for neighbor in defined.neighbors {
                guard let timers = set.neighbors[neighbor] else { continue }
                inherited[name, default: [:]][neighbor] = now + Double(timers.holdTime) + Double(timers.restartTime)
            }
        }
    }

    private mutating func remember(_ names: some Sequence<String>, _ set: DefinitionSet, at now: Double) {
        recent = recent.filter { now - $0.value.time < StaleRoutes.noticeSeconds }
        for name in names {
            guard let offer = set.offer(of: .rule, name: name) ?? set.offer(of: .route, name: name) else { continue }
            recent[name] = (now, set.neighbors.keys.filter(offer.isFor))
        }
    }

    /// - Parameter deliveries: the neighbors that have each current mitigation.
    /// - Returns: those that have become stale.
    mutating func update(
        _ deliveries: [String: Set<String>], connected: Set<String>, _ set: DefinitionSet, at now: Double
    ) -> [StaleRoute] {
        func isWithdrawn(_ name: String) -> Bool { set.rules[name] == nil && set.routes[name] == nil }
        for (name, neighbors) in deliveries {
            for neighbor in neighbors { advertised[name, default: [:]][neighbor] = .some(nil) }
        }
        remember(deliveries.keys, set, at: now)
        var found: [StaleRoute] = []
        func add(_ name: String, _ deadlines: [String: Double], _ reason: String) {
            guard isWithdrawn(name), let until = deadlines.values.max() else { return }
            found.append(StaleRoute(name: name, neighbors: deadlines.keys.ordered(), until: until, reason: reason))
        }
        for (name, neighbors) in advertised {
            var deadlines: [String: Double] = [:]
            var remaining: [String: Double?] = [:]
            for (neighbor, down) in neighbors {
                guard !connected.contains(neighbor) else {
                    if !isWithdrawn(name) { remaining[neighbor] = .some(nil) }
                    continue
                }
                let since = down ?? now
                let until = since + Double(set.neighbors[neighbor]?.restartTime ?? 0)
                if until > now { (deadlines[neighbor], remaining[neighbor]) = (until, since) }
            }
            advertised[name] = remaining.isEmpty ? nil : remaining
            add(name, deadlines, "the BGP session is down, so the withdrawal cannot be sent")
        }
        inherited = inherited.mapValues { $0.filter { $0.value > now } }.filter { !$0.value.isEmpty }
        for (name, deadlines) in inherited {
            add(
                name, deadlines,
                "a coordinator that advertised it has stopped responding, and no other session can withdraw it")
        }
        defer { current = found.ordered { ($0.name, $0.reason) < ($1.name, $1.reason) } }
        return found.filter { new in !current.contains { $0.name == new.name } }
    }
}
