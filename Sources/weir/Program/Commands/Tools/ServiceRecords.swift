// `weir dns`: the records with which host agents find their collectors (DNS service discovery, RFC 6763), as lines of a zone
// file. Agents such as hsflowd query their own domain for `_sflow._udp`: SRV has the collector's name and port, TXT the
// sampling parameters.

internal import Settings

struct ServiceRecords {
    private let settings: Settings

    init(_ settings: Settings) { self.settings = settings }

    var text: String {
        let owner = "_sflow._udp" + (settings.domain.map { ".\($0)." } ?? "")
        // A lower number means a higher priority (RFC 2782).
        let places = settings.collectors.enumerated().map { number, collector in
            line(owner, "SRV", "\(10 * number) 0 \(collector.port) \(absolute(collector.host))")
        }
        let parameters = ["txtvers=1", "sampling=\(settings.rate)", "polling=\(settings.polling)"].map { "\"\($0)\"" }
        return places.joined() + line(owner, "TXT", parameters.joined(separator: " "))
    }

    private func line(_ owner: String, _ type: String, _ data: String) -> String {
        "\(owner) \(settings.ttl) IN \(type) \(data)\n"
    }

    /// Ends a name with a dot, which makes it absolute, if it contains one; a name without dots is relative to the zone of the
    /// records.
    private func absolute(_ host: String) -> String {
        host.contains(".") && !host.hasSuffix(".") ? host + "." : host
    }
}
