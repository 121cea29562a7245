// A summary describes a fault while it lasts. After its end, "is down" would be wrong.

/// Add the verbs of a new summary here. A verb that can also be a noun needs a second word.
private let pastForms: [String: String] = [
    "has stopped": "stopped", "have stopped": "stopped", "has lost": "lost", "has gone": "went",
    "may be": "may have been", "pauses start": "pauses started", "neighbors report": "neighbors reported",
    "counters show": "counters showed", "flows share": "flows shared", "account for": "accounted for",
    "match the": "matched the", "drops most": "dropped most", "agent drops": "agent dropped",
    "agent limits": "agent limited", "discards what": "discarded what", "hosts send": "hosts sent", "is": "was",
    "are": "were", "has": "had", "have": "had", "do": "did", "does": "did", "arrives": "arrived", "carries": "carried",
    "counts": "counted", "denies": "denied", "forwards": "forwarded", "loses": "lost", "receives": "received",
    "reports": "reported", "runs": "ran", "sends": "sent", "takes": "took", "transmits": "transmitted",
]

extension String {
    /// Replaces only entire words, which leaves names such as `is-leaf1` alone. Advice at the end is omitted.
    var inPastTense: String {
        var words = split(separator: " ", omittingEmptySubsequences: false)[...]
        let advice = words.indices.dropFirst().last { words[$0] == "check" && words[$0 - 1].endsClause }
        if let advice {
            words = words[..<advice]
            words[advice - 1].removeLast()
        }
        // The first word is a name or an article.
        var result = [String(words.removeFirst())]
        while !words.isEmpty {
            if words.count > 1, let phrase = pastForm(of: words.prefix(2).joined(separator: " ")[...]) {
                result.append(phrase)
                words.removeFirst(2)
            } else {
                let word = words.removeFirst()
                result.append(pastForm(of: word) ?? String(word))
            }
        }
        return result.joined(separator: " ")
    }
}

private func pastForm(of phrase: Substring) -> String? {
    guard phrase.endsClause else { return pastForms[String(phrase)] }
    return pastForms[String(phrase.dropLast())].map { $0 + phrase.suffix(1) }
}

extension Substring {
    fileprivate var endsClause: Bool { last == ":" || last == ";" }
}
