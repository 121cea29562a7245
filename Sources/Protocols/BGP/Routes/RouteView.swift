// A neighbour's table at one moment, for lookups by any thread, and to be sent to other nodes.

package import Bytes

package final class RouteView: Sendable {
    private let ipv4: PrefixTable<UInt32>
    private let ipv6: PrefixTable<UInt128>
    private let ipv4Ranges: PrefixRanges<UInt32>
    private let ipv6Ranges: PrefixRanges<UInt128>
    private let words: Slab<UInt32>
    /// Whether there is a prefix with several routes.
    let hasAlternatives: Bool

    package struct Match: BitwiseCopyable {
        /// Length of the prefix. Unit: bits.
        package let length: UInt8
        /// Where its route is.
        fileprivate let place: UInt32
    }

    init(_ ipv4: PrefixTable<UInt32>, _ ipv6: PrefixTable<UInt128>, _ words: [UInt32]) {
        (self.ipv4, self.ipv6) = (ipv4, ipv6)
        ipv4Ranges = PrefixRanges(ipv4) { RouteStore.isBetter($0, $1) { words[$0] } }
        ipv6Ranges = PrefixRanges(ipv6) { RouteStore.isBetter($0, $1) { words[$0] } }
        hasAlternatives = ipv4.count > ipv4.prefixCount || ipv6.count > ipv6.prefixCount
        var copy = Slab<UInt32>()
        copy.reserve(words.count, inLargePages: true)
        for word in words { copy.append(word) }
        self.words = copy
    }

    // MARK: Finding routes

    /// The longest prefix that contains an address.
    package func match(_ address: IPAddress) -> Match? {
        let match =
            address.isIPv6 ? ipv6Ranges.match(address.bits) : ipv4Ranges.match(UInt32(truncatingIfNeeded: address.low))
        return match.map { Match(length: $0.length, place: $0.value) }
    }

    /// The same where a neighbour has several routes to a prefix: one whose next hop is right, else the best.
    func match(_ address: IPAddress, by isRight: (IPAddress) -> Bool) -> Match? {
        guard let match = match(address), let prefix = AddressPrefix(address, length: Int(match.length)) else {
            return nil
        }
        return places(of: prefix).first { RouteReading(self, at: $0).nextHop.map(isRight) ?? false }
            .map { Match(length: match.length, place: $0) } ?? match
    }

    /// The route to a prefix itself.
    package func match(_ prefix: AddressPrefix) -> Match? {
        places(of: prefix).first.map { Match(length: UInt8(prefix.length), place: $0) }
    }

    /// The longest prefix around one, or that one itself.
    package func announced(around prefix: AddressPrefix) -> AddressPrefix? {
        (0...prefix.length).reversed().lazy.compactMap { AddressPrefix(prefix.address, length: $0) }.first {
            self.match($0) != nil
        }
    }

    /// The best route first.
    private func places(of prefix: AddressPrefix) -> [UInt32] {
        let length = UInt8(prefix.length)
        let places =
            prefix.address.isIPv6
            ? ipv6.entries(prefix.address.bits, length).map(\.value)
            : ipv4.entries(UInt32(truncatingIfNeeded: prefix.address.low), length).map(\.value)
        return places.ordered { RouteStore.isBetter($0, $1, word: word) }
    }

    /// All longer prefixes inside of one, each once.
    package func prefixes(inside prefix: AddressPrefix) -> Set<AddressPrefix> {
        var found: Set<AddressPrefix> = []
        let length = UInt8(prefix.length)
        if prefix.address.isIPv6 {
            let entry = PrefixTable.Entry(bits: prefix.address.bits, value: 0, length: length)
            ipv6.forEachInside(entry) { entry in RoutedPrefix(ipv6: entry).map { _ = found.insert($0.prefix) } }
        } else {
            let entry = PrefixTable.Entry(
                bits: UInt32(truncatingIfNeeded: prefix.address.low), value: 0, length: length)
            ipv4.forEachInside(entry) { entry in RoutedPrefix(ipv4: entry).map { _ = found.insert($0.prefix) } }
        }
        return found
    }

    // MARK: Reading them

    package func reading(_ match: Match) -> RouteReading { RouteReading(self, at: match.place) }

    /// An AS number or a community, by its place in the reading.
    package func word(_ place: Int) -> UInt32 { words[place] }

    package func route(_ match: Match) -> LearnedRoute { route(at: match.place) }

    private func route(at place: UInt32) -> LearnedRoute {
        let reading = RouteReading(self, at: place)
        var route = LearnedRoute()
        route.path = reading.path.map(word)
        route.communities = reading.communities.map(word)
        (route.localPreference, route.nextHop) = (reading.localPreference, reading.nextHop)
        return route
    }

    // MARK: Sending all of them

    /// What makes an empty table this one: each route once, with its prefixes.
    /// - Parameter countMax: routes in each part.
    package func forEachPart(of countMax: Int, _ body: ([RouteChange]) async throws -> Void) async rethrows {
        try await forEachPart(of: countMax, ipv4.entriesByValue, RoutedPrefix.init(ipv4:), body)
        try await forEachPart(of: countMax, ipv6.entriesByValue, RoutedPrefix.init(ipv6:), body)
    }

    private func forEachPart<Bits>(
        of countMax: Int, _ entries: [PrefixTable<Bits>.Entry], _ prefix: (PrefixTable<Bits>.Entry) -> RoutedPrefix?,
        _ body: ([RouteChange]) async throws -> Void
    ) async rethrows {
        var part: [RouteChange] = []
        var last: UInt32?
        for entry in entries {
            guard let prefix = prefix(entry) else { continue }
            if entry.value != last {
                if part.count == countMax {
                    try await body(part)
                    part = []
                }
                part.append(RouteChange())
                part[part.count - 1].route = route(at: entry.value)
                last = entry.value
            }
            part[part.count - 1].announced.append(prefix)
        }
        if !part.isEmpty { try await body(part) }
    }
}
