// The input of the incident tracker: rules, and what each of them finds wrong at one moment.

package import Bytes
package import Definitions
internal import Labels

/// Something that is wrong at one location.
package struct AlertCondition: Equatable, Sendable {
    /// Identifies the condition within its rule, in every process.
    var hash: UInt64
    /// Causes with the same scope that begin together can be one incident: the agent, or the target of an attack.
    let scope: String
    package var severity: AlertSeverity
    /// `agent`, `node`, `dataSource`, `port`, `flowKey`, `target` and so on.
    package var labels: [String: String]
    package internal(set) var origin: AlertOrigin
    package var location: AlertLocation
    /// The other end of the link. Muting either end mutes the condition.
    package var peer: AlertLocation?
    /// The LAGs of which its ports are members. Muting one mutes the condition.
    package var lags: [AlertLocation] = []
    package var summary = ""
    package var value: Double?
    /// What its source needs to know to recognize a recovery. A burst is compared with earlier ones by it.
    package var magnitude: Double?
    /// The rate or share that `summary` states, if that varies from poll to poll. Higher is worse.
    package var level: Double?
    /// The worst of the earlier observations. It is not stored.
    var peak: Peak?
    /// When it began, if the source knows. Unit: nanoseconds since the Unix epoch, as of all times in this module.
    package var since: Int64?
    /// When it was last seen, if its source reports it until a quiet period has passed. It is not stored.
    package var lastSeen: Int64?
    /// Whether it only keeps its incident open, and opens none: a threshold's timeout is running, or it is outdated.
    package var isExpiring = false
    /// Whether it is only the last known state, because its agent is no longer heard.
    package var isStale = false
    /// Whether polls of its agent are missing, so that it may have ended unnoticed. A rule's duration then does not run
    /// out.
    package var isUnconfirmed = false
    /// Whether it rests only on past events, like a flapping link that is up. The end of a mute does not make those
    /// news.
    package var isDormant = false
    /// Conditions that have a subject in common have one cause.
    package var subjects: [AlertSubject] = []
    /// The agents that a loop or a storm has flooded. Unlike subjects, they do not join conditions.
    package var floodedAgents: [IPAddress] = []
    /// The LAG of its cable, and the traffic that congests it.
    package var bundles: [IncidentObject] = []
    /// Whether no other member of its LAG is up.
    package var isOnLastCable = false
    /// Whether it may be older than `since`, because Weir had only just begun to receive sFlow then.
    package var isStartAssumed = false
    /// Its rack and pod.
    package var areas: [IncidentObject] = []
    /// The subjects of a likely cause, for a condition that has an alert of its own nevertheless.
    package var suspectedSubjects: [AlertSubject] = []
    /// Whether it is only an effect of another condition. It then neither opens an incident nor keeps one open.
    package var isSecondary = false
    /// How far apart the polls of one event can be. Within that time, similar conditions join at a common cause.
    package var pollingCycle: Int64 = 0
    /// What is known about the cause of the event of which it is a part.
    package var commonCause: String?
    /// Whether its source has not seen it begin, so that an incident knows its severity better.
    package var isSeverityAssumed = false

    /// - Parameter labels: all but `agent`, `dataSource` and `target`, which come from `origin`.
    package init(
        id: String, scope: String, severity: AlertSeverity, origin: AlertOrigin = AlertOrigin(),
        labels: [String: String]
    ) {
        var labels: [String: String] = labels
        origin.write(to: &labels)
        hash = stableHash(id)
        self.scope = scope
        self.severity = severity
        // Agents choose names and flow keys.
        self.labels = labels.mapValues { $0.shortened(to: 256) }
        self.origin = origin
        location = origin.location(namedBy: labels)
    }

    /// Its labels remain, so that mutes of the old location still apply.
    /// - Parameter ids: the IDs that it may have, and what each becomes.
    package mutating func move(to location: AlertLocation, ids: [(old: String, new: String)]) {
        self.location = location
        if let id = ids.first(where: { stableHash($0.old) == hash }) { hash = stableHash(id.new) }
    }
}

/// A threshold, a kind of fabric problem or DDoS detection, with its conditions at one moment.
package struct AlertRule: Sendable {
    package enum Source: String, CaseIterable, Sendable { case threshold, problem, attack, test }

    package struct Key: Hashable, Sendable {
        package let source: Source
        package let name: String

        /// As in incidents and mutes.
        package var kind: String { source == .threshold ? "threshold" : name }
        /// Whether its object is down, rather than degraded.
        var isOutage: Bool { ["link_down", "link_flapping", Incident.silenceKind].contains(kind) }
    }

    package let key: Key
    /// The lowest severity that each destination receives.
    package let destinations: [String: AlertSeverity]
    package var conditions: [AlertCondition] = []
    /// When the conditions were observed, if that was before the update.
    package var observed: Int64?
    /// How long a condition must last before it opens an incident. Unit: nanoseconds.
    package var duration: Int64 = 0
    /// How long no further condition must begin before a group opens an incident. Unit: nanoseconds.
    package var groupWait: Int64 = 2_000_000_000
    /// Fewer causes than this that begin together are separate incidents.
    package var groupSizeMin = 1
    /// The agents at which it may be failing already. Their recovered symptoms wait for the decision.
    package var undecidedAgents: Set<IPAddress> = []
    /// False while data is missing.
    package var isComplete = true

    package init(_ source: Source, name: String, destinations: [String: AlertSeverity]) {
        key = Key(source: source, name: name)
        self.destinations = destinations
    }
}

/// The mutes at one moment.
struct Mutes {
    let definitions: [MuteDefinition]
    /// By the machine's clock, also during a replay.
    let now: Int64
    let labels: LabelTable
    let otherNames: (AlertLocation) -> [AlertLocation]

    private func muteLocation(_ location: AlertLocation) -> MuteDefinition.Location {
        var named = MuteDefinition.Location(
            agent: location.agent?.description, node: location.node, ifIndex: location.dataSource?.description,
            port: location.port, labels: location.labels(in: labels))
        let others: [AlertLocation] = otherNames(location)
        named.switches += others.compactMap(\.node)
        named.ports += others.compactMap(\.port)
        return named
    }

    func contains(_ condition: AlertCondition, of rule: AlertRule.Key) -> Bool {
        guard !definitions.isEmpty else { return false }
        let original: AlertLocation = condition.origin.location(namedBy: condition.labels)
        let ends: [AlertLocation] = [condition.location, condition.peer, original].compactMap(\.self)
        var locations = (ends + condition.lags).map(muteLocation)
        if let target = condition.targetLabels(in: labels) {
            locations.append(MuteDefinition.Location(agent: nil, node: nil, ifIndex: nil, port: nil, labels: target))
        }
        return definitions.contains { $0.matches(kind: rule.kind, locations: locations, at: now) }
    }
}

/// FNV-1a. Unlike `Hasher`, it is the same in the next leader.
func stableHash(_ text: String) -> UInt64 {
    text.utf8.reduce(0xCBF2_9CE4_8422_2325) { ($0 ^ UInt64($1)) &* 0x100_0000_01B3 }
}

extension String {
    /// At most about this many bytes, with an ellipsis if any are left out.
    package func shortened(to bytesMax: Int) -> String {
        utf8.count <= bytesMax ? self : String(decoding: utf8.prefix(bytesMax - 6), as: UTF8.self) + "…"
    }
}
