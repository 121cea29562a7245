// Sends what the outlets choose. Each destination has its own task, so that an unresponsive one delays no other.

internal import Alerts
internal import Bytes
internal import Clocks
package import Definitions
internal import Logging
package import Notifications
internal import RecordStorage
internal import Supervision

extension AlertService {
    /// Number of destinations with an attempt under way.
    package var activeSenderCount: Int { outlets.values.count { $0.sender != nil } }

    /// Sends a firing and a resolved test notification, without retries.
    package func test(_ name: String, _ destination: NotificationDefinition) async -> DeliveryError? {
        let now = clock.now()
        let alert = Incident.test(destination: name, url: "\(console)/html/index.html", at: now)
        // Only these receivers would keep an incident open.
        for status in [AlertStatus.firing]
            + ([.pagerduty, .alertmanager].contains(destination.format) ? [.resolved] : [])
        {
            let message = AlertMessage(alert, status, to: name, destination, at: now)
            if let error = await notifier.attempt(message, to: Notifier.Destination(name, destination.address)) {
                return error
            }
        }
        return nil
    }

    /// A changed definition is tried at once.
    func follow(_ destinations: [String: NotificationDefinition]) {
        for (name, outlet) in outlets where destinations[name] != outlet.definition {
            outlet.sender?.cancel()
            notifier.cancel(name, keepingStatistics: destinations[name] != nil)
            outlets[name] = nil
            if let new = destinations[name], !new.hasSameReceiver(as: outlet.definition) {
                tracker.repeatOpenIncidents(to: name)
            }
        }
        if !destinations.isEmpty, !isDurable, !hasWarnedOfLoss {
            hasWarnedOfLoss = true
            logger.warning(
                "Without a data directory, nothing survives a restart: destinations, incidents and known switches are lost"
            )
        }
        for (name, definition) in destinations where outlets[name] == nil {
            outlets[name] = DestinationState(name, definition)
        }
    }

    func dispatch() {
        guard notifier.maySend() else { return tracker.forgoUnannounced() }
        reportMissingDestinations()
        for name in outlets.keys.ordered() {
            reportBacklog(of: name)
            outlets[name]?.discardPlan()
            if outlets[name]?.sender == nil, nextWork(for: name) != nil {
                outlets[name]?.sender = Task { await send(to: name) }
            }
        }
    }

    func giveUpUndelivered(at now: Int64) {
        for (name, all) in Dictionary(grouping: tracker.giveUpUndelivered(at: now), by: \.self) {
            logger.error(
                "Gave up notifying of resolved incidents",
                metadata: ["destination": "\(name)", "incidents": "\(all.count)"])
            reportBacklog(of: name, givenUp: all.count)
        }
    }

    private func nextWork(for name: String) -> DestinationState.Work? {
        let incidents = tracker.active
        let held = incomplete.union(unstored)
        return outlets[name]?.next(among: incidents, except: held, at: clock.elapsed())
    }

    private func reportBacklog(of name: String, givenUp: Int = 0) {
        let outlet = outlets[name]
        let backlog = tracker.active.count { incident in
            outlet?.due(incident) != nil || incident.isPending(at: name)
        }
        notifier.report(backlog: backlog, givenUp: givenUp, of: name)
    }

    /// Also resets the backlog of those that nothing waits for any more.
    func reportMissingDestinations() {
        let previous = missingDestinations
        missingDestinations = Set(tracker.active.flatMap { $0.destinations }).subtracting(outlets.keys)
        for name in missingDestinations.union(previous) { reportBacklog(of: name) }
    }

    /// Ends when the destination is up to date or has failed. A later evaluation then starts the retry.
    private func send(to name: String) async {
        // A leader that was suspended may have been replaced, and its successor has sent what is due here.
        var isLeader = await leader.isLeader
        while isLeader, !Task.isCancelled, let work = nextWork(for: name), let outlet = outlets[name] {
            if case .deferredMail(let id) = work {
                await retryDeferredMail(of: id, to: outlet)
            } else {
                await perform(work, for: outlet)
            }
            isLeader = await leader.isLeader
        }
        guard !Task.isCancelled else { return }
        outlets[name]?.sender = nil
        reportBacklog(of: name)
        if isLeader { writeBehind() }
    }

    private func perform(_ work: DestinationState.Work, for outlet: DestinationState) async {
        let name = outlet.name
        guard let (messages, incident) = await messages(for: work, to: outlet) else {
            outlets[name]?.discardPlan()
            return
        }
        var error: DeliveryError?
        for message in messages where error == nil { error = await attempt(message, to: outlet) }
        guard !Task.isCancelled else { return }
        // Repeating a partly accepted e-mail for the entire destination would send duplicates.
        let failure = error?.isPartial == true ? nil : error
        outlets[name]?.finish(work, with: failure, at: clock.elapsed())
        if let failure, outlet.failures == 0 {
            logger.warning(
                "Failed to send notification; retrying", metadata: ["destination": "\(name)", "error": "\(failure)"])
        } else if failure == nil, outlet.failures > 0 {
            logger.notice("Notifications are delivered again", metadata: ["destination": "\(name)"])
        }
        guard failure == nil, let incident, case .incident(let id, let status) = work else { return }
        tracker.confirm(
            status, of: id, severity: incident.severity, revision: incident.revision, to: name, at: clock.now())
        recordMailboxes(outlet.mailboxes, of: incident, at: outlet, error: error)
    }

    private func retryDeferredMail(of id: String, to outlet: DestinationState) async {
        let name = outlet.name
        let incident = tracker.active.first { $0.id == id }
        guard let incident, let status = incident.dueToDeferredMailboxes(of: name) else {
            outlets[name]?.discardPlan()
            return
        }
        // An address may have been removed from the destination meanwhile.
        let mailboxes = outlet.mailboxes.filter { incident.deferredMailboxes[name]?.contains($0) == true }
        let named = await sources.details.namingHosts(of: incident, for: outlet.definition)
        var message = AlertMessage(named, status, to: name, outlet.definition, at: clock.now())
        message.mailboxes = mailboxes
        let error = mailboxes.isEmpty ? nil : await attempt(message, to: outlet)
        guard !Task.isCancelled else { return }
        outlets[name]?.finishMailRetry(of: id, with: error, at: clock.elapsed())
        recordMailboxes(mailboxes, of: incident, at: outlet, error: error)
    }

    private func attempt(_ message: AlertMessage, to outlet: DestinationState) async -> DeliveryError? {
        let destination = Notifier.Destination(outlet.name, outlet.definition.address)
        return await notifier.attempt(message, to: destination, isFinal: false)
    }

    /// Records which recipients of an attempt need a retry.
    private func recordMailboxes(
        _ attempted: [String], of incident: Incident, at outlet: DestinationState, error: DeliveryError?
    ) {
        var deferred: Set<String> = []
        if let error {
            deferred = error.isPartial ? error.deferredMailboxes : Set(attempted).subtracting(error.refusedMailboxes)
        }
        if let error, !deferred.allSatisfy(outlet.mailboxBackoff.hasFailed) {
            logger.warning(
                "Failed to notify some recipients; retrying",
                metadata: ["destination": "\(outlet.name)", "error": "\(error)"])
        }
        outlets[outlet.name]?.mailboxBackoff.record(attempted: attempted, deferred: deferred, at: clock.elapsed())
        guard deferred != incident.deferredMailboxes[outlet.name, default: []] else { return }
        tracker.setDeferredMailboxes(deferred, of: incident.id, at: outlet.name)
    }

    /// - Returns: also the incident that they describe; nil if the work is no longer due.
    private func messages(for work: DestinationState.Work, to outlet: DestinationState) async -> (
        [AlertMessage], Incident?
    )? {
        let now = clock.now()
        let name = outlet.name
        let definition = outlet.definition
        switch work {
        case .incident(let id, let status):
            guard let incident = tracker.active.first(where: { $0.id == id }), outlet.due(incident) == status else {
                return nil
            }
            // PagerDuty notifies nobody of a trigger for an acknowledged alert, so that alert is replaced.
            let replaces = status == .firing && incident.hasOutdatedAcknowledgement(at: name)
            let statuses: [AlertStatus] = replaces ? [.resolved, .firing] : [status]
            let named = await sources.details.namingHosts(of: incident, for: definition)
            return (statuses.map { AlertMessage(named, $0, to: name, definition, at: now) }, incident)
        case .deferredMail:
            preconditionFailure("deferred e-mail is sent by retryDeferredMail")
        case .refresh:
            // Proxies limit the size of a request.
            let known = outlet.confirmed(among: tracker.active)
            let size = 200
            let batches = stride(from: 0, to: known.count, by: size).map { Array(known[$0...].prefix(size)) }
            return (batches.map { AlertMessage(refreshing: $0, to: name, definition, at: now) }, nil)
        case .heartbeat:
            return ([AlertMessage(heartbeatTo: definition, url: "\(console)/html/index.html", at: now)], nil)
        }
    }
}

extension NotificationDefinition {
    /// PagerDuty's key selects the service; any other key only authenticates.
    fileprivate func hasSameReceiver(as other: NotificationDefinition) -> Bool {
        address == other.address && format == other.format && (format != .pagerduty || key == other.key)
    }
}
