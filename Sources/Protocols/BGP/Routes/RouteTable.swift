// All that a neighbour has announced, kept current.

internal import Bytes

package struct RouteTable: Sendable {
    private var ipv4 = PrefixTable<UInt32>()
    private var ipv6 = PrefixTable<UInt128>()
    private var routes = RouteStore()
    /// Prefixes for which there was no room.
    private var refusedCount = 0
    /// Whether something has changed since the last view.
    package private(set) var isChanged = false

    /// Twice what the internet has.
    private static let prefixesMax = 2_500_000

    package init() {}

    package var count: Int { ipv4.count + ipv6.count }

    package var status: NeighborStatus.Table {
        .init(ipv4Count: ipv4.prefixCount, ipv6Count: ipv6.prefixCount, refusedCount: refusedCount)
    }

    /// Size of all routes together. Unit: words of 32 bits.
    var wordCount: Int { routes.words.count }

    package mutating func apply(_ change: RouteChange) {
        isChanged = true
        for prefix in change.withdrawn { remove(prefix) }
        announce(change.announced, change.route)
        if routes.isLoose { tighten() }
    }

    private mutating func announce(_ prefixes: [RoutedPrefix], _ route: LearnedRoute) {
        guard !prefixes.isEmpty else { return }
        guard count + prefixes.count <= RouteTable.prefixesMax, let place = routes.open(route) else {
            for prefix in prefixes { remove(prefix) }
            refusedCount += prefixes.count
            return
        }
        for prefix in prefixes { set(prefix, to: place) }
        routes.close(place)
    }

    private mutating func set(_ prefix: RoutedPrefix, to place: UInt32) {
        routes.keep(place)
        if let before = prefix.prefix.address.isIPv6
            ? ipv6.set(.init(ipv6: prefix), to: place) : ipv4.set(.init(ipv4: prefix), to: place)
        {
            routes.close(before)
        }
    }

    private mutating func remove(_ prefix: RoutedPrefix) {
        if let before = prefix.prefix.address.isIPv6
            ? ipv6.remove(.init(ipv6: prefix)) : ipv4.remove(.init(ipv4: prefix))
        {
            routes.close(before)
        }
    }

    private mutating func tighten() {
        let moved = routes.tighten()
        ipv4.forEach { $0.value = moved[$0.value] ?? $0.value }
        ipv6.forEach { $0.value = moved[$0.value] ?? $0.value }
    }

    // MARK: Sessions that end

    /// The session has ended: what is not announced again goes with ``removeStale(isIPv6:)``.
    package mutating func markStale() {
        ipv4.forEach { $0.isStale = true }
        ipv6.forEach { $0.isStale = true }
    }

    /// - Returns: what is gone with that.
    package mutating func removeStale(isIPv6: Bool) -> RouteChange {
        isChanged = true
        var change = RouteChange()
        var unused: [UInt32] = []
        if isIPv6 {
            ipv6.removeStale { entry in
                unused.append(entry.value)
                RoutedPrefix(ipv6: entry).map { change.withdrawn.append($0) }
            }
        } else {
            ipv4.removeStale { entry in
                unused.append(entry.value)
                RoutedPrefix(ipv4: entry).map { change.withdrawn.append($0) }
            }
        }
        for place in unused { routes.close(place) }
        if routes.isLoose { tighten() }
        return change
    }

    /// The table as it is now. Complexity: linear, some milliseconds for a million prefixes.
    package var view: RouteView { RouteView(ipv4, ipv6, routes.words) }

    /// The same, after which nothing counts as changed.
    package mutating func makeView() -> RouteView {
        isChanged = false
        return view
    }
}

extension PrefixTable.Key where Bits == UInt32 {
    init(ipv4 prefix: RoutedPrefix) {
        self.init(
            bits: UInt32(truncatingIfNeeded: prefix.prefix.address.low), length: UInt8(prefix.prefix.length),
            path: prefix.path)
    }
}

extension PrefixTable.Key where Bits == UInt128 {
    init(ipv6 prefix: RoutedPrefix) {
        self.init(bits: prefix.prefix.address.bits, length: UInt8(prefix.prefix.length), path: prefix.path)
    }
}

extension RoutedPrefix {
    init?(ipv4 entry: PrefixTable<UInt32>.Entry) { self.init(IPAddress(v4: entry.bits), entry.length, entry.path) }
    init?(ipv6 entry: PrefixTable<UInt128>.Entry) { self.init(IPAddress(bits: entry.bits), entry.length, entry.path) }

    private init?(_ address: IPAddress, _ length: UInt8, _ path: UInt32) {
        guard let prefix = AddressPrefix(address, length: Int(length)) else { return nil }
        self.init(prefix, path: path)
    }
}

extension IPAddress {
    var bits: UInt128 { UInt128(high) << 64 | UInt128(low) }

    /// An IPv6 address.
    init(bits: UInt128) {
        self.init(v6High: UInt64(truncatingIfNeeded: bits >> 64), low: UInt64(truncatingIfNeeded: bits))
    }
}
