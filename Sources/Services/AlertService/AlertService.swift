// Once per second, on a single server or the leading coordinator: collects the conditions of thresholds, fabric problems and attacks, has
// `AlertTracker` turn them into alerts, stores those, and hands the notifications that are due to the `Notifier`.
//
// An alert is stored before it is sent, and a notification is struck off after it was delivered. A leader that dies in between makes its
// successor repeat that one notification, with the same ID; none is lost.

package import Alerts
internal import Bytes
package import Clocks
package import Definitions
package import Logging
package import Notifications
internal import QueryDistribution
internal import ShardEngine
package import Supervision

package actor AlertService {
    package nonisolated let notifier: Notifier
    private let sources: AlertSources
    private let store: AlertStore
    private let leader: LeaderStatus
    private let clock: JobClock
    private let logger: Logger
    private var console = ""
    /// nil unless this process leads and has loaded the stored alerts.
    private var tracker: AlertTracker?
    private var destinations: [String: NotificationDefinition] = [:]
    /// Notifications that the notifier has, and Alertmanagers for which it has a refresh.
    private var enqueued: Set<Alert.Delivery> = [], refreshing: Set<String> = []
    private var nextEvent: Int64?
    private var lastRefresh = Int64.min
    private var stored: [Alert] = []
    private let saves = SharedComputation<Bool>()
    private var loadFailures = 0
    /// The data time with the clock's elapsed time: at the start, and when the data time last changed.
    private let started: (data: Int64, elapsed: Duration)
    private var lastChange: (data: Int64, elapsed: Duration)

    /// After a start, counter rates take two polling intervals to return.
    private static let warmUp = Duration.seconds(90)
    private static let loadAttemptsMax = 10
    /// Limit for scans of the history in one evaluation.
    private static let scansMax = 10

    package init(_ sources: AlertSources, store: AlertStore, notifier: Notifier, leader: LeaderStatus, clock: JobClock, logger: Logger) {
        self.sources = sources
        self.store = store
        self.notifier = notifier
        self.leader = leader
        self.clock = clock
        self.logger = logger
        nextEvent = sources.nextEvent
        started = (clock.dataTime(), clock.elapsed())
        lastChange = started
    }

    /// The alerts that fire, the latest first.
    package var firing: [Alert] { (tracker?.alerts ?? []).filter { $0.end == nil }.reversed() }
    package var suppressedCount: Int { tracker?.suppressedCount ?? 0 }

    /// - Parameter url: base URL of the console, without a trailing slash.
    package func link(toConsole url: String) { console = url }

    package nonisolated var job: Job {
        var job = Job("alerts", every: .seconds(1), [.leaderOnly, .followsData]) { try await self.evaluate(on: $0) }
        job.onStandby = { await self.reset() }
        job.onStop = { try? await self.save() }
        return job
    }

    /// Sends a firing and a resolved test notification, without retries.
    package func test(_ name: String, _ destination: NotificationDefinition) async -> DeliveryError? {
        let now = clock.now(), alert = Alert.test(destination: name, url: "\(console)/html/index.html", at: now)
        // Only these receivers would keep an incident open.
        for status in [AlertStatus.firing] + ([.pagerduty, .alertmanager].contains(destination.format) ? [.resolved] : []) {
            let message = AlertMessage(alert, status, to: name, destination, at: now)
            if let error = await notifier.attempt(message, to: Notifier.Destination(name, destination.address)) { return error }
        }
        return nil
    }

    // MARK: Evaluating

    private func evaluate(on clock: JobClock) async throws {
        let set = sources.queries.definitions(), instant = sources.queries.now, now = alertTime(on: clock)
        let firstEvent = nextEvent ?? sources.nextEvent
        nextEvent = sources.nextEvent
        if tracker == nil, !set.notifications.isEmpty { try await load() }
        guard tracker != nil else { return }
        follow(set.notifications.dictionary)

        var rules: [AlertRule]
        (rules, nextEvent) = await sources.rules(in: set, firstEvent: firstEvent, at: instant)
        for index in rules.indices where clock.elapsed() < started.elapsed + AlertService.warmUp {
            rules[index].stateSince = max(rules[index].stateSince, started.data)
        }
        let changed = tracker?.update(rules, at: now) ?? []
        let details = AlertDetails(queries: sources.queries, console: console)
        for (number, id) in changed.enumerated() {
            guard let alert = tracker?.alerts.first(where: { $0.id == id }) else { continue }
            let complete = await details.complete(alert, in: set, withFlows: number < AlertService.scansMax, at: instant)
            tracker?.amend(id) { alert in
                alert.conditions = complete.conditions
                alert.labels = complete.labels
                alert.topFlows = complete.topFlows
                alert.url = complete.url
                alert.reason = complete.reason
            }
        }
        tracker?.finish { _ in false }
        // A store that fails must not hold back notifications.
        defer { if !Task.isCancelled { dispatch() } }
        try await save()
    }

    /// The time of a capture stops at its end. That of alerts continues, or they would never be sent.
    private func alertTime(on clock: JobClock) -> Int64 {
        let data = clock.dataTime()
        guard data == lastChange.data else {
            lastChange = (data, clock.elapsed())
            return data
        }
        return data + min((clock.elapsed() - lastChange.elapsed).nanoseconds, .max - data)
    }

    /// Queued messages were made for the old definition of a destination, so they are made again.
    private func follow(_ current: [String: NotificationDefinition]) {
        for (name, old) in destinations where current[name] != old {
            notifier.cancel(name, keepingStatistics: current[name] != nil)
            enqueued = enqueued.filter { $0.destination != name }
            refreshing.remove(name)
        }
        destinations = current
        for name in Set((tracker?.alerts ?? []).flatMap(\.recipients.keys)) where current[name] == nil {
            tracker?.forget(destination: name)
        }
    }

    private func reset() {
        for name in destinations.keys { notifier.cancel(name, keepingStatistics: true) }
        tracker = nil
        destinations = [:]
        enqueued = []
        refreshing = []
        nextEvent = nil
        lastRefresh = .min
        loadFailures = 0
    }

    // MARK: Sending

    private func dispatch() {
        let alerts = tracker?.alerts ?? [], now = clock.now()
        for alert in alerts {
            for delivery in alert.unsent {
                guard let destination = destinations[delivery.destination], enqueued.insert(delivery).inserted else { continue }
                enqueue(AlertMessage(alert, delivery.status, to: delivery.destination, destination, at: now), delivery.destination) {
                    await self.finish(delivery)
                }
            }
        }
        guard now - AlertMessage.refreshInterval >= lastRefresh else { return }
        lastRefresh = now
        for (name, destination) in destinations where destination.format == .alertmanager {
            let known = alerts.filter { $0.end == nil && $0.recipients[name] != nil && !$0.unsent.contains { $0.destination == name } }
            guard !known.isEmpty, refreshing.insert(name).inserted else { continue }
            enqueue(AlertMessage(alertmanager: known, .firing, to: name, destination, at: now), name) { await self.finishRefresh(name) }
        }
    }

    private func enqueue(_ message: AlertMessage, _ name: String, then completion: @escaping @Sendable () async -> Void) {
        guard let destination = destinations[name] else { return }
        notifier.enqueue(message, to: Notifier.Destination(name, destination.address)) {
            await self.confirmLead()
        } completion: { _ in
            await completion()
        }
    }

    /// A leader that was suspended may have been replaced, and its successor has sent what is queued here.
    private func confirmLead() async -> Bool {
        if await leader.isLeader { return true }
        reset()
        return false
    }

    private func finish(_ delivery: Alert.Delivery) async {
        enqueued.remove(delivery)
        tracker?.finish { $0 == delivery }
        // The next evaluation repeats a write that fails, and reports it.
        try? await save()
    }

    private func finishRefresh(_ name: String) { refreshing.remove(name) }

    // MARK: Storing

    /// Alerts matter more than their history: if the store stays unreadable, they start afresh.
    private func load() async throws {
        do {
            let document = try await store.load(), alerts = document.flatMap(Alert.restore)
            if document != nil, alerts == nil { logger.warning("The stored alerts are damaged; alerts that fire will be sent again") }
            stored = alerts ?? []
        } catch {
            loadFailures += 1
            guard loadFailures >= AlertService.loadAttemptsMax else { throw JobError("failed to load the stored alerts: \(error)") }
            logger.error("Failed to load the stored alerts; alerts that fire will be sent again", metadata: ["error": "\(error)"])
            stored = []
        }
        tracker = AlertTracker(resuming: stored)
    }

    /// Returns when the current state is stored. Writes do not overlap, and a failed one is repeated by the next call.
    private func save() async throws {
        // In its own task: an interrupted write might still succeed, after a newer one.
        try await Task { try await saves.run(true) { try await self.write() } }.value
    }

    private func write() async throws {
        guard await leader.isLeader, let alerts = tracker?.alerts, alerts != stored else { return }
        do {
            try await store.save(Alert.document(alerts))
            stored = alerts
        } catch {
            throw JobError("failed to store the alerts, so a restart may repeat them: \(error)")
        }
    }
}
