// An incident: one cause with its symptoms, from its start until there is evidence of recovery. Destinations know it as
// an alert.

package import Bytes
package import Definitions

/// A condition that belongs to an incident.
package struct Symptom: Equatable, Sendable {
    package enum State: String, Sendable { case failing, unknown, resolved }

    package struct Key: Hashable, Sendable {
        package let rule: AlertRule.Key
        let hash: UInt64
    }

    package let rule: AlertRule.Key
    /// As it was last observed.
    package var condition: AlertCondition
    package internal(set) var state = State.failing
    /// Only later observations are evidence of recovery.
    package internal(set) var lastFailing: Int64
    /// When it recovered, which may be long before the other symptoms of its incident.
    package internal(set) var end: Int64?
    /// The period after its recovery in which a recurrence continues the incident; nil once that has passed.
    var hold: Range<Int64>?

    package var key: Key { Key(rule: rule, hash: condition.hash) }
    /// Whether it keeps its incident open.
    var isActiveCause: Bool { state != .resolved && !condition.isSecondary }
    /// Whether its object belongs to the incident.
    var claimsObject: Bool { isActiveCause || hold != nil }
    /// False if only its identity was stored, and it has not been observed since.
    var isDescribed: Bool { !condition.summary.isEmpty || state == .failing }
    /// Whether anything but its identity is known.
    package var canBeShown: Bool { isDescribed || condition.location != AlertLocation() }
}

/// Evidence that a symptom is over.
package struct Recovery: Equatable, Sendable {
    let time: Int64
    let reason: String?
    /// How long after `time` the incident waits for a recurrence.
    let hold: Int64

    /// - Parameter reason: why it has ended, unless it has recovered.
    package init(at time: Int64, because reason: String? = nil, hold: Int64 = 0) {
        self.time = time
        self.reason = reason
        self.hold = hold
    }
}

package enum AlertStatus: String, Sendable { case firing, acknowledged, resolved }

package struct Incident: Equatable, Sendable {
    package struct Flow: Equatable, Sendable {
        package let key: String
        package let bitsPerSecond: Double
        /// Only known if the flows were ranked by it.
        package let packetsPerSecond: Double?

        package init(key: String, bitsPerSecond: Double, packetsPerSecond: Double? = nil) {
            self.key = key
            self.bitsPerSecond = bitsPerSecond
            self.packetsPerSecond = packetsPerSecond
        }
    }

    package struct SeverityChange: Equatable, Sendable {
        let time: Int64
        package let severity: AlertSeverity
    }

    package struct Acknowledgement: Equatable, Sendable {
        let user: String
        let time: Int64
    }

    /// What a destination has confirmed.
    package struct Recipient: Equatable, Sendable {
        /// nil until the first message has arrived.
        package var severity: AlertSeverity?
        var isAcknowledged = false
        /// Whether it has yet to receive the current revision.
        var isOutdated = false
    }

    /// A message that a destination has accepted.
    struct Delivery: Equatable, Sendable {
        let destination: String
        let status: AlertStatus
        let severity: AlertSeverity
        let time: Int64
    }

    /// The same in all messages, and in their repetitions.
    package let id: String
    /// The rule of the first symptom.
    package let rule: AlertRule.Key
    package let start: Int64
    package internal(set) var end: Int64?
    /// The first and the latest few; never empty.
    package internal(set) var severities: [SeverityChange]
    /// Those that all causes share. They are the alert's identity in Alertmanager, so they must not change after the
    /// first message.
    package var labels: [String: String]
    /// Number of objects whose faults began together.
    var groupSize: Int
    /// Number of updates other than changes of severity: further objects, or an object that has gone down.
    package internal(set) var revision = 0
    /// Since when such an update waits to be sent.
    var newsSince: Int64?
    /// Number of symptoms, including those that are no longer listed.
    package internal(set) var count: Int
    /// Never empty.
    package var symptoms: [Symptom]
    /// The unlisted ones of resolved occurrences, with little more than their locations and times.
    var condensed: [Symptom] = []
    /// The largest flows on the port of the first symptom.
    package var topFlows: [Flow] = []
    /// The console's page for it.
    package var url = ""
    /// Why it was resolved, unless it has recovered.
    package internal(set) var reason: String?
    package internal(set) var acknowledgement: Acknowledgement?
    package internal(set) var isMuted = false
    /// The destinations that must follow it. Each is removed when it has confirmed the resolution.
    package internal(set) var recipients: [String: Recipient] = [:]
    /// The e-mail addresses that lack the latest message which their destination has confirmed, by destination.
    package internal(set) var deferredMailboxes: [String: Set<String>] = [:]
    /// The first and the latest few.
    var deliveries: [Delivery] = []

    var phase = Phase.failing
    /// When its fault last returned after it had been resolved.
    var reopened: Int64?
    /// The objects that contain all members of a group.
    var groupObjects: [IncidentObject] = []
    /// Whether destinations knew it before it became a group, so that it has the labels of its first object.
    var wasSentAlone: Bool = false
    /// The ID of the incident that probably causes it.
    var cause: String?
    /// The summaries of the open incidents that it probably causes. They are not stored.
    var effects: [String] = []
    /// Those that have got it as an update of its cause. They are not stored, so a new leader notifies them again.
    var mergedDestinations: Set<String> = []
    /// When a cause was last observed, to the day; or when the incident was resolved, which can be long after its end.
    var lastConfirmed: Int64
    /// Since when its causes are less severe than the incident.
    var milderSince: Int64?
    /// The latest recovery of a cause.
    var recovery: Recovery?

    /// This many symptoms are shown, and stored in full.
    package static let symptomsListedMax = 20
    private static let severitiesMax = 20, deliveriesMax = 32

    package var severity: AlertSeverity { severities[severities.count - 1].severity }

    /// When it was last opened.
    var onset: Int64 { reopened ?? start }

    /// As in the API, to which a recovery is unknown until it has lasted.
    package var state: Symptom.State {
        switch phase {
        case .failing: .failing
        case .unknown, .recovering: .unknown
        case .resolved, .closed: .resolved
        }
    }

    var listed: [Symptom] { symptoms.prefix(Incident.symptomsListedMax).filter(\.isDescribed) }

    /// The symptom that describes it best: the most severe cause that lasts, and an outage before a degradation.
    /// When all causes are over, it is the largest occurrence of the most severe one.
    var leading: Symptom {
        if let lasting = Incident.mostSevere(of: listed.filter(\.isActiveCause)) { return lasting }
        let causes = listed.filter { !$0.condition.isSecondary }
        guard let worst = Incident.mostSevere(of: causes) else { return symptoms[0] }
        let occurrences = causes.filter { $0.key == worst.key && $0.condition.severity == worst.condition.severity }
        func size(_ one: Symptom) -> Double { one.condition.magnitude ?? one.condition.level ?? 0 }
        return occurrences.max { size($0) < size($1) } ?? worst
    }

    private static func mostSevere(of causes: [Symptom]) -> Symptom? {
        let highest = causes.map(\.condition.severity).max()
        let worst = causes.filter { $0.condition.severity == highest }
        return worst.first(where: \.rule.isOutage) ?? worst.first
    }

    package var summary: String {
        let first = leading.condition.summary.isEmpty ? rule.name : leading.condition.summary
        guard groupSize > 1 else { return first }
        if rule.kind == Incident.silenceKind { return summaryOfSilentSwitches }
        // The names of a threshold's switches are looked up later.
        let device = labels["node"] ?? labels["agent"] ?? labels["target"]
        let phrase = rule.source == .problem ? object.phrase : device.map { "on \($0)" }
        let scope = phrase.map { " \($0)" } ?? ""
        return "\(groupSize) occurrences\(scope), including: \(first)"
    }

    mutating func change(to severity: AlertSeverity, at now: Int64) {
        // Whoever has acknowledged a warning has not seen the outage.
        if severity > self.severity { acknowledgement = nil }
        if severities.count >= Incident.severitiesMax { severities.remove(at: 1) }
        severities.append(SeverityChange(time: now, severity: severity))
        milderSince = nil
    }

    mutating func note(_ delivery: Delivery) {
        if deliveries.count >= Incident.deliveriesMax { deliveries.remove(at: Incident.deliveriesMax / 2) }
        deliveries.append(delivery)
    }

    /// Whether it is about these switches or ports, or has hidden their state.
    /// - Parameters:
    ///   - agents, nodes: the switches, by address or by name.
    ///   - ports: empty for all ports.
    package func concerns(agents: Set<IPAddress>, nodes: Set<String>, ports: Set<AlertDataSource>) -> Bool {
        func matches(_ location: AlertLocation, _ symptom: Symptom) -> Bool {
            let hasAgent: Bool = location.agent.map(agents.contains) ?? false
            let hasNode: Bool = location.node.map(nodes.contains) ?? false
            guard hasAgent || hasNode else { return false }
            guard !ports.isEmpty else { return true }
            guard let dataSource = location.dataSource else { return symptom.rule.kind == Incident.silenceKind }
            return ports.contains(dataSource)
        }
        return outage != nil
            || allSymptoms.contains { symptom in
                matches(symptom.condition.location, symptom)
                    || symptom.condition.peer.map { matches($0, symptom) } ?? false
            }
    }

    /// Whether a destination still has an acknowledgement that an escalation has cleared.
    package func hasOutdatedAcknowledgement(at destination: String) -> Bool {
        acknowledgement == nil && recipients[destination]?.isAcknowledged == true
    }

    /// The next message that brings a destination up to date. One that has missed the whole incident gets both of its
    /// ends.
    /// - Parameter acceptsAcknowledgement: whether the destination's format has such a message.
    package func due(to destination: String, acceptsAcknowledgement: Bool) -> AlertStatus? {
        guard let recipient = recipients[destination] else { return nil }
        guard end == nil else { return recipient.severity == nil ? .firing : .resolved }
        // The stored alerts of release 0.2 lack their changes of severity, which are sent once they are observed again.
        let isNews = recipient.severity == nil || severities.count > 1 || state == .failing
        let lacksSeverity = recipient.severity != severity && isNews
        if lacksSeverity || recipient.isOutdated, !isMuted { return .firing }
        return acceptsAcknowledgement && recipient.severity != nil && acknowledgement != nil
            && !recipient.isAcknowledged
            ? .acknowledged : nil
    }

    /// The message that brings a destination's deferred mailboxes up to date; nil while one is due for all mailboxes.
    package func dueToDeferredMailboxes(of destination: String) -> AlertStatus? {
        guard deferredMailboxes[destination] != nil else { return nil }
        guard due(to: destination, acceptsAcknowledgement: false) == nil else { return nil }
        guard end == nil else { return .resolved }
        return recipients[destination] != nil && !isMuted ? .firing : nil
    }

    /// The destinations that follow the incident, or still have deferred mailboxes.
    package var destinations: Set<String> { Set(recipients.keys).union(deferredMailboxes.keys) }

    /// Whether a destination or one of its mailboxes lacks the current state.
    package func isPending(at destination: String) -> Bool {
        due(to: destination, acceptsAcknowledgement: false) != nil || dueToDeferredMailboxes(of: destination) != nil
    }
}

extension Incident {
    /// - Parameter causes: at least one, each with the conditions that it has; all with their start.
    init(id: String, _ rule: AlertRule.Key, _ causes: [[AlertCondition]], observed: Int64) {
        let conditions = causes.flatMap(\.self)
        let start = conditions.compactMap(\.since).min() ?? observed
        self.init(
            id: id, rule: rule, start: start,
            severities: [SeverityChange(time: start, severity: conditions.map(\.severity).max() ?? .warning)],
            labels: conditions[0].labels.filter { name, value in causes.allSatisfy { $0[0].labels[name] == value } },
            groupSize: causes.count, count: conditions.count,
            symptoms: conditions.map { Symptom(rule: rule, condition: $0, lastFailing: observed) },
            lastConfirmed: observed)
        if groupSize > 1 { groupObjects = Incident.objects(containing: causes.map { $0[0] }) }
    }

    /// A new leader that could not load an incident derives the same ID, which lets receivers recognize the repetition.
    /// - Parameter variant: distinguishes incidents that are equal otherwise.
    static func id(_ rule: AlertRule.Key, _ condition: AlertCondition, variant: Int = 0) -> String {
        let text = "\(rule.source) \(rule.name) \(condition.hash) \((condition.since ?? 0) / 1_000_000) \(variant)"
        return "weir-\(String(stableHash(text), radix: 16))"
    }

    package static func test(destination: String, url: String, at now: Int64) -> Incident {
        var condition = AlertCondition(id: destination, scope: "", severity: .info, labels: [:])
        condition.summary = "Test notification from Weir to the destination \(destination)"
        condition.since = now
        let rule = AlertRule.Key(source: .test, name: "test")
        var incident = Incident(id: id(rule, condition), rule, [[condition]], observed: now)
        incident.url = url
        return incident
    }
}
