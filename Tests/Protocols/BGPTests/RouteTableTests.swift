import Bytes
import SeededRandom
import Testing

@testable import BGP

/// A table and its views against the obvious: all prefixes in a dictionary, of which every one is tried.
@Suite struct RouteTableTests {
    /// Few different bits, so that prefixes lie inside each other, and before and behind the lengths at which groups
    /// are made.
    private func prefix(_ generator: inout SeededGenerator) throws -> AddressPrefix {
        let isIPv6 = Bool.random(using: &generator)
        let address = address(isIPv6, &generator)
        let lengths = isIPv6 ? [0, 3, 16, 18, 19, 20, 32, 48, 64, 65, 127, 128] : [0, 1, 8, 15, 16, 17, 24, 31, 32]
        return try #require(AddressPrefix(address, length: lengths.randomElement(using: &generator) ?? 0))
    }

    private func address(_ isIPv6: Bool, _ generator: inout SeededGenerator) -> IPAddress {
        let words =
            (0..<4).map { _ in [0, 1, 0x8000_0001, 0xFFFF_FFFF].randomElement(using: &generator) ?? 0 } as [UInt64]
        guard isIPv6 else { return IPAddress(v4: UInt32(words[0] & 0xFFFF_0000 | words[1] & 0xFFFF)) }
        return IPAddress(v6High: words[0] << 32 | words[1], low: words[2] << 32 | words[3])
    }

    private func route(_ generator: inout SeededGenerator) -> LearnedRoute {
        var route = LearnedRoute()
        route.path = (0..<Int.random(in: 0...3, using: &generator)).map { _ in .random(in: 1...4, using: &generator) }
        route.communities = Bool.random(using: &generator) ? [65000 << 16 | 1] : []
        route.localPreference = [nil, 100, 0].randomElement(using: &generator) ?? nil
        route.nextHop = Bool.random(using: &generator) ? nil : address(.random(using: &generator), &generator)
        return route
    }

    private func longest(_ prefixes: Set<AddressPrefix>, _ address: IPAddress) -> AddressPrefix? {
        prefixes.filter { AddressPrefix(address, length: $0.length) == $0 && $0.address.isIPv6 == address.isIPv6 }
            .max { $0.length < $1.length }
    }

    @Test(arguments: seeds(40)) func asTheObvious(_ seed: UInt64) throws {
        var generator = SeededGenerator(seed: seed)
        var table = RouteTable()
        var expected: [RoutedPrefix: LearnedRoute] = [:]
        // Every other table has several routes to a prefix.
        let paths = 0...UInt32(seed % 2 * 2)
        for _ in 0..<30 {
            for _ in 0..<20 {
                var change = RouteChange()
                change.route = route(&generator)
                func prefixes(_ countMax: Int) throws -> [RoutedPrefix] {
                    try (0..<Int.random(in: 0...countMax, using: &generator)).map { _ in
                        RoutedPrefix(try prefix(&generator), path: .random(in: paths, using: &generator))
                    }
                }
                (change.announced, change.withdrawn) = (try prefixes(4), try prefixes(3))
                table.apply(change)
                for prefix in change.withdrawn { expected[prefix] = nil }
                for prefix in change.announced { expected[prefix] = change.route }
            }
            let prefixes = Set(expected.keys.map(\.prefix))
            let status = table.status
            #expect(
                table.count == expected.count && status.ipv4Count + status.ipv6Count == prefixes.count, "seed \(seed)")
            let view = table.makeView()
            for _ in 0..<20 {
                let address = address(.random(using: &generator), &generator)
                let prefix = longest(prefixes, address)
                let match = view.match(address)
                #expect(match.map { Int($0.length) } == prefix?.length, "seed \(seed): \(address)")
                guard let prefix, let match else { continue }
                let routes = paths.compactMap { expected[RoutedPrefix(prefix, path: $0)] }
                #expect(routes.contains(view.route(match)), "seed \(seed): \(address)")
                for route in routes where route.nextHop != nil {
                    let chosen = try #require(view.match(address) { $0 == route.nextHop })
                    #expect(view.route(chosen).nextHop == route.nextHop, "seed \(seed): \(address)")
                }
            }
            for prefix in prefixes.prefix(3) {
                let inside = prefixes.filter {
                    $0.length > prefix.length && AddressPrefix($0.address, length: prefix.length) == prefix
                }
                #expect(view.prefixes(inside: prefix) == inside, "seed \(seed): \(prefix)")
                #expect(view.announced(around: prefix) == prefix, "seed \(seed): \(prefix)")
            }
        }
    }

    /// A neighbour that changes its mind all the time takes no more memory than its prefixes need.
    @Test func memoryIsGivenBack() throws {
        var table = RouteTable()
        for round in 0..<20_000 as Range<UInt32> {
            var change = RouteChange()
            change.announced = [
                RoutedPrefix(try #require(AddressPrefix(IPAddress(v4: (round % 100) << 8), length: 24)))
            ]
            change.route.path = (0..<50).map { round + $0 }
            table.apply(change)
        }
        #expect(table.count == 100 && table.wordCount < 20_000)
    }

    /// What a session that has ended told counts until the next one has told all.
    @Test func sessionsThatEnd() throws {
        var link = Link(try Link.definition(own: 65001), try Link.definition(own: 65000))
        let first = try UpdateTests.route("203.0.113.0/24")
        let second = try UpdateTests.route("2001:db8::/32")
        link.first.export([first, second], now: link.now)
        let id = link.connect()
        link.settle()
        #expect(link.second.table == nil)
        // Asked for again.
        link.second.keepTable(true, now: link.now)
        link.settle()
        #expect(link.second.table?.count == 2)
        let taken = link.second.takeView()
        let view = try #require(taken)
        let match = try #require(view.match(IPAddress(v4: 0xCB00_7107)))
        #expect(match.length == 24 && view.route(match).path == [65001])
        let unchanged = link.second.takeView()
        #expect(unchanged == nil)
        link.cut(id)
        #expect(link.second.table?.count == 2)
        link.first.export([second], now: link.now)
        link.connect()
        link.settle()
        #expect(link.second.table?.count == 1)
        link.second.keepTable(false, now: link.now)
        #expect(link.second.table == nil)
    }

    @Test func staleRoutesGoInTheEnd() throws {
        var link = Link(try Link.definition(own: 65001), try Link.definition(own: 65000))
        link.second.keepTable(true, now: link.now)
        link.first.export([try UpdateTests.route("203.0.113.0/24")], now: link.now)
        let id = link.connect()
        link.settle()
        link.cut(id)
        link.second.tick(now: link.now + 599)
        #expect(link.second.table?.count == 1)
        link.second.tick(now: link.now + 601)
        #expect(link.second.table?.count == 0)
    }
}
