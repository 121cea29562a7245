// Reads a route out of the attributes of an update. ``ReceivedUpdate`` handles malformed ones; here they are skipped.

internal import Bytes

extension LearnedRoute {
    mutating func take(_ code: UInt8, _ value: MessageReader, _ terms: ReceivedUpdate.Terms) {
        var value = value
        switch code {
        case RouteAttributes.Code.path: path = LearnedRoute.path(&value, fourOctets: terms.hasFourOctetNumbers)
        case RouteAttributes.Code.fourOctetPath where !terms.hasFourOctetNumbers:
            // Whoever knew only two octets has left the full numbers here (RFC 6793 section 4.2.3).
            let full = LearnedRoute.path(&value, fourOctets: true)
            if full.count <= path.count { path = path.dropLast(full.count) + full }
        case RouteAttributes.Code.nextHop: nextHop = IPAddress(nextHop: value)
        case RouteAttributes.Code.localPreference: if terms.isInternal { localPreference = try? value.uint32() }
        case RouteAttributes.Code.communities:
            communities = []
            while let community = try? value.uint32() { communities.append(community) }
        default: break
        }
    }

    /// Without the members of confederations, which are nobody's business outside of them (RFC 5065).
    private static func path(_ value: inout MessageReader, fourOctets: Bool) -> [UInt32] {
        var path: [UInt32] = []
        var endsInSet = false
        while let type = try? value.uint8(), let count = try? value.uint8() {
            for _ in 0..<count {
                guard let system = fourOctets ? try? value.uint32() : (try? value.uint16()).map(UInt32.init) else {
                    return path
                }
                if type <= 2 { path.append(system) }
            }
            if type <= 2 { endsInSet = type == 1 }
        }
        return endsInSet ? path + [noOrigin] : path
    }
}

extension IPAddress {
    /// Reads the first address: a second one for IPv6 is only for the same link (RFC 2545 section 3).
    init?(nextHop value: MessageReader) {
        var value = value
        guard let first = try? value.uint32() else { return nil }
        guard let second = try? value.uint32(), let third = try? value.uint32(), let fourth = try? value.uint32() else {
            self.init(v4: first)
            return
        }
        self.init(v6High: UInt64(first) << 32 | UInt64(second), low: UInt64(third) << 32 | UInt64(fourth))
    }
}
