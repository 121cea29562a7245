// E-mail through libcurl's SMTP client (RFC 5321). Its errors omit the server's reason, so the replies are read here.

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
}

/// A negative reply of an SMTP server.
package struct MailRefusal: Sendable {
    package enum Step: Equatable, Sendable {
        case connection, authentication, sender, message
        case recipient(String)
    }

    package let step: Step
    /// Its first line, which begins with the status.
    package let reply: [UInt8]
    /// Whether the server has accepted the message for other recipients.
    package internal(set) var isPartial = false

    package var isPermanent: Bool { reply.first == UInt8(ascii: "5") }
}

/// Follows the replies of one connection.
struct SMTPDialogue {
    /// The latest one that matters.
    private(set) var refusal: MailRefusal?
    private let recipients: [String]
    /// What the next replies refer to. The last step has any number of them.
    private var steps: ArraySlice<MailRefusal.Step> = [.connection]
    private var firstLine: [UInt8]?
    /// The reply to QUIT does not change the outcome.
    private var isDecided = false
    /// libcurl's timeout does not cover its wait for the reply to QUIT. This one is later, so that it ends only that.
    private let quitDeadline: ContinuousClock.Instant

    init(_ envelope: MailEnvelope, timeout: Double) {
        recipients = envelope.recipients
        quitDeadline = .now + .seconds(timeout + 2)
    }

    var mustAbort: Bool { isRecipientDeferred || .now > quitDeadline }

    /// libcurl skips every refused recipient. One that is only deferred, as by greylisting, would then never get the
    /// message, so the attempt must end before anybody gets it.
    private var isRecipientDeferred: Bool {
        guard let refusal, case .recipient = refusal.step else { return false }
        return !refusal.isPermanent
    }

    mutating func beginTransaction() {
        // An old server refuses EHLO, and then accepts HELO.
        refusal = nil
        isDecided = false
        steps = ArraySlice([.sender] + recipients.map(MailRefusal.Step.recipient) + [.message])
    }

    mutating func receive(line: [UInt8]) {
        let reply = firstLine ?? line
        let isContinued = line.dropFirst(3).first == UInt8(ascii: "-")
        firstLine = isContinued ? reply : nil
        guard !isContinued, !isDecided, let step = steps.first else { return }
        if steps.count > 1 { steps.removeFirst() }
        let isNegative = reply.starts(with: "4".utf8) || reply.starts(with: "5".utf8)
        if isNegative {
            // The text may quote the encoded password.
            let codes = reply.prefix { "0123456789.- ".utf8.contains($0) }
            refusal = MailRefusal(step: step, reply: step == .authentication ? Array(codes) : reply)
        }
        switch step {
        case .connection:
            if reply.starts(with: "334".utf8) { steps = [.authentication] }
        case .authentication, .sender:
            isDecided = isNegative
        case .recipient:
            isDecided = isRecipientDeferred
        case .message:
            isDecided = !reply.starts(with: "354".utf8)
        }
    }
}
