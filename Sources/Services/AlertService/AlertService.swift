// Once per second, on a single server or the leading coordinator: collects the conditions of thresholds, fabric problems and attacks, has
// `AlertTracker` turn them into alerts, stores those, and hands the notifications that are due to the `Notifier`.
//
// An alert is stored before it is sent, and a notification is struck off after it was delivered. A leader that dies in between makes its
// successor repeat that one notification, with the same ID; none is lost.

package import Alerts
internal import Clocks
package import Definitions
package import EventLogs
internal import FabricHealth
package import Logging
package import Monitors
package import QueryDistribution
internal import ShardEngine
internal import Synchronization

package actor AlertService {
    package struct Dependencies: Sendable {
        let queries: QueryCoordinator
        let thresholds: ThresholdRules
        let fabricMonitor: FabricMonitor
        let store: AlertStore
        let isLeading: @Sendable () async -> Bool

        package init(
            queries: QueryCoordinator, events: EventLog, fabricThresholds: FabricThresholds, fabricMonitor: FabricMonitor,
            store: AlertStore, isLeading: @escaping @Sendable () async -> Bool
        ) {
            (self.queries, self.fabricMonitor, self.store, self.isLeading) = (queries, fabricMonitor, store, isLeading)
            thresholds = ThresholdRules(queries: queries, events: events, fabric: fabricThresholds)
        }
    }

    package nonisolated let notifier: Notifier
    private let dependencies: Dependencies
    private let logger: Logger
    private var console = ""
    /// nil unless this process leads and has loaded the stored alerts.
    private var tracker: AlertTracker?
    private var destinations: [String: NotificationDefinition] = [:]
    /// Notifications that the notifier has, and Alertmanagers for which it has a refresh.
    private var enqueued: Set<Alert.Delivery> = [], refreshing: Set<String> = []
    private var nextEvent: Int64?
    private var lastRefresh = Int64.min, lastEvaluation = Int64.min
    private var stored: [Alert] = []
    private var saving: Task<Void, Never>?
    private var loadFailures = 0, hasSaveFailed = false
    private let started: (state: Int64, machine: ContinuousClock.Instant)
    /// nil while no detector has reported.
    private nonisolated let attacks = Mutex<(conditions: [AlertCondition], isComplete: Bool)?>(nil)

    private static let interval = Duration.seconds(1)
    /// After a start, counter rates take two polling intervals to return.
    private static let warmUp = Duration.seconds(90)
    private static let loadAttemptsMax = 10
    /// Limit for scans of the history in one evaluation.
    private static let scansMax = 10

    package init(_ dependencies: Dependencies, notifier: Notifier, logger: Logger) {
        (self.dependencies, self.notifier, self.logger) = (dependencies, notifier, logger)
        nextEvent = dependencies.thresholds.events.events.nextID
        started = (dependencies.queries.now.nanoseconds, .now)
    }

    /// The alerts that fire, the latest first.
    package var firing: [Alert] { (tracker?.alerts ?? []).filter { $0.end == nil }.reversed() }
    package var suppressedCount: Int { tracker?.suppressedCount ?? 0 }

    /// - Parameter url: base URL of the console, without a trailing slash.
    package func link(toConsole url: String) { console = url }

    /// Called by DDoS detection with the current attacks, and with nil where it does not run.
    package nonisolated func setAttacks(_ conditions: [AlertCondition]?, isComplete: Bool) {
        attacks.withLock { $0 = conditions.map { ($0, isComplete) } }
    }

    /// Runs until the task is cancelled. The clock of a capture stops at its end; alerts must not.
    package func run() async {
        let origin = (state: dependencies.queries.now.nanoseconds, machine: StateClock(.machine).now)
        while (try? await Task.sleep(for: AlertService.interval)) != nil {
            let now = dependencies.queries.now.nanoseconds
            await evaluate(at: now == origin.state ? now + StateClock(.machine).now - origin.machine : now)
        }
        await saving?.value
    }

    /// Evaluates at a moment of a capture, if that is due.
    package func step(at nanoseconds: Int64) async {
        if nanoseconds - 1_000_000_000 >= lastEvaluation { await evaluate(at: nanoseconds) }
    }

    /// Sends a firing and a resolved test notification, without retries.
    package func test(_ name: String, _ destination: NotificationDefinition) async -> DeliveryError? {
        let now = StateClock(.machine).now, alert = Alert.test(destination: name, url: "\(console)/html/index.html", at: now)
        // Only these receivers would keep an incident open.
        for status in [AlertStatus.firing] + ([.pagerduty, .alertmanager].contains(destination.format) ? [.resolved] : []) {
            let message = AlertMessage(alert, status, to: name, destination, at: now)
            if let error = await notifier.sendOnce(message, to: destination.address, countingIn: name) { return error }
        }
        return nil
    }

    // MARK: Evaluating

    private func evaluate(at now: Int64) async {
        lastEvaluation = now
        guard await dependencies.isLeading() else { return rest() }
        let set = dependencies.queries.definitions(), instant = dependencies.queries.now
        let firstEvent = nextEvent ?? dependencies.thresholds.events.events.nextID
        nextEvent = dependencies.thresholds.events.events.nextID
        if tracker == nil, !set.notifications.isEmpty { await load() }
        guard tracker != nil else { return }
        follow(set.notifications)

        var rules: [AlertRule]
        (rules, nextEvent) = await dependencies.thresholds.rules(in: set, firstEvent: firstEvent, at: instant)
        rules += await dependencies.fabricMonitor.report.rules(for: destinations.compactMapValues(\.problems)) + [attackRule()]
        for index in rules.indices where .now < started.machine + AlertService.warmUp {
            rules[index].stateSince = max(rules[index].stateSince, started.state)
        }
        let changed = tracker?.update(rules.filter { !$0.destinations.isEmpty }, at: now) ?? []
        let details = AlertDetails(queries: dependencies.queries, console: console)
        for (number, id) in changed.enumerated() {
            guard let alert = tracker?.alerts.first(where: { $0.id == id }) else { continue }
            let complete = await details.complete(alert, in: set, withFlows: number < AlertService.scansMax, at: instant)
            tracker?.amend(id) { alert in
                (alert.conditions, alert.labels, alert.topFlows) = (complete.conditions, complete.labels, complete.topFlows)
                (alert.url, alert.reason) = (complete.url, complete.reason)
            }
        }
        tracker?.finish { _ in false }
        await save()
        dispatch()
    }

    private func attackRule() -> AlertRule {
        let subscribed = destinations.filter { $0.value.attacks && $0.value.format != .ddosProtect }
        var rule = AlertRule(.attack, name: "ddos_attack", destinations: subscribed.mapValues { _ in .info })
        (rule.conditions, rule.isComplete) = attacks.withLock { $0 } ?? ([], false)
        rule.groupWait = 0
        return rule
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

    private func rest() {
        for name in destinations.keys { notifier.cancel(name, keepingStatistics: true) }
        (tracker, destinations, enqueued, refreshing, nextEvent, lastRefresh, loadFailures) = (nil, [:], [], [], nil, .min, 0)
    }

    // MARK: Sending

    private func dispatch() {
        let alerts = tracker?.alerts ?? [], now = StateClock(.machine).now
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
        var job = Notifier.Job(message, to: destination.address, destination: name)
        job.isWanted = { [weak self] in await self?.confirmLead() ?? false }
        job.completion = { _ in await completion() }
        notifier.enqueue(job, in: name)
    }

    /// A leader that was suspended may have been replaced, and its successor has sent what is queued here.
    private func confirmLead() async -> Bool {
        if await dependencies.isLeading() { return true }
        rest()
        return false
    }

    private func finish(_ delivery: Alert.Delivery) async {
        enqueued.remove(delivery)
        tracker?.finish { $0 == delivery }
        await save()
    }

    private func finishRefresh(_ name: String) { refreshing.remove(name) }

    // MARK: Storing

    /// Alerts matter more than their history: if the store stays unreadable, they start afresh.
    private func load() async {
        do {
            let document = try await dependencies.store.load(), alerts = document.flatMap(Alert.restore)
            if document != nil, alerts == nil { logger.warning("The stored alerts are damaged; alerts that fire will be sent again") }
            stored = alerts ?? []
        } catch {
            loadFailures += 1
            guard loadFailures >= AlertService.loadAttemptsMax else { return }
            logger.error("Failed to load the stored alerts; alerts that fire will be sent again", metadata: ["error": "\(error)"])
            stored = []
        }
        tracker = AlertTracker(resuming: stored)
    }

    /// Returns when the current state is stored, or that has failed. Writes do not overlap, and a failed one is repeated by the next call.
    private func save() async {
        let previous = saving
        let task = Task {
            await previous?.value
            guard await dependencies.isLeading(), let alerts = tracker?.alerts, alerts != stored else { return }
            do {
                try await dependencies.store.save(Alert.document(alerts))
                (stored, hasSaveFailed) = (alerts, false)
            } catch {
                if !hasSaveFailed { logger.error("Failed to store the alerts; a restart may repeat them", metadata: ["error": "\(error)"]) }
                hasSaveFailed = true
            }
        }
        saving = task
        await task.value
    }
}
