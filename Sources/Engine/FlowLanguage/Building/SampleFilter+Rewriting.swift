// Derives filters from a user's, whose keys only the parser and the compiler can find.

internal import Bytes

extension SampleFilter {
    /// The keys of each end of a packet, apart from its MAC address.
    private static func keyNames(at end: PacketEnd) -> [String] {
        ["ip\(end)", "ip6\(end)", "tcp\(end)port", "udp\(end)port", "sctp\(end)port"]
    }

    /// Selects the responses to the packets.
    package var mirrored: SampleFilter {
        let sources: [String] = Self.keyNames(at: .source) + ["macsource"]
        let destinations: [String] = Self.keyNames(at: .destination) + ["macdestination"]
        let opposites = Dictionary(uniqueKeysWithValues: zip(sources + destinations, destinations + sources))
        return replacingKeys { name in
            if let key = EndKey(name: name) { return EndKey(key.field.opposite, at: key.level).name }
            let stem = String(name.prefix { $0 != "." })
            return opposites[stem].map { $0 + name.dropFirst(stem.count) }
        }
    }

    /// Also selects the packets while they are in a tunnel.
    /// - Parameter networks: the addresses or prefixes at the ends of the path, as far as they are given.
    package func followingTunnels(between networks: [PacketEnd: [String]]) -> SampleFilter {
        // A tunnel has no TCP or SCTP header of its own.
        let hidden: [String] =
            PacketEnd.allCases.flatMap(Self.keyNames).filter { $0.hasPrefix("ip") || $0.hasPrefix("udp") }
            + ["ipprotocol", "ip6nexthdr", "ipdscp", "ip6dscp"]
        let inner: SampleFilter = replacingKeys { name in
            guard let key = EndKey(name: name) else {
                return hidden.contains(name) ? name + HeaderPosition.inner.rawValue : nil
            }
            return key.level == .outer || key.level == .host ? EndKey(key.field, at: .inner).name : nil
        }
        guard inner.text != text else { return self }
        // All of VXLAN is UDP. So the filter applies to a tunnel's header only if the addresses do.
        let endpoints: [SampleFilter] = PacketEnd.allCases.flatMap { end in
            [IPVersion.v6, .v4].flatMap { Self.comparisons(with: networks[end] ?? [], of: $0, at: end, in: [.tunnel]) }
        }
        return and(endpoints.isEmpty ? nil : .any(endpoints)).or(inner)
    }

    /// Whether it selects by the addresses of the first header, and not by the innermost ones.
    package var selectsHosts: Bool {
        // An exclusion selects no host.
        let inclusions: [Range<Int>] = comparisons.filter { !$0.isNegated }.map(\.range)
        let mentions: [KeyMention] = FlowDefinition(where: self).mentions.filter { $0.part == .filter }
        let names: [String] = mentions.filter { key in inclusions.contains { $0.contains(key.position) } }.map(\.name)
        let outer: [String] = PacketEnd.allCases.flatMap { end in ["ip", "ip6", "", "host"].map { $0 + end.rawValue } }
        let headers = Set(names.compactMap { HeaderPosition(rawValue: String($0.drop { $0 != "." })) })
        // A match expression compares an address with all three headers, which says nothing about its level.
        let selectsGuests: Bool = headers.contains(.inner) || headers.contains(.second) && !headers.contains(.third)
        return names.contains(where: outer.contains) && !selectsGuests
    }

    /// The filter as if one of its own comparisons were always true.
    func ignoring(_ comparison: Comparison) -> SampleFilter {
        var bytes: [UInt8] = Array(text.utf8)
        bytes.replaceSubrange(comparison.range, with: Self.always.text.utf8)
        return SampleFilter(written: String(decoding: bytes, as: UTF8.self))
    }

    /// nil if it is blank or invalid.
    var condition: Condition? {
        guard var reader = try? FilterReader(text) else { return nil }
        return try? reader.read()
    }

    var comparisons: [Comparison] { condition?.comparisons ?? [] }

    private func replacingKeys(_ replacement: (String) -> String?) -> SampleFilter {
        SampleFilter(written: FlowDefinition.replacingKeys(inFilter: text) { replacement($0.name) })
    }
}

extension Condition {
    fileprivate var comparisons: [Comparison] {
        switch self {
        case .compare(let comparison): [comparison]
        case .all(let conditions), .any(let conditions): conditions.flatMap(\.comparisons)
        case .not(let condition): condition.comparisons
        }
    }
}
