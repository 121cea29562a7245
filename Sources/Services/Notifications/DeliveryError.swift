// Why a message was not delivered, in words that reveal no secret of its destination.

internal import OutboundHTTP
internal import Timestamps

/// Its text has no part of the URL: even a host name can be a secret.
package struct DeliveryError: Error, CustomStringConvertible {
    package let description: String
    /// The delay that the receiver has requested; 0 for none.
    package let retryAfterSeconds: Int
    /// Whether this message is at fault, so that the receiver may accept others.
    package let isRejection: Bool
    /// Whether a mail server has accepted the message for the recipients that it has not deferred or refused.
    package internal(set) var isPartial = false
    /// The e-mail recipients with a temporary failure, such as a full mailbox or greylisting.
    package internal(set) var deferredMailboxes: Set<String> = []
    /// The e-mail recipients with a permanent failure.
    package internal(set) var refusedMailboxes: Set<String> = []

    package init(description: String, retryAfterSeconds: Int = 0, isRejection: Bool = false) {
        self.description = description
        self.retryAfterSeconds = retryAfterSeconds
        self.isRejection = isRejection
    }
}

extension DeliveryError {
    private static let reasonBytesMax = 200, retryAfterSecondsMax: Int64 = 86_400

    /// - Parameter now: nanoseconds since the Unix epoch.
    init(_ response: OutboundResponse, url: String, token: String?, now: Int64) {
        let reason =
            (300...399).contains(response.status)
            ? "redirects are not followed; check the destination's URL"
            : DeliveryError.shortened(Redaction(url: url, token: token).applied(to: response.body))
        self.init(
            description: "HTTP status \(response.status)" + (reason.isEmpty ? "" : ": \(reason)"),
            retryAfterSeconds: Int(
                min(max(0, DeliveryError.delay(in: response, now: now)), DeliveryError.retryAfterSecondsMax)),
            isRejection: [400, 413, 422].contains(response.status))
    }

    /// Returns nil if the message was accepted for all recipients.
    init?(_ outcome: MailOutcome, redaction: Redaction) {
        // A permanent failure of a recipient is reported only now, and a temporary one again with each retry.
        let permanent = outcome.isAccepted ? outcome.refusals.last(where: \.isPermanent) : nil
        guard let refusal = permanent ?? outcome.refusals.last else { return nil }
        let subject =
            switch refusal.step {
            case .connection: "the connection"
            case .authentication: "the user or password"
            case .sender: "the sender"
            case .recipient(let address): "the recipient \(address)"
            case .message: "the message"
            }
        let reason = DeliveryError.shortened(redaction.applied(to: refusal.reply))
        self.init(
            description: "the mail server refused \(subject): \(reason)",
            isRejection: refusal.step == .message && refusal.isPermanent)
        isPartial = outcome.isAccepted
        deferredMailboxes = Set(outcome.refusals.filter { !$0.isPermanent }.compactMap(\.recipient))
        refusedMailboxes = Set(outcome.refusals.filter(\.isPermanent).compactMap(\.recipient))
    }

    /// RFC 9110, section 10.2.3. A date is compared with the receiver's own clock if possible.
    private static func delay(in response: OutboundResponse, now: Int64) -> Int64 {
        func field(_ name: String) -> String { response.headers.first { $0.name.lowercased() == name }?.value ?? "" }
        guard let date = Timestamp.milliseconds(httpDate: field("retry-after")) else {
            return Int64(field("retry-after")) ?? 0
        }
        return (date - (Timestamp.milliseconds(httpDate: field("date")) ?? now / 1_000_000) + 999) / 1000
    }

    /// One line of printable ASCII.
    private static func shortened(_ body: [UInt8]) -> String {
        let line = body.split { $0 <= 0x20 }.joined(separator: [0x20]).map { $0 < 0x7F ? $0 : UInt8(ascii: "?") }
        return String(decoding: line.prefix(reasonBytesMax), as: UTF8.self) + (line.count > reasonBytesMax ? "…" : "")
    }
}
