// Chooses the next message for one destination by comparing what it should know with what it has confirmed. Nothing is
// queued, so an outage of any length loses nothing, and no message is outdated when it is sent.

internal import Alerts
internal import Bytes
internal import Definitions
internal import Notifications

struct DestinationState {
    enum Work: Hashable {
        case incident(id: String, AlertStatus)
        /// An e-mail for the recipients that the server has deferred while it accepted others.
        case deferredMail(id: String)
        /// Alertmanager resolves what is not repeated.
        case refresh
        case heartbeat
    }

    let name: String
    let definition: NotificationDefinition
    var sender: Task<Void, Never>?
    var mailboxBackoff = MailboxBackoff()
    /// Number of consecutive failures.
    private(set) var failures = 0
    /// All times are monotonic.
    private var retryTime = Duration.zero
    private var lastRefresh: Duration?, lastHeartbeat: Duration?
    /// What has failed since the last success. Others go first, in case the failure is the message's.
    private var failed: Set<Work> = []
    /// When messages that the receiver has rejected are repeated.
    private var rejected: [Work: Duration] = [:]

    /// What is due, the most urgent last. A backlog is ordered once per evaluation, not for each message.
    private var plan: [Work] = []

    private static let backoffSecondsMax = 30, retryAfterSecondsMax = 60
    private static let rejectionDelay = Duration.seconds(60)

    init(_ name: String, _ definition: NotificationDefinition) {
        self.name = name
        self.definition = definition
    }

    /// The recipients of an e-mail destination; empty for other formats.
    var mailboxes: [String] { if case .mail(let mail) = definition.address { mail.recipients } else { [] } }

    func due(_ incident: Incident) -> AlertStatus? {
        incident.due(to: name, acceptsAcknowledgement: definition.format == .pagerduty)
    }

    /// The open incidents that it knows.
    func confirmed(among incidents: [Incident]) -> [Incident] {
        incidents.filter { $0.end == nil && $0.recipients[name]?.severity != nil }
    }

    mutating func discardPlan() { plan = [] }

    /// - Parameter held: IDs of incidents that must not be sent yet.
    mutating func next(among incidents: [Incident], except held: Set<String>, at now: Duration) -> Work? {
        guard now >= retryTime else { return nil }
        if plan.isEmpty { plan = work(among: incidents, except: held, at: now).reversed() }
        return plan.last
    }

    /// Open incidents first, and among them the most severe.
    private mutating func work(among incidents: [Incident], except held: Set<String>, at now: Duration) -> [Work] {
        rejected = rejected.filter { $0.value > now }
        // Alertmanager cannot tell two incidents of one cause apart, so the later one waits for the end of the earlier
        // one.
        var chains: [(work: Work, urgency: (Int, AlertSeverity))] = []
        var chainOfCause: [Symptom.Key: Int] = [:]
        for incident in incidents where !held.contains(incident.id) {
            guard let status = due(incident), rejected[.incident(id: incident.id, status)] == nil else { continue }
            let urgency = (incident.end == nil ? 1 : 0, incident.severity)
            if let index = chainOfCause[incident.symptoms[0].key] {
                if urgency > chains[index].urgency { chains[index].urgency = urgency }
            } else {
                chainOfCause[incident.symptoms[0].key] = chains.count
                chains.append((.incident(id: incident.id, status), urgency))
            }
        }
        let messages = chains.indices.ordered {
            chains[$0].urgency != chains[$1].urgency ? chains[$0].urgency > chains[$1].urgency : $0 < $1
        }
        let all = periodicWork(incidents, at: now).filter { rejected[$0] == nil } + messages.map { chains[$0].work }
        if all.allSatisfy(failed.contains) { failed = [] }
        return all.filter { !failed.contains($0) } + mailRetry(among: incidents, except: held, at: now)
    }

    /// At most one retry, because its outcome decides whether the next one is due. Open incidents go first.
    private func mailRetry(among incidents: [Incident], except held: Set<String>, at now: Duration) -> [Work] {
        let ready = incidents.lazy.filter { incident in
            guard incident.dueToDeferredMailboxes(of: name) != nil else { return false }
            guard !held.contains(incident.id), rejected[.deferredMail(id: incident.id)] == nil else { return false }
            return incident.deferredMailboxes[name, default: []].contains { !mailboxBackoff.isWaiting($0, at: now) }
        }
        guard let incident = ready.first(where: { $0.end == nil }) ?? ready.first else { return [] }
        return [.deferredMail(id: incident.id)]
    }

    /// Ends a retry for deferred mailboxes. Its failure must not delay the messages for the other mailboxes.
    mutating func finishMailRetry(of id: String, with error: DeliveryError?, at now: Duration) {
        discardPlan()
        // The delay outlasts the mailbox's backoff, so that another message has its turn.
        if error?.isRejection == true { rejected[.deferredMail(id: id)] = now + DestinationState.rejectionDelay * 2 }
    }

    private mutating func periodicWork(_ incidents: [Incident], at now: Duration) -> [Work] {
        var work: [Work] = []
        if let seconds = definition.heartbeat, lastHeartbeat.map({ now - $0 >= .seconds(seconds) }) ?? true {
            work.append(.heartbeat)
        }
        if definition.format == .alertmanager,
            lastRefresh.map({ now - $0 >= .nanoseconds(AlertMessage.refreshInterval) }) ?? true
        {
            if confirmed(among: incidents).isEmpty { lastRefresh = now } else { work.append(.refresh) }
        }
        return work
    }

    mutating func finish(_ work: Work, with error: DeliveryError?, at now: Duration) {
        if plan.last == work { plan.removeLast() } else { plan.removeAll { $0 == work } }
        guard let error else {
            if work == .refresh { lastRefresh = now }
            if work == .heartbeat { lastHeartbeat = now }
            failures = 0
            failed = []
            return
        }
        failures += 1
        guard !error.isRejection else {
            rejected[work] = now + DestinationState.rejectionDelay
            return
        }
        let backoff = min(1 << min(failures - 1, 5), DestinationState.backoffSecondsMax)
        retryTime = now + .seconds(max(backoff, min(error.retryAfterSeconds, DestinationState.retryAfterSecondsMax)))
        failed.insert(work)
        plan = []
    }
}
