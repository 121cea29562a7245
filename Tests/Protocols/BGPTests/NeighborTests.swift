import Bytes
import Testing

@testable import BGP

@Suite struct NeighborTests {
    private func link(
        _ firstSystem: UInt32 = 65000, _ secondSystem: UInt32 = 65001,
        second change: (inout NeighborDefinition) -> Void = { _ in }
    ) throws -> Link {
        Link(
            try Link.definition(own: firstSystem, neighbor: secondSystem),
            try Link.definition(own: secondSystem, neighbor: firstSystem, change))
    }

    @Test(arguments: [1, 7, 19, 4096]) func comesUpWhateverThePieces(_ pieceBytes: Int) throws {
        var link = try link(4_200_000_000, 65001)
        link.pieceBytes = pieceBytes
        link.first.export([try UpdateTests.route("203.0.113.0/24"), try UpdateTests.rule(port: 53)], now: link.now)
        link.connect()
        link.settle()
        #expect(link.firstEvents == [.up] && link.secondEvents == [.up])
        let status = link.second.status(now: link.now + 5)
        #expect(status.state == "established" && status.seconds == 5 && status.system == 4_200_000_000)
        #expect(status.families == Family.allCases && status.announcedCount == 2)
        #expect(link.first.ribOut.advertisedCount(flowSpec: true) == 1)
    }

    @Test func onlyWhatHasChangedIsTold() throws {
        var link = try link()
        let routes = try (0..<100).map { try UpdateTests.route("10.0.\($0).0/24") }
        link.first.export(routes, now: link.now)
        link.connect()
        link.settle()
        #expect(link.second.status(now: link.now).announcedCount == 100)
        var before = link.bytesToSecond
        link.first.export(routes, now: link.now)
        link.settle()
        #expect(link.bytesToSecond == before)
        link.first.export(Array(routes.dropFirst()) + [try UpdateTests.rule(port: 1)], now: link.now)
        link.settle()
        let status = link.second.status(now: link.now)
        #expect(status.announcedCount == 101 && status.withdrawnCount == 1)
        before = link.bytesToSecond
        link.pass(seconds: 31)
        #expect(link.bytesToSecond == before + 19)
    }

    /// Changes while nothing can be sent cost no bytes: what counts is told in the end.
    @Test func aNeighborThatTakesNothing() throws {
        var link = try link()
        let id = link.connect()
        link.settle()
        link.first.setWritable(false, id, now: link.now)
        let route = try UpdateTests.route("203.0.113.0/24")
        let other = try UpdateTests.route("198.51.100.0/24")
        for _ in 0..<100 {
            link.first.export([route], now: link.now)
            link.first.export([other], now: link.now)
        }
        link.settle()
        #expect(link.first.ribOut.state(of: other) == .waiting)
        #expect(link.second.status(now: link.now).announcedCount == 0)
        link.first.setWritable(true, id, now: link.now)
        link.settle()
        #expect(link.first.ribOut.state(of: other) == .advertised)
        #expect(link.second.status(now: link.now).announcedCount == 1)
        link.first.setWritable(false, id, now: link.now)
        for _ in 0..<17 { link.pass(seconds: 29) }
        #expect(link.firstEvents.last == .down("NOTIFICATION sent: send hold timer expired (8/0)"))
    }

    @Test func wrongSystem() throws {
        var link = Link(try Link.definition(own: 65000, neighbor: 65002), try Link.definition(own: 65001))
        link.connect()
        link.settle()
        #expect(link.firstEvents == [.down("NOTIFICATION sent: bad peer AS: received AS 65001, expected AS 65002")])
        #expect(link.secondEvents == [.down("NOTIFICATION received: bad peer AS (2/2)")])
        #expect(link.first.status(now: link.now).reason != nil)
    }

    @Test func silence() throws {
        var link = try link()
        link.connect()
        link.settle()
        link.now += 90
        link.first.tick(now: link.now)
        link.settle()
        #expect(link.firstEvents == [.up, .down("NOTIFICATION sent: hold timer expired (4/0)")])
        #expect(link.secondEvents == [.up, .down("NOTIFICATION received: hold timer expired (4/0)")])
    }

    /// Both connect at the same time: one connection stays, the same for both, and nobody hears of an end.
    @Test func collision() throws {
        for order in [true, false] {
            var link = try link()
            let ids = [link.connect(firstConnects: order), link.connect(firstConnects: !order)]
            link.settle()
            #expect(link.firstEvents == [.up] && link.secondEvents == [.up])
            #expect(link.isClosed.count == 1)
            // The second has the larger identifier, so the connection that it has made stays.
            #expect(link.isClosed == [order ? ids[0] : ids[1]])
        }
    }

    @Test func aSecondConnectionBesideASession() throws {
        var link = try link { $0.restartTime = 0 }
        link.connect()
        link.settle()
        let other = link.connect(firstConnects: false)
        link.settle()
        #expect(link.isClosed == [other])
        #expect(link.first.status(now: link.now).state == "established")
    }

    /// A router that restarts gracefully has lost its old connection, whatever this side thinks.
    @Test func comingBackAfterARestart() throws {
        var link = try link()
        let old = link.connect()
        link.settle()
        link.second = Neighbor(link.second.definition)
        link.connect(firstConnects: false)
        link.settle()
        #expect(link.isClosed.contains(old))
        #expect(link.firstEvents == [.up, .down("the neighbor opened a new connection"), .up])
    }

    @Test func refreshTellsAFamilyAgain() throws {
        var link = try link()
        link.first.export([try UpdateTests.route("203.0.113.0/24"), try UpdateTests.rule(port: 53)], now: link.now)
        let id = link.connect()
        link.settle()
        link.first.received(Message.encoded(.routeRefresh, [0, 1, 0, 133]), on: id, now: link.now)
        link.settle()
        #expect(link.second.status(now: link.now).announcedCount == 3)
    }

    @Test func limitsAndFamilies() throws {
        var link = try link { $0.families = [.ipv4] }
        link.first = Neighbor(
            try Link.definition(own: 65000) {
                $0.routesMax = 1
                $0.restartTime = 0
            })
        let first = try UpdateTests.route("203.0.113.0/24")
        let second = try UpdateTests.route("198.51.100.0/24")
        let rule = try UpdateTests.rule(port: 1)
        link.first.export([first, second, rule], now: link.now)
        #expect(link.first.ribOut.state(of: first) == .noSession)
        link.connect()
        link.settle()
        #expect(link.first.ribOut.state(of: first) == .advertised)
        #expect(link.first.ribOut.state(of: second) == .refused("exceeds the neighbor's limit of 1 routes"))
        #expect(link.first.ribOut.state(of: rule) == .refused("the neighbor has not negotiated flowspec"))
    }

    /// With graceful restart the connection just ends, and the neighbour keeps the routes.
    @Test func theEndOfTheProgram() throws {
        var link = try link()
        let id = link.connect()
        link.settle()
        link.first.end(nil)
        #expect(link.first.takeActions() == [.close(id)])
        link = try self.link { $0.restartTime = 0 }
        link.connect()
        link.settle()
        link.first.end(nil)
        link.settle()
        #expect(link.secondEvents.last == .down("NOTIFICATION received: administrative shutdown (6/2)"))
    }

    @Test func attemptsBecomeRare() throws {
        var neighbor = Neighbor(try Link.definition(own: 65000) { $0.port = 179 })
        var attempts: [Int] = []
        for second in 0..<120 {
            neighbor.tick(now: Double(second))
            if neighbor.takeActions().contains(.connect) {
                attempts.append(second)
                neighbor.connectFailed("refused", now: Double(second))
                #expect(neighbor.takeActions() == [.report(.down("connection failed: refused"))])
            }
        }
        #expect(attempts == [0, 1, 3, 7, 15, 31, 61, 91])
    }
}
