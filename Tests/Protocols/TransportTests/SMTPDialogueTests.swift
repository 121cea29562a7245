// The outcomes and deadlines of an SMTP connection, with the time passed in.

import Testing

@testable import OutboundHTTP

@Suite struct SMTPDialogueTests {
    private let start = ContinuousClock.now

    /// The dialogue for two recipients, after the sender was accepted and these replies have arrived.
    private func dialogue(_ replies: String...) -> SMTPDialogue {
        var dialogue = SMTPDialogue(recipients: ["a@example.com", "b@example.com"], at: start)
        dialogue.beginTransaction()
        for line in ["250 OK"] + replies { dialogue.receive(line: Array(line.utf8), at: start) }
        return dialogue
    }

    @Test func onlyTheConfirmationMayTakeMinutes() {
        #expect(dialogue("250", "250").deadline == start + .seconds(20))
        #expect(dialogue("250", "250", "354").deadline == start + .seconds(600))
        #expect(dialogue("250", "250", "354", "250").deadline == start + .seconds(2))
        let envelope = MailEnvelope(sender: "", recipients: [], user: nil, password: nil, requiresTLS: false)
        #expect(OutboundRequest("smtp://127.0.0.1", envelope: envelope, message: []).timeout > 620)
    }

    @Test func nobodyHasAMessageUntilItIsConfirmed() {
        #expect(dialogue("452 Full", "250", "354").outcome == nil)
        #expect(dialogue("452 Full", "250", "354", "451 Later", "221").outcome?.isAccepted == false)
        #expect(dialogue("452 Full", "550 Unknown", "221").outcome?.isAccepted == false)
        #expect(dialogue("250", "421 Closing").outcome?.isAccepted == false)
        let partial = dialogue("452-Mailbox", "452 full", "250", "354", "250", "421").outcome
        #expect(partial?.isAccepted == true)
        #expect(partial?.refusals.map(\.recipient) == ["a@example.com"])
        #expect(partial?.refusals.first?.reply == Array("452 Mailbox full".utf8))
    }
}
