// The SMTP server, sender and recipients of a destination with the format `email`.

internal import JSON

package struct MailDestination: Hashable, Sendable {
    /// `smtp://` or `smtps://`. A path is the name with which Weir greets the server.
    package let url: String
    package let sender: String
    package let recipients: [String]
    package let user: String?
    package let requiresTLS: Bool

    static let members = ["from", "to", "user", "password", "tls"]
    /// What every server must accept (RFC 5321, section 4.5.3.1).
    private static let recipientsMax = 100, addressBytesMax = 254

    init(url: String, _ members: MemberReader) throws(DefinitionError) {
        guard MailDestination.isAlphanumeric(url[...], or: "-._:/[]") else {
            throw DefinitionError(
                .badValue, at: "url", "expected HOST:PORT after the scheme; credentials belong in user and password")
        }
        self.url = url
        sender = try members.requiredText("from", meaning: "the sender's e-mail address")
        try MailDestination.checkAddress(sender, at: "from")
        recipients = try members.list("to", countMax: MailDestination.recipientsMax)
        guard !recipients.isEmpty else {
            throw DefinitionError(.missing, at: "to", "missing; expected the recipients' e-mail addresses")
        }
        for (index, recipient) in recipients.enumerated() {
            try MailDestination.checkAddress(recipient, at: "to[\(index)]")
        }
        user = try MailDestination.credential("user", in: members)
        requiresTLS = try members.flag("tls") ?? true
        if !requiresTLS, url.hasPrefix("smtps://") {
            throw DefinitionError(.badValue, at: "tls", "smtps:// always uses TLS")
        }
        if !requiresTLS, user != nil {
            throw DefinitionError(.badValue, at: "tls", "authentication requires TLS")
        }
    }

    /// It is stored as `key`, the member that is encrypted and left out of responses.
    func password(in members: MemberReader) throws(DefinitionError) -> String? {
        let password = try MailDestination.credential(
            members.value("password") == nil ? "key" : "password", in: members)
        if user != nil, password == nil {
            throw DefinitionError(.missing, at: "password", "missing; with a user, it is required in every PUT")
        }
        if user == nil, password != nil {
            throw DefinitionError(.missing, at: "user", "missing; a password requires a user")
        }
        return password
    }

    func addMembers(to object: inout JSONObject) {
        object.set("from", .string(sender))
        object.set("to", .array(recipients.map(JSONValue.string)))
        if let user { object.set("user", .string(user)) }
        object.set("tls", .bool(requiresTLS))
    }

    private static func credential(_ name: String, in members: MemberReader) throws(DefinitionError) -> String? {
        guard let text = try members.text(name), !text.isEmpty else { return nil }
        guard text.utf8.allSatisfy({ $0 >= 0x20 }) else {
            throw DefinitionError(.badValue, at: name, "must not contain control characters")
        }
        return text
    }

    /// Accepts only what needs no quoting in an SMTP command or a header field (RFC 5322, section 3.2.3).
    private static func checkAddress(_ address: String, at place: String) throws(DefinitionError) {
        try checkLength(address, at: place, bytesMax: addressBytesMax)
        let parts = address.split(separator: "@", omittingEmptySubsequences: false)
        guard parts.count == 2, isAlphanumeric(parts[0], or: ".!#$%&'*+-/=^_`{|}~"), isAlphanumeric(parts[1], or: ".-")
        else {
            throw DefinitionError(
                .badValue, at: place, "expected an ASCII address such as noc@example.com, without a display name")
        }
    }

    private static func isAlphanumeric(_ text: Substring, or punctuation: String) -> Bool {
        !text.isEmpty && text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || punctuation.contains($0)) }
    }
}
