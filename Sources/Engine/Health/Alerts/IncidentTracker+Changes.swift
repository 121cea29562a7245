// What changes incidents apart from their conditions: users, destinations and the store.

package import Bytes
package import Definitions
package import JSON

extension IncidentTracker {
    package enum Outcome: Sendable { case done, notFound, alreadyResolved }

    /// Resolved incidents wait for their destinations up to these limits.
    private static let undeliveredMax = 2000, undeliveredAgeMax: Int64 = 86_400_000_000_000
    private static let silencesMax = 2000

    /// The latest first.
    package func incidents(in period: Range<Int64>) -> [Incident] {
        (active + archive.incidents).filter { $0.start < period.upperBound && $0.end ?? .max >= period.lowerBound }
            .ordered { ($1.start, $1.id) < ($0.start, $0.id) }
    }

    package func incident(_ id: String) -> Incident? {
        active.first { $0.id == id } ?? archive.incidents.first { $0.id == id }
    }

    /// The start that an open incident has recorded for each of these conditions of fabric problems.
    package func starts(ofProblems conditions: [AlertCondition]) -> [Int64?] {
        var starts: [UInt64: Int64] = [:]
        for incident in active where incident.end == nil && incident.rule.source == .problem {
            for symptom in incident.symptoms where symptom.state != .resolved {
                starts[symptom.condition.hash] = symptom.condition.since
            }
        }
        return conditions.map { starts[$0.hash] }
    }

    /// The latest periods in which switches sent nothing, by agent address. A current one ends at `Int64.max`.
    package var silences: [IPAddress: [Range<Int64>]] {
        let incidents = [archive.incidents, active].joined().filter { $0.rule.kind == Incident.silenceKind }
        let periods = incidents.flatMap { incident in
            incident.symptoms.filter { $0.rule == incident.rule }.map { symptom in
                let start = symptom.condition.since ?? incident.start
                return (
                    agent: symptom.condition.location.agent,
                    period: start..<max(start, symptom.end ?? incident.end ?? .max)
                )
            }
        }
        return periods.suffix(IncidentTracker.silencesMax).reduce(into: [:]) { silences, silence in
            guard let agent = silence.agent else { return }
            silences[agent, default: []].append(silence.period)
        }
    }

    /// The periods in which Weir did not receive all datagrams. A current one ends at `Int64.max`.
    package var outages: [Range<Int64>] {
        (pastOutages.values + active.compactMap(\.outage)).ordered {
            ($0.lowerBound, $0.upperBound) < ($1.lowerBound, $1.upperBound)
        }
    }

    /// Records an outage of the collector that was over before it could be reported, unless it is known. Nobody is
    /// notified.
    package mutating func record(outage condition: AlertCondition, end: Int64) {
        let rule = AlertRule.Key(source: .problem, name: Incident.outageKind)
        let id = Incident.id(rule, condition)
        // Two observers date the ends of one outage differently.
        let slack: Int64 = 20_000_000_000
        guard !archive.contains(id), let start = condition.since,
            !outages.contains(where: {
                $0.overlaps(start..<max(start, end)) && $0.lowerBound - slack <= start && end - slack <= $0.upperBound
            })
        else { return }
        var incident = Incident(id: id, rule, [[condition]], observed: end)
        incident.symptoms[0].state = .resolved
        incident.followSymptoms()
        incident.resolve(Recovery(at: end), at: end)
        changed.insert(id)
        addToArchive(incident)
    }

    /// Changes the details of an incident, such as names that take a query to find.
    package mutating func amend(_ id: String, _ change: (inout Incident) -> Void) {
        guard let position = active.firstIndex(where: { $0.id == id }) else { return }
        change(&active[position])
        changed.insert(id)
    }

    // MARK: Users

    package mutating func acknowledge(_ id: String, by user: String, at now: Int64) -> Outcome {
        changeOpen(id) {
            $0.acknowledgement =
                $0.acknowledgement ?? Incident.Acknowledgement(user: user.shortened(to: 256), time: now)
        }
    }

    /// For an incident whose recovery cannot be observed. A condition that is still reported opens a new one.
    package mutating func close(_ id: String, by user: String, at now: Int64) -> Outcome {
        changeOpen(id) { $0.resolve(Recovery(at: now, because: "\(user.shortened(to: 256)) closed it"), at: now) }
    }

    private mutating func changeOpen(_ id: String, _ change: (inout Incident) -> Void) -> Outcome {
        guard active.contains(where: { $0.id == id && $0.end == nil }) else {
            return contains(id) ? .alreadyResolved : .notFound
        }
        amend(id, change)
        return .done
    }

    // MARK: Destinations

    /// - Parameters severity, revision: those of the message, which may be outdated by now.
    package mutating func confirm(
        _ status: AlertStatus, of id: String, severity: AlertSeverity, revision: Int? = nil, to destination: String,
        at now: Int64
    ) {
        amend(id) { incident in
            incident.note(Incident.Delivery(destination: destination, status: status, severity: severity, time: now))
            switch status {
            case .firing:
                let isOutdated = revision.map { $0 < incident.revision } ?? false
                incident.recipients[destination] = Incident.Recipient(severity: severity, isOutdated: isOutdated)
            case .acknowledged: incident.recipients[destination]?.isAcknowledged = true
            case .resolved: incident.recipients[destination] = nil
            }
        }
    }

    /// Replaces the addresses of a destination that lack the latest message about an incident.
    package mutating func setDeferredMailboxes(_ mailboxes: Set<String>, of id: String, at destination: String) {
        amend(id) { $0.deferredMailboxes[destination] = mailboxes.isEmpty ? nil : mailboxes }
    }

    /// For a destination that now leads to another receiver, which knows nothing.
    package mutating func repeatOpenIncidents(to destination: String) {
        for position in active.indices
        where active[position].end == nil && active[position].recipients[destination] != nil {
            active[position].recipients[destination] = active[position].isMuted ? nil : Incident.Recipient()
            changed.insert(active[position].id)
        }
    }

    /// A destination that is defined again under the same name starts afresh.
    package mutating func forgetDestinations(where isRemoved: (String) -> Bool) {
        for position in active.indices where active[position].destinations.contains(where: isRemoved) {
            active[position].deferredMailboxes = active[position].deferredMailboxes.filter { !isRemoved($0.key) }
            active[position].recipients = active[position].recipients.filter { !isRemoved($0.key) }
            changed.insert(active[position].id)
        }
    }

    /// Stops waiting for destinations to confirm resolved incidents that are too old or too many, the least severe
    /// first.
    /// - Returns: the destination of each incident that was given up.
    package mutating func giveUpUndelivered(at now: Int64) -> [String] {
        let waiting = active.indices.filter { active[$0].end != nil }.ordered {
            (active[$0].severity, $0) < (active[$1].severity, $1)
        }
        var destinations: [String] = []
        for (rank, position) in waiting.enumerated() {
            let resolved = active[position].lastConfirmed
            guard
                rank < waiting.count - IncidentTracker.undeliveredMax
                    || now - IncidentTracker.undeliveredAgeMax > resolved
            else {
                continue
            }
            destinations += active[position].destinations
            active[position].deferredMailboxes = [:]
            active[position].recipients = [:]
            changed.insert(active[position].id)
        }
        return destinations
    }

    /// Stops waiting for the destinations that have never been notified of an incident that is resolved by now.
    package mutating func forgoUnannounced() {
        for position in active.indices where active[position].end != nil {
            let notified = active[position].recipients.filter { $0.value.severity != nil }
            guard notified.count < active[position].recipients.count else { continue }
            active[position].recipients = notified
            changed.insert(active[position].id)
        }
    }

    mutating func archiveFinished() {
        guard active.contains(where: \.isFinished) else { return }
        for incident in active where incident.isFinished { addToArchive(incident) }
        active.removeAll(where: \.isFinished)
    }

    private mutating func addToArchive(_ incident: Incident) {
        pastOutages[incident.id] = incident.outage
        for id in archive.add(incident) {
            pastOutages[id] = nil
            changed.insert(id)
        }
        changed.formUnion(archive.limitCondensedSymptoms())
    }

    // MARK: Store

    /// Adds stored incidents that it does not have. Nothing that was observed before `now` resolves them.
    /// - Parameter needsStoring: whether they come from somewhere else than their records.
    package mutating func restore(_ incidents: [Incident], needsStoring: Bool = false, at now: Int64) {
        var known = Set(active.map(\.id))
        for var incident in incidents.ordered(by: { $0.start < $1.start }) where !archive.contains(incident.id) {
            guard known.insert(incident.id).inserted else { continue }
            for index in incident.symptoms.indices { incident.symptoms[index].lastFailing = now }
            if needsStoring {
                incident.lastConfirmed = now
                changed.insert(incident.id)
            }
            if incident.isFinished { addToArchive(incident) } else { active.append(incident) }
        }
    }

    /// The records to store; nil for those to delete.
    package mutating func takeChanges() -> [(id: String, value: JSONValue?)] {
        guard !changed.isEmpty else { return [] }
        defer { changed = [] }
        var records: [String: JSONValue] = [:]
        for incident in active where changed.contains(incident.id) { records[incident.id] = incident.record }
        if records.count < changed.count {
            for incident in archive.incidents where changed.contains(incident.id) {
                records[incident.id] = incident.record
            }
        }
        return changed.ordered().map { ($0, records[$0]) }
    }
}

extension Incident {
    static let outageKind = "collector_down", silenceKind = "switch_silent"
    /// Marks an outage in which all datagrams were received, so that it is no gap in the history.
    package static let dataLabel = "data"

    fileprivate var isFinished: Bool { end != nil && recipients.isEmpty && deferredMailboxes.isEmpty }
    /// The time in which Weir did not receive all datagrams, if that is what the incident is about.
    package var outage: Range<Int64>? {
        rule.kind == Incident.outageKind && symptoms.first?.condition.labels[Incident.dataLabel] == nil
            ? start..<max(start, end ?? .max) : nil
    }
}
