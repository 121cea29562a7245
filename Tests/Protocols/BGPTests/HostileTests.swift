import Bytes
import SeededRandom
import Testing

@testable import BGP

/// Whatever a neighbour sends, the session lives or ends with a reason; nothing traps, and nothing is kept of it.
@Suite struct HostileTests {
    /// What a sound neighbour sends, from its first message on.
    private func stream() throws -> [UInt8] {
        var open = OpenMessage(asn: 65001, holdTime: 90, identifier: 7, families: UpdateTests.allFamilies)
        open.restart = .init(isRestarting: true, time: 120, families: [.ipv4, .flowspec])
        var writer = UpdateWriter(PeerCapabilities(localASN: 65001, isInternal: false, hasFourOctetNumbers: true))
        writer.announce([
            try UpdateTests.route("203.0.113.0/24"), try UpdateTests.route("2001:db8::/32"),
            try UpdateTests.rule(port: 53),
        ])
        writer.end(of: .ipv4)
        return open.encoded() + Message.keepalive + writer.messages + Message.encoded(.routeRefresh, [0, 1, 0, 1])
            + Message.keepalive
    }

    private func neighbor(_ received: [UInt8]) throws -> Neighbor {
        var neighbor = Neighbor(try Link.definition(own: 65000))
        neighbor.connected(1, isOutgoing: false, local: IPAddress(v4: 0x7F00_0001), isRestarting: false, now: 0)
        neighbor.received(received, on: 1, now: 1)
        return neighbor
    }

    @Test func soundStream() throws {
        let neighbor = try neighbor(try stream())
        #expect(neighbor.status(now: 1).state == "established" && neighbor.status(now: 1).announcedCount == 3)
    }

    @Test func mutations() throws {
        let sound = try stream()
        for seed in 0..<3000 {
            var generator = SeededGenerator(seed: seed)
            var bytes = sound
            for _ in 0..<Int.random(in: 1...4, using: &generator) {
                let place = Int.random(in: 0..<bytes.count, using: &generator)
                switch Int.random(in: 0..<4, using: &generator) {
                case 0: bytes.removeSubrange(place..<min(bytes.count, place + Int.random(in: 1...8, using: &generator)))
                case 1: bytes.insert(.random(in: 0...255, using: &generator), at: place)
                case 2: bytes[place] = [0, 1, 127, 128, 240, 255].randomElement(using: &generator) ?? 0
                default: bytes[place] = .random(in: 0...255, using: &generator)
                }
                if bytes.isEmpty { break }
            }
            var neighbor = try neighbor(bytes)
            let hasEnded = neighbor.takeActions().contains(.close(1))
            #expect(hasEnded == neighbor.connections.isEmpty, "seed \(seed)")
            #expect(hasEnded == (neighbor.status(now: 1).reason != nil), "seed \(seed)")
        }
    }

    @Test(
        arguments: [
            ([UInt8](repeating: 0, count: 19), 1, 1), ([UInt8](repeating: 0xFF, count: 16) + [0xFF, 0xFF, 2], 1, 2),
            ([UInt8](repeating: 0xFF, count: 16) + [0, 18, 4], 1, 2),
            ([UInt8](repeating: 0xFF, count: 16) + [0, 19, 9], 1, 3),
            (Message.keepalive, 5, 1), (Message.encoded(.open, [3, 0, 1, 0, 90, 0, 0, 0, 1, 0]), 2, 1),
            (Message.encoded(.open, [4, 0, 1, 0, 90, 0, 0, 0, 1, 9]), 2, 0),
            (Message.encoded(.open, [4, 0, 1, 0, 2, 0, 0, 0, 1, 0]), 2, 6),
            (Message.encoded(.open, [4, 0, 1, 0, 90, 0, 0, 0, 0, 0]), 2, 3),
            (Message.encoded(.open, [4, 0, 0, 0, 90, 0, 0, 0, 1, 0]), 2, 2),
        ] as [([UInt8], Int, Int)])
    func refusals(_ bytes: [UInt8], _ code: Int, _ subcode: Int) throws {
        var neighbor = try neighbor(bytes)
        let sent = neighbor.takeActions().compactMap { if case .send(_, let bytes) = $0 { bytes } else { nil } }.flatMap
        { $0 }
        let notification = try #require(try UpdateTests.bodies(sent).last)
        #expect(notification.prefix(2) == [UInt8(code), UInt8(subcode)])
    }

    /// RFC 9072: optional parameters that need two bytes for their length.
    @Test func extendedParameters() throws {
        let body: [UInt8] = [4, 0xFD, 0xE9, 0, 90, 0, 0, 0, 1, 255, 255, 0, 9, 2, 0, 6, 1, 4, 0, 1, 0, 133]
        #expect(try OpenMessage(body: body).families == [.flowspec])
    }

    @Test func onlySoManyConnections() throws {
        var neighbor = Neighbor(try Link.definition(own: 65000))
        for id in 1...50 {
            neighbor.connected(id, isOutgoing: false, local: IPAddress(v4: 1), isRestarting: false, now: 0)
        }
        #expect(neighbor.connections.count == 4)
    }
}
