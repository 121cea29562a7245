// An alert as a plain-text e-mail (RFC 5322). Names come from users and devices, so they are always encoded: none can
// start a header field or end the message.

internal import Definitions
internal import Timestamps

extension Incident {
    private static let topicBytesMax = 200

    func mail(_ status: AlertStatus, to name: String, _ destination: MailDestination, at now: Int64) -> String {
        // The ID depends only on the state that is reported, so that mail systems recognize a repetition.
        let thread = "weir-" + String(stableHash("\(id) \(name)"), radix: 16)
        let domain = destination.sender.drop { $0 != "@" }
        let root = "<\(thread)\(domain)>"
        var fields = [
            "Date: \(MailText.date(now))",
            "From: Weir <\(destination.sender)>",
            "To: \(destination.recipients.joined(separator: ",\r\n "))",
        ]
        if let update = updateName(status) {
            fields += [
                "Subject: \(MailText.headerValue("Re: \(mailSubject)"))",
                "Message-ID: <\(thread).\(update)\(domain)>",
                "In-Reply-To: \(root)",
                "References: \(root)",
            ]
        } else {
            fields += ["Subject: \(MailText.headerValue(mailSubject))", "Message-ID: \(root)"]
        }
        fields += [
            "X-Weir-Status: \(status.rawValue)",
            "X-Weir-Severity: \(severity.rawValue)",
            // Suppresses out-of-office replies (RFC 3834).
            "Auto-Submitted: auto-generated",
            "MIME-Version: 1.0",
            "Content-Type: text/plain; charset=utf-8",
            "Content-Transfer-Encoding: quoted-printable",
        ]
        var body = [title(status), summary] + details(status)
        body += ["", "Start: \(Timestamp.text(start))"]
        if status == .resolved, let end { body.append("End: \(Timestamp.text(end))") }
        body.append(url)
        let lines = fields + [""] + body.map(MailText.quotedPrintable)
        return lines.joined(separator: "\r\n") + "\r\n"
    }

    /// Distinguishes the later messages of a thread; nil for the incident's initial state.
    private func updateName(_ status: AlertStatus) -> String? {
        guard status == .firing else { return reopened == nil ? status.rawValue : "\(status.rawValue).\(revision)" }
        let change = severities.dropFirst().last.map { "\($0.severity.rawValue).\($0.time / 1_000_000)" }
        return revision == 0 ? change : "\(change ?? "update").\(revision)"
    }

    /// Some mail clients thread by subject, so it is unique to the incident and has nothing that changes.
    private var mailSubject: String {
        let device = labels["node"] ?? labels["agent"] ?? labels["target"]
        let location = [device, labels["port"]].compactMap(\.self).joined(separator: " ")
        let topic = location.isEmpty ? rule.name : "\(rule.name) on \(location)"
        return "[Weir] \(topic.shortened(to: Incident.topicBytesMax)) (\(id))"
    }
}

private enum MailText {
    /// Encoded lines have at most 76 characters. These limits leave room for the delimiters and the field's name.
    private static let bodyLineMax = 75, encodedWordMax = 54
    private static let months = ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"]

    /// RFC 5322, section 3.3.
    static func date(_ nanoseconds: Int64) -> String {
        let parts = Timestamp.text(nanoseconds).split(whereSeparator: { "-T.".contains($0) })
        let month = months[(Int(parts[1]) ?? 1) - 1]
        return "\(parts[2]) \(month) \(parts[0]) \(parts[3]) +0000"
    }

    /// RFC 2047. Text that looks like an encoded word is encoded too, or the reader would decode it.
    static func headerValue(_ text: String) -> String {
        let line = text.singleLine
        if line.allSatisfy(\.isASCII), !line.contains("=?") { return line }
        return encoded(line, escaping: "=?_ ", lengthMax: encodedWordMax)
            .map { "=?utf-8?Q?\($0)?=" }
            .joined(separator: "\r\n ")
    }

    /// One line of the body (RFC 2045, section 6.7).
    static func quotedPrintable(_ text: String) -> String {
        var line = text.singleLine
        while line.unicodeScalars.last == " " { line.unicodeScalars.removeLast() }
        return encoded(line, escaping: "=", lengthMax: bodyLineMax).joined(separator: "=\r\n")
    }

    /// Splits only between Unicode scalars, because each encoded word must be valid UTF-8.
    private static func encoded(_ line: String, escaping special: String, lengthMax: Int) -> [String] {
        var pieces: [String] = []
        var piece = ""
        for scalar in line.unicodeScalars {
            var code = String(scalar)
            if !scalar.isASCII || special.unicodeScalars.contains(scalar) {
                code = code.utf8.map { "=" + String($0, radix: 16, uppercase: true) }.joined()
            }
            if piece.utf8.count + code.utf8.count > lengthMax {
                pieces.append(piece)
                piece = ""
            }
            piece += code
        }
        return pieces + [piece]
    }
}
