// Suggests the intended key or function for an unknown one.

internal import Bytes

enum KnownWords {
    static let hostAttributes = ["host_name", "machine_type", "os_name", "os_release", "uuid"].flatMap {
        [$0, "vir_" + $0]
    }

    /// Names that other tools use for some keys.
    private static let elsewhere: [String: [String]] = [
        "ipsource": ["srcip", "sourceip", "ipsrc", "src", "saddr"],
        "ipdestination": ["dstip", "destip", "destinationip", "ipdst", "dst", "daddr"],
        "ipprotocol": ["proto", "ipproto"], "macsource": ["srcmac", "smac", "ethsrc"],
        "macdestination": ["dstmac", "dmac", "ethdst"],
        "tcpsourceport": ["sport", "srcport", "tcpsport", "tcpsrcport"],
        "tcpdestinationport": ["dport", "dstport", "port", "tcpdport", "tcpdstport"],
        "ethernetprotocol": ["ethertype", "ethtype"], "frames": ["packets", "pkts", "packet"], "bytes": ["octets"],
        "inputifindex": ["ifindex", "inif", "input", "interface"], "outputifindex": ["outif", "output"],
        "vlan": ["vlanid"],
    ]
    private static let ours = elsewhere.reduce(into: [String: String]()) { ours, entry in
        for word in entry.value { ours[word] = entry.key }
    }

    /// A suggestion such as "; did you mean ipsource?", or an empty text.
    static func hint(key name: String, in part: FlowSyntaxError.Part) -> String {
        // The suffix of `ipsorce.1` selects another layer, so it is not part of the name.
        let stem = String(name.prefix { $0 != "." })
        let suffix = name.dropFirst(stem.count)
        if let key = ours[stem.lowercased().filter { $0 != "_" && $0 != "-" }] { return didYouMean([key + suffix]) }
        let isValue = part == .value || part == .values
        let keys =
            FlowKeys.all.filter { !isValue || $0.form == .number }.flatMap { [$0.name] + $0.aliases }
            + (isValue ? ["bps", "Bps"] : [])
        return didYouMean(closest(to: stem, among: keys).map { $0 + (FlowKeys.find($0 + suffix) == nil ? "" : suffix) })
    }

    static func hint(function name: String, in part: FlowSyntaxError.Part) -> String {
        let values = part == .value || part == .values ? ["rate", "avg", "count", "min", "max", "last"] : []
        return didYouMean(closest(to: name, among: KeyFunction.allCases.map(\.rawValue) + values))
    }
}

/// A word of a definition for messages: shortened, and without control characters.
func shownWord(_ word: String) -> String {
    let kept = word.unicodeScalars.prefix(64).map {
        $0.value < 0x20 || (0x7F...0x9F).contains($0.value) ? "\u{FFFD}" : Character($0)
    }
    return "'" + String(kept) + (word.unicodeScalars.count > 64 ? "…'" : "'")
}
