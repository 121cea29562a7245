// The name in EHLO. RFC 5321 requires a fully qualified one (section 2.3.5), and strict servers enforce that. libcurl
// takes it from the path of the URL, and would otherwise send the host name without its domain.

internal import Definitions

extension MailDestination {
    /// The URL with a name for EHLO, unless it has one. The sender's domain completes a host name that has no domain,
    /// as in a container.
    func url(greetingAs hostName: String) -> String {
        let parts = url.split(separator: "/")
        let hasOnlySchemeAndHost = parts.count == 2
        guard hasOnlySchemeAndHost else { return url }
        let valid = hostName.filter { $0.isASCII && ($0.isLetter || $0.isNumber || "-.".contains($0)) }
        var labels = valid.split(separator: ".")
        if labels.count < 2 { labels += sender.split(separator: "@").suffix(1) }
        return "\(parts[0])//\(parts[1])/\(labels.joined(separator: "."))"
    }
}
