// `weir dns`: the records with which host agents find their collectors (DNS service discovery, RFC 6763), as lines of a zone
// file. Agents such as hsflowd query their own domain for `_sflow._udp`: SRV has the collector's name and port, TXT the
// sampling parameters.

internal import Settings

struct ServiceRecords {
    private let settings: Settings

    init(_ settings: Settings) { self.settings = settings }

    var text: String {
        let owner = "_sflow._udp" + (settings.domain.map { ".\($0)." } ?? "")
        // hsflowd sends to every collector whatever its priority, so the records claim no order.
        let collectors = settings.collectors.map { line(owner, "SRV", "0 0 \($0.port) \(absolute($0.host))") }
        let parameters = (["txtvers=1"] + sampling + ["polling=\(settings.polling)"]).map { "\"\($0)\"" }
        return collectors.joined() + line(owner, "TXT", parameters.joined(separator: " "))
    }

    /// hsflowd derives the rate of an interface from its speed, unless the ratio is 0. That remains the default.
    private var sampling: [String] {
        let isRateSet: Bool = settings.origin(of: \.rate) != .default
        return ["sampling=\(settings.rate)"] + (isRateSet ? ["sampling.bps_ratio=0"] : [])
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
