// Finds the `USER:PASSWORD@` of URLs in settings, which no dump and no message may show.

/// Everything between `://` (or the start, without a scheme) and the last `@`, inclusive: a password may contain any
/// delimiter.
private func credentials(in text: String) -> Range<String.Index>? {
    let scalars = text.unicodeScalars
    guard let at = scalars.lastIndex(of: "@"), scalars[..<at].contains(":") else { return nil }
    return
        (scalars[..<at].firstRange(of: "://".unicodeScalars)?.upperBound ?? scalars.startIndex)..<scalars.index(
            after: at)
}

func hasCredentials(_ text: String) -> Bool { credentials(in: text) != nil }

/// An `@` in the path stays.
func withoutCredentials(_ url: String) -> String {
    var scalars = url.unicodeScalars
    guard let start = credentials(in: url)?.lowerBound,
        let at = scalars[start...].prefix(while: { $0 != "/" }).lastIndex(of: "@")
    else {
        return url
    }
    scalars.removeSubrange(start...at)
    return String(scalars)
}

/// The text without credentials, and without what follows the host of a URL: that is the secret of a webhook.
func redacted(_ text: String) -> String {
    var scalars = text.unicodeScalars
    if let range = credentials(in: text) { scalars.replaceSubrange(range, with: "…@".unicodeScalars) }
    guard let host = scalars.firstRange(of: "://".unicodeScalars)?.upperBound,
        let end = scalars[host...].firstIndex(where: "/?#".unicodeScalars.contains)
    else { return String(scalars) }
    return String(scalars[...end]) + "…"
}
