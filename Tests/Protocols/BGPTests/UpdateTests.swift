import Bytes
import SeededRandom
import Testing

@testable import BGP

@Suite struct UpdateTests {
    static let allFamilies = Set(Family.allCases)
    private let terms = ReceivedUpdate.Terms(families: allFamilies, isInternal: true, hasFourOctetNumbers: true)
    private let capabilities = PeerCapabilities(localASN: 65000, isInternal: true, hasFourOctetNumbers: true)

    static func route(_ prefix: String, nextHop: String? = nil) throws -> Announcement {
        let prefix = try #require(AddressPrefix(prefix))
        var attributes = RouteAttributes()
        attributes.nextHop = IPAddress(nextHop ?? (prefix.address.isIPv6 ? "100::1" : "198.51.100.1"))
        attributes.communities = [65535 << 16 | 666]
        return Announcement(prefix: prefix, attributes)
    }

    static func rule(port: Int, isIPv6: Bool = false) throws -> Announcement {
        var match = PacketMatch(isIPv6: isIPv6)
        try match.set(.destinationPort, to: "=\(port)")
        return Announcement(rule: match, RouteAttributes())
    }

    /// The bodies of all messages in a stream.
    static func bodies(_ stream: [UInt8]) throws -> [[UInt8]] {
        var framer = MessageFramer()
        var bodies: [[UInt8]] = []
        framer.append(stream)
        while let frame = try framer.next() { bodies.append(frame.body) }
        return bodies
    }

    /// RFC 4271 section 4.3, byte by byte.
    @Test func oneRoute() throws {
        var writer = UpdateWriter(PeerCapabilities(localASN: 70000, isInternal: false, hasFourOctetNumbers: false))
        writer.announce([try UpdateTests.route("203.0.113.7")])
        let body = try #require(try UpdateTests.bodies(writer.messages).first)
        let attributes: [[UInt8]] = [
            [0x40, 1, 1, 0], [0x40, 2, 4, 2, 1, 0x5B, 0xA0], [0xC0, 8, 4, 0xFF, 0xFF, 0x02, 0x9A],
            [0xC0, 17, 6, 2, 1, 0, 1, 0x11, 0x70],
            [0x40, 3, 4, 198, 51, 100, 1],
        ]
        let block = attributes.flatMap { $0 }
        #expect(body == [0, 0, 0, UInt8(block.count)] + block + [32, 203, 0, 113, 7])
    }

    @Test func manySharedMessages() throws {
        var announcements: [Announcement] = []
        for number in 0..<1000 {
            announcements.append(try UpdateTests.route("10.\(number / 250).\(number % 250).0/24"))
            announcements.append(try UpdateTests.route("2001:db8:\(String(number, radix: 16))::/48"))
            announcements.append(try UpdateTests.rule(port: number))
            announcements.append(try UpdateTests.rule(port: number, isIPv6: true))
        }
        var writer = UpdateWriter(capabilities)
        writer.announce(announcements)
        let bodies = try UpdateTests.bodies(writer.messages)
        #expect(bodies.count < 20)
        let updates = try bodies.map { try ReceivedUpdate(body: $0, terms) }
        #expect(updates.allSatisfy { $0.fault == nil })
        #expect(updates.reduce(0) { $0 + $1.announcedCount } == announcements.count)

        var withdrawing = UpdateWriter(capabilities)
        withdrawing.withdraw(announcements.map(\.nlri))
        let withdrawn = try UpdateTests.bodies(withdrawing.messages).map { try ReceivedUpdate(body: $0, terms) }
        #expect(withdrawn.reduce(0) { $0 + $1.withdrawnCount } == announcements.count)
    }

    @Test func familiesThatWereNotAgreedArePassedOver() throws {
        var writer = UpdateWriter(capabilities)
        writer.announce([try UpdateTests.rule(port: 1)])
        let body = try #require(try UpdateTests.bodies(writer.messages).first)
        let update = try ReceivedUpdate(
            body: body, .init(families: [.ipv4], isInternal: true, hasFourOctetNumbers: true))
        #expect(update.announcedCount == 0 && update.fault == nil)
    }

    /// An update with one IPv4 prefix, whose attributes are sound but for what is given.
    private func body(_ changed: [UInt8: [UInt8]], without: UInt8? = nil, prefixes: [UInt8] = [8, 10]) -> [UInt8] {
        var attributes: [UInt8: [UInt8]] = [1: [0x40, 1, 1, 0], 2: [0x40, 2, 0], 3: [0x40, 3, 4, 198, 51, 100, 1]]
        attributes.merge(changed) { $1 }
        if let without { attributes[without] = nil }
        let block = attributes.sorted { $0.key < $1.key }.flatMap(\.value)
        return [0, 0, UInt8(block.count >> 8), UInt8(block.count & 255)] + block + prefixes
    }

    /// RFC 7911: an identifier before each prefix, in the families for which that was agreed.
    @Test func severalRoutesToOnePrefix() throws {
        var terms = terms
        (terms.pathFamilies, terms.keepsRoutes) = ([.ipv4], true)
        let announced = try ReceivedUpdate(body: body([:], prefixes: [0, 0, 0, 1, 8, 10, 0, 0, 1, 0, 8, 10]), terms)
        let prefix = try #require(AddressPrefix("10.0.0.0/8"))
        #expect(announced.change.announced == [RoutedPrefix(prefix, path: 1), RoutedPrefix(prefix, path: 256)])
        let withdrawn = try ReceivedUpdate(body: [0, 6, 0, 0, 0, 1, 8, 10, 0, 0], terms)
        #expect(withdrawn.change.withdrawn == [RoutedPrefix(prefix, path: 1)])
        #expect(throws: Notification.self) { try ReceivedUpdate(body: [0, 2, 8, 10, 0, 0], terms) }
    }

    @Test func severalRoutesAreAgreedOn() throws {
        var open = OpenMessage(asn: 65000, holdTime: 90, identifier: 1, families: UpdateTests.allFamilies)
        open.pathTakingFamilies = [.ipv4, .ipv6]
        let body = try #require(try UpdateTests.bodies(open.encoded()).first)
        #expect(Array(body.suffix(10)) == [69, 8, 0, 1, 1, 1, 0, 2, 1, 1])
        #expect(try OpenMessage(body: body) == open)
        // Both ways, and a way that does not exist.
        let peer = try OpenMessage(body: [4, 0, 1, 0, 90, 0, 0, 0, 1, 12, 2, 10, 69, 8, 0, 1, 1, 3, 0, 2, 1, 4])
        #expect(peer.pathTakingFamilies == [.ipv4] && peer.pathSendingFamilies == [.ipv4])
    }

    /// RFC 7606 section 7: the session stays, the routes do not.
    @Test(
        arguments: [
            [1: [0x40, 1, 1, 3]], [1: [0x40, 1, 2, 0, 0]], [1: [0xC0, 1, 1, 0]], [2: [0x40, 2, 2, 9, 1]],
            [2: [0x40, 2, 3, 2, 1, 0]],
            [2: [0x40, 2, 2, 2, 0]], [3: [0x40, 3, 3, 1, 2, 3]], [4: [0x80, 4, 1, 0]], [5: [0x40, 5, 1, 0]],
            [8: [0xC0, 8, 3, 1, 2, 3]],
            [8: [0xC0, 8, 0]], [16: [0xC0, 16, 4, 1, 2, 3, 4]], [32: [0xC0, 32, 4, 1, 2, 3, 4]],
            [99: [0xC0, 99, 200, 1]],
        ] as [[UInt8: [UInt8]]])
    func faultsThatWithdraw(_ changed: [UInt8: [UInt8]]) throws {
        let update = try ReceivedUpdate(body: body(changed), terms)
        #expect(update.fault != nil)
        #expect(update.announcedCount == 0 && update.withdrawnCount == 1)
    }

    @Test(arguments: [1, 2, 3] as [UInt8]) func missingAttributesWithdraw(_ code: UInt8) throws {
        let update = try ReceivedUpdate(body: body([:], without: code), terms)
        #expect(update.fault == "missing attribute \(code)")
        #expect(update.withdrawnCount == 1)
    }

    /// What nobody has to understand changes nothing.
    @Test(
        arguments: [
            [99: [0xC0, 99, 1, 1]], [6: [0x40, 6, 1, 1]], [7: [0xC0, 7, 1, 1]], [1: [0x40, 1, 1, 0, 0x40, 1, 1, 9]],
        ]
            as [[UInt8: [UInt8]]])
    func harmless(_ changed: [UInt8: [UInt8]]) throws {
        let update = try ReceivedUpdate(body: body(changed), terms)
        #expect(update.announcedCount == 1 && update.fault == nil)
    }

    /// Here nobody can say what was announced.
    @Test func faultsThatEndTheSession() {
        let unreachable: [UInt8] = [0x80, 15, 3, 0, 1, 1]
        let bodies: [([UInt8], UInt8)] = [
            (body([:], prefixes: [33, 1, 2, 3, 4, 5]), 10), (body([:], prefixes: [32, 1, 2]), 10), ([0, 9, 0, 0], 1),
            ([0, 0, 0, 9], 1),
            (body([15: unreachable + unreachable]), 1), (body([14: [0x80, 14, 4, 0, 1, 1, 9]]), 9),
            (body([99: [0x40, 99, 0]]), 2),
        ]
        for (body, subcode) in bodies {
            let error = #expect(throws: Notification.self) { try ReceivedUpdate(body: body, terms) }
            #expect(error?.code == 3 && error?.subcode == subcode)
        }
    }
}
