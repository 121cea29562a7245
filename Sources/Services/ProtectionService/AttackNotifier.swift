// Passes attacks on to the alert service, and sends every event of an attack to the receivers that follow its course:
// those of `--notify`, and destinations with the format `ddos-protect`.

internal import AgentRecords
package import Alerts
internal import Bytes
internal import Definitions
package import Notifications
internal import Packets
internal import Protection
internal import QueryScope
internal import Synchronization

package final class AttackNotifier: Sendable {
    /// What has become of the latest request to mitigate an attack.
    enum HookDelivery { case noHook, pending, delivered, failed }

    private let notifier: Notifier
    private let receivers: [Notifier.Destination]
    private let template: String?
    private let outcomes = Mutex<[String: HookDelivery]>([:])
    private let reported = Mutex<(conditions: [AlertCondition], isComplete: Bool)>(([], false))

    /// That of about 40 samples.
    private static let notableError = 0.3

    /// - Parameters:
    ///   - receivers: those of `--notify`.
    ///   - template: the body for their webhooks; nil for the default.
    package init(_ notifier: Notifier, receivers: [Notifier.Destination], template: String?) {
        self.notifier = notifier
        self.receivers = receivers
        self.template = template
    }

    /// The current attacks, for alerts.
    package var conditions: (conditions: [AlertCondition], isComplete: Bool) { reported.withLock { $0 } }

    /// - Parameter port: the destination port that most of the attack has.
    func send(_ event: Detector.Event, port: UInt16?, destinations: [String: NotificationDefinition]) {
        let message = AttackMessage(event)
        if message.hookRequest != nil || event.attack.action != .hook {
            outcomes.withLock { $0[event.attack.key.name] = message.hookRequest == nil ? nil : .pending }
        }
        for receiver in receivers {
            let isHook = receiver.address.isHTTP
            let body = isHook ? AlertMessage(text: message.filled(template ?? message.defaultTemplate)) : message.syslog
            notifier.enqueue(
                body, to: receiver,
                completion: { [self] isDelivered in
                    guard isHook, let attack = message.hookRequest else { return }
                    outcomes.withLock {
                        if $0[attack] != nil, $0[attack] != .delivered {
                            $0[attack] = isDelivered ? .delivered : .failed
                        }
                    }
                })
        }
        for (name, destination) in destinations where destination.format == .ddosProtect && destination.attacks {
            guard let message = AlertMessage(ddosProtect: event, port: port) else { continue }
            notifier.enqueue(message, to: Notifier.Destination(name, destination.address))
        }
    }

    /// - Parameter entry: returns where most of an attack arrives.
    func report(_ attacks: [Attack], isComplete: Bool, entry: (AttackKey) -> Place?) {
        let conditions = attacks.filter(\.isReported).map { attack in
            let key = attack.key
            var origin = AlertOrigin(target: key.target)
            if let place = entry(key) {
                origin.agent = place.agent
                origin.dataSource = AlertDataSource(name: place.source.description)
            }
            let labels = ["kind": key.kind.name, "group": attack.group]
            var condition = AlertCondition(
                id: key.name, scope: "\(key.target)", severity: .critical, origin: origin, labels: labels)
            var rates =
                "\(AlertMessage.scaled(attack.peak.packets)) packets/s, \(AlertMessage.scaled(attack.peak.bits))b/s"
            if attack.isRateMinimum { rates += " or more" }
            if let error = attack.peakError, error >= AttackNotifier.notableError {
                rates += " (sampling error \(Int(100 * error)) %)"
            }
            let flood: String = "\(key.kind.name) flood"
            condition.summary =
                (key.scope == .outgoing ? "\(Incident.outgoingAttackPrefix)\(flood) from " : "\(flood) to ")
                + "\(key.target): \(rates); mitigation: \(attack.action?.rawValue ?? "none")"
                + (attack.warning.map { "; \($0)" } ?? "")
            (condition.since, condition.value) = (Int64(attack.began * 1e9), attack.peak.packets)
            condition.lastSeen = Int64(attack.seen * 1e9)
            return condition
        }
        reported.withLock { $0 = (conditions, isComplete) }
    }

    func hookDelivery(of attack: String) -> HookDelivery {
        receivers.contains(where: \.address.isHTTP) ? outcomes.withLock { $0[attack] } ?? .pending : .noHook
    }
}
