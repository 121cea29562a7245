// E-mail through libcurl's SMTP client (RFC 5321). Its errors omit the server's reason, so the replies are read here.

internal import Bytes

/// libcurl sends the addresses as they are: the caller must have validated them.
package struct MailEnvelope: Sendable {
    let sender: String
    let recipients: [String]
    let user: String?, password: String?
    let requiresTLS: Bool

    package init(sender: String, recipients: [String], user: String?, password: String?, requiresTLS: Bool) {
        self.sender = sender
        self.recipients = recipients
        self.user = user
        self.password = password
        self.requiresTLS = requiresTLS
    }

    /// The encodings in which a reply may quote the password: Base64 as sent for LOGIN and PLAIN, and hexadecimal.
    package var encodedPasswords: [[UInt8]] {
        guard let user, let password else { return [] }
        let hexadecimal = Array(password.utf8.hexadecimal.utf8)
        return [Self.unpaddedBase64(password), Self.unpaddedBase64("\0\(user)\0\(password)"), hexadecimal]
    }

    private static func unpaddedBase64(_ text: String) -> [UInt8] {
        Base64.text(Array(text.utf8)).utf8.filter { $0 != UInt8(ascii: "=") }
    }
}

/// A negative reply of an SMTP server.
package struct MailRefusal: Sendable {
    package enum Step: Equatable, Sendable {
        case connection, authentication, sender, message
        case recipient(String)
    }

    package let step: Step
    /// The status and the text of the reply, as one line. It may quote the password.
    package let reply: [UInt8]

    package var isPermanent: Bool { reply.first == UInt8(ascii: "5") }
    package var recipient: String? { if case .recipient(let address) = step { address } else { nil } }
}

/// What an SMTP server has decided about a message.
package struct MailOutcome: Sendable {
    /// Whether the server has accepted the message for the recipients that it has not refused.
    package let isAccepted: Bool
    /// The negative replies, in the order of their arrival.
    package let refusals: [MailRefusal]
}

/// Follows the replies of one connection, and limits the time for each of its phases.
struct SMTPDialogue {
    private enum Phase {
        /// Everything before the message is sent. Giving up here cannot cause a duplicate.
        case setup
        case confirmation
        /// The outcome is known, and the reply to QUIT does not change it.
        case closing(isAccepted: Bool)
    }

    /// Longer than the timeout of a webhook, because mail servers delay their greeting.
    private static let setupSeconds = 20
    /// A server delivers a message even if the client stops waiting for the confirmation, so each retry would be a
    /// duplicate. RFC 5321 recommends this limit in section 4.5.3.2.6.
    private static let confirmationSeconds = 600
    /// libcurl's own timeout does not cover its wait for the reply to QUIT.
    private static let closingSeconds = 2
    static let totalSeconds = setupSeconds + confirmationSeconds + closingSeconds
    /// Further lines of a reply are ignored. No line is cut, because half a password would escape redaction.
    private static let replyBytesMax = 512
    private static let statusLength = 3

    private(set) var deadline: ContinuousClock.Instant
    private let recipients: [String]
    private var phase = Phase.setup
    private var refusals: [MailRefusal] = []
    /// What the next replies refer to. The last step has any number of them.
    private var steps: ArraySlice<MailRefusal.Step> = [.connection]
    private var reply: [UInt8] = []

    init(recipients: [String], at now: ContinuousClock.Instant) {
        self.recipients = recipients
        deadline = now + .seconds(Self.setupSeconds)
    }

    /// The server's decision; nil if the connection has ended without one.
    var outcome: MailOutcome? {
        if case .closing(let isAccepted) = phase { return MailOutcome(isAccepted: isAccepted, refusals: refusals) }
        guard let last = refusals.last else { return nil }
        let explainsDisconnect = last.step == .connection || last.reply.starts(with: "421".utf8)
        return explainsDisconnect ? MailOutcome(isAccepted: false, refusals: refusals) : nil
    }

    /// The error for a deadline that has passed without an outcome.
    var timeoutCause: String {
        if case .setup = phase { return "the mail server was not ready within \(Self.setupSeconds) seconds" }
        return "the mail server did not confirm the message within \(Self.confirmationSeconds) seconds"
    }

    mutating func beginTransaction() {
        // An old server refuses EHLO, and then accepts HELO.
        refusals = []
        phase = .setup
        steps = ArraySlice([.sender] + recipients.map(MailRefusal.Step.recipient) + [.message])
    }

    mutating func receive(line: [UInt8], at now: ContinuousClock.Instant) {
        if case .closing = phase { return }
        if reply.isEmpty { reply += line.prefix(Self.statusLength) }
        if reply.count < Self.replyBytesMax {
            reply.append(UInt8(ascii: " "))
            reply += line.dropFirst(Self.statusLength + 1)
        }
        let isContinued = line.dropFirst(Self.statusLength).first == UInt8(ascii: "-")
        guard !isContinued, let step = steps.first else { return }
        if steps.count > 1 { steps.removeFirst() }
        handleReply(to: step, at: now)
        reply = []
    }

    private mutating func handleReply(to step: MailRefusal.Step, at now: ContinuousClock.Instant) {
        let isPositive = reply.starts(with: "2".utf8)
        let isNegative = reply.starts(with: "4".utf8) || reply.starts(with: "5".utf8)
        let refusal = MailRefusal(step: step, reply: reply)
        switch (step, phase) {
        case (.connection, _):
            if isNegative { refusals = [refusal] }
            if reply.starts(with: "334".utf8) { steps = [.authentication] }
        case (.authentication, _), (.sender, _):
            if isNegative { fail(with: refusal, at: now) }
        case (.recipient, _):
            guard !isPositive else { return }
            refusals.append(refusal)
            if refusals.count == recipients.count { close(isAccepted: false, at: now) }
        case (.message, .setup):
            guard reply.starts(with: "354".utf8) else { return fail(with: refusal, at: now) }
            phase = .confirmation
            deadline = now + .seconds(Self.confirmationSeconds)
        case (.message, _):
            guard isPositive else { return fail(with: refusal, at: now) }
            close(isAccepted: true, at: now)
        }
    }

    private mutating func fail(with refusal: MailRefusal, at now: ContinuousClock.Instant) {
        refusals.append(refusal)
        close(isAccepted: false, at: now)
    }

    private mutating func close(isAccepted: Bool, at now: ContinuousClock.Instant) {
        phase = .closing(isAccepted: isAccepted)
        deadline = now + .seconds(Self.closingSeconds)
    }
}
