// Loops, storms and black holes, and the operations that resemble them. Host 1 is at port 3 of switch a, and host 2 at
// port 3 of switch b. Faults last from 30 to 70 seconds.

import Alerts
import Definitions
import PacketBuilding
import Testing

private let always: Range<Int> = 0..<1_000
private let before: Range<Int> = 0..<30
private let fault: Range<Int> = 30..<70
private let later: Range<Int> = 30..<1_000
private let after: Range<Int> = 70..<1_000
/// Long enough for the recovery and its hold.
private let resolved: Int = 160

private func mac(_ host: Int) -> Octets { [2, 0] + be32(host) }

private func packet(to address: Octets, ttl: Int = 64) -> Octets {
    [0x45, 0, 1, 222, 0, 0, 0, 0, UInt8(ttl), 17, 0, 0, 10, 1, 0, 1] + address + udp(4_000, 5_000, length: 458)
}

private func unicast(_ source: Int, _ destination: Int, vlan id: Int = 10, ttl: Int = 64) -> Octets {
    let payload: Octets = packet(to: [10, 1, 0, UInt8(destination)], ttl: ttl)
    return ethernet(0x8100, vlan(id, 0x0800, payload), to: mac(destination), from: mac(source))
}

private func request(from host: Int) -> [Octets] {
    [ethernet(0x8100, vlan(10, 0x0806, arp(1)), to: Octets(repeating: 255, count: 6), from: mac(host))]
}

private let video: [Octets] = [
    ethernet(0x8100, vlan(10, 0x0800, packet(to: [239, 0, 0, 1])), to: [1, 0, 0x5E, 0, 0, 1], from: mac(1))
]

/// Both directions between the two hosts, over the link from a to b.
private func conversation(_ times: Range<Int>) -> [Stream] {
    let (forward, back) = ([unicast(1, 2)], [unicast(2, 1)])
    return [
        Stream("a", 3, .forwarded(1), 100, times, forward), Stream("b", 2, .forwarded(3), 100, times, forward),
        Stream("b", 3, .forwarded(2), 100, times, back), Stream("a", 1, .forwarded(3), 100, times, back),
    ]
}

/// Frames of host 1 that reach all switches once.
private func flood(_ frames: [Octets], _ rate: Double, _ times: Range<Int>) -> [Stream] {
    [("a", 3), ("b", 2), ("c", 1)].map { Stream($0, $1, .flooded, rate, times, frames) }
}

/// The only page, which is critical and comes within three polls and the two seconds of a check.
private func onlyPage(_ kind: String, of fabric: SampledFabric, until end: Int = resolved) async throws
    -> SampledFabric.Page
{
    let pages: [SampledFabric.Page] = try await fabric.pages(until: end)
    #expect(pages.map(\.kind) == [kind], "\(pages.map(\.incident.summary))")
    let page: SampledFabric.Page = try #require(pages.first)
    #expect(page.incident.severity == .critical)
    #expect(page.opened <= fault.lowerBound + 3 * SampledFabric.polling + 2)
    #expect(page.lastFailing >= min(end, fault.upperBound))
    #expect((page.incident.state == .resolved) == (end == resolved))
    return page
}

private func expectNoPage(_ streams: [Stream], at sourceLocation: SourceLocation = #_sourceLocation) async throws {
    let pages: [SampledFabric.Page] = try await SampledFabric(streams: streams).pages(until: 100)
    #expect(pages.map(\.incident.summary) == [], sourceLocation: sourceLocation)
}

/// Port 4 of a switch discards a third of what it receives from 50 seconds on, for a reason of its own.
private func lossyPort(of device: String) -> [Stream] {
    let frames: [Octets] = [unicast(7, 8)]
    let discarded = Stream(device, 4, .counted, 50, 50..<1_000, frames)
    return [Stream(device, 4, .forwarded(3), 100, always, frames), discarded]
}

struct FloodTests {
    /// A cable joins port 4 of a and b, and the frames circulate in both directions.
    private var loop: SampledFabric {
        let ports: [(String, UInt32)] = [("a", 4), ("b", 2), ("b", 4), ("a", 1)]
        let frames: [Stream] = ports.map { Stream($0, $1, .flooded, 2_300, fault, request(from: 1)) }
        return SampledFabric(streams: conversation(always) + frames, upTimes: ["a 4": 28..<70, "b 4": 28..<70])
    }

    @Test func aLoopNamesItsNewPortsAndExplainsTheCongestion() async throws {
        let page = try await onlyPage("bridging_loop", of: loop)
        let text: String = "Bridging loop in VLAN 10 through a swp4 and b swp4, which have just come up: ARP broadcasts"
        #expect(page.incident.summary.hasPrefix(text), "\(page.incident.summary)")
        #expect(page.symptomKinds.contains("saturation") && page.incident.topFlows.isEmpty)
    }

    /// A port without a link is listed for an hour after it has gone down.
    @Test func theUnpluggedCableOfALoopNeverPages() async throws {
        var fabric: SampledFabric = loop
        fabric.streams = conversation(0..<100) + fabric.streams.filter { $0.times == fault }
        let pages: [SampledFabric.Page] = try await fabric.pages(until: 3_700)
        #expect(pages.map(\.kind) == ["bridging_loop"], "\(pages.map(\.incident.summary))")
    }

    @Test(arguments: [[3], [3, 4]] as [[UInt32]]) func aCableWithinOneSwitchIsALoop(inputs: [UInt32]) async throws {
        let ports: [(String, UInt32)] = inputs.map { ("c", $0) } + [("a", 2), ("b", 2)]
        let frames: [Stream] = ports.map { Stream($0, $1, .flooded, 800, fault, request(from: 1)) }
        let fabric = SampledFabric(streams: conversation(always) + frames, upTimes: ["c 3": 28..<70, "c 4": 28..<70])
        let page = try await onlyPage("bridging_loop", of: fabric)
        #expect(page.incident.summary.contains("c swp3 and c swp4"), "\(page.incident.summary)")
    }

    @Test func aLoopOverKnownLinksMayHaveOneDirection() async throws {
        let frames: [Stream] = ["a", "b", "c"].map { Stream($0, 2, .flooded, 800, fault, request(from: 1)) }
        let page = try await onlyPage("bridging_loop", of: SampledFabric(streams: conversation(always) + frames))
        #expect(page.incident.summary.contains("a swp2, b swp2 and c swp2"), "\(page.incident.summary)")
    }

    @Test func aLoopWithOneDirectionDoesNotBlameTheSource() async throws {
        let ports: [(String, UInt32)] = [("a", 4), ("b", 2)]
        var fabric: SampledFabric = loop
        fabric.streams = conversation(always) + ports.map { Stream($0, $1, .flooded, 800, fault, request(from: 1)) }
        let page = try await onlyPage("bridging_loop", of: fabric)
        #expect(page.incident.summary.contains("a swp4 and b swp4"), "\(page.incident.summary)")
    }

    @Test(arguments: [nil, 55]) func aStormNamesItsHost(failover: Int?) async throws {
        // The blocked port of the triangle also gets the frames, and its samples do not show their discard.
        let blocked = Stream("c", 2, .forwarded(0), 800, fault, request(from: 1))
        let streams: [Stream] = conversation(always) + flood(request(from: 1), 800, fault) + [blocked]
        let page = try await onlyPage("broadcast_storm", of: SampledFabric(streams: streams, failover: failover))
        let text: String = "Broadcast storm in VLAN 10: 020000000001 at a swp3 sends ARP broadcasts"
        #expect(page.incident.summary.hasPrefix(text), "\(page.incident.summary)")
    }

    @Test func aStormMayHaveRandomSources() async throws {
        let streams: [Stream] = conversation(always) + flood((10..<10_000).flatMap(request), 800, fault)
        let page = try await onlyPage("broadcast_storm", of: SampledFabric(streams: streams))
        #expect(page.incident.summary.contains("changing MAC addresses at a swp3"), "\(page.incident.summary)")
    }

    @Test func manySourcesFromAllDirectionsAreNoLoop() async throws {
        let frames: [Octets] = (10..<10_000).flatMap(request)
        try await expectNoPage(["a", "b", "c"].map { Stream($0, 2, .flooded, 400, always, frames) })
    }

    @Test(arguments: [nil, 55]) func aStormEndsAtAHighUsualRate(failover: Int?) async throws {
        let frames: [Octets] = request(from: 1)
        let streams: [Stream] = conversation(always) + flood(frames, 300, always) + flood(frames, 4_000, fault)
        let fabric = SampledFabric(streams: streams, failover: failover, speed: 100_000_000)
        let pages: [SampledFabric.Page] = try await fabric.pages(until: resolved + 20)
        #expect(pages.map(\.kind) == ["broadcast_storm"], "\(pages.map(\.incident.summary))")
        #expect(pages.first?.incident.state == .resolved)
    }

    @Test func aStormOfASteadySenderDatesFromItsRise() async throws {
        let frames: [Octets] = request(from: 1)
        let streams: [Stream] = flood(frames, 300, always) + flood(frames, 4_000, 120..<1_000)
        let fabric = SampledFabric(streams: conversation(always) + streams, speed: 100_000_000)
        let pages: [SampledFabric.Page] = try await fabric.pages(until: 150)
        #expect(pages.map(\.kind) == ["broadcast_storm"], "\(pages.map(\.incident.summary))")
        #expect((105...125).contains(try #require(pages.first).start))
    }

    @Test func aStormIsFoundAgainWithoutItsPast() async throws {
        let streams: [Stream] = conversation(always) + flood(request(from: 1), 800, later)
        let page = try await onlyPage("broadcast_storm", of: SampledFabric(streams: streams, restart: 55), until: 100)
        #expect(page.incident.state == .failing)
    }

    @Test func aStormFloodsMoreSwitchesThanOneScanHas() async throws {
        let devices: [String] = (0..<250).map { "s\($0)" }
        let frames: [Octets] = request(from: 1)
        let streams: [Stream] = devices.map { Stream($0, $0 == "s125" ? 3 : 2, .flooded, 300, later, frames) }
        let pages: [SampledFabric.Page] = try await SampledFabric(streams: streams, devices: devices).pages(until: 56)
        let summaries: [String] = pages.map(\.incident.summary)
        #expect(summaries.count == 1 && summaries[0].contains("at s125 swp3 sends"), "\(summaries)")
    }

    @Test func aSlowlyPolledSuspectDelaysNoOtherSwitch() async throws {
        // Its interval is known only after some polls.
        let storm = Stream("a", 3, .flooded, 800, 100..<1_000, request(from: 1))
        let streams: [Stream] = [storm, Stream("c", 3, .flooded, 600, 95..<1_000, video)]
        let fabric = SampledFabric(streams: conversation(always) + streams, pollingIntervals: ["c": 30])
        let pages: [SampledFabric.Page] = try await fabric.pages(until: 100 + 4 * SampledFabric.polling)
        #expect(pages.map(\.kind) == ["broadcast_storm"])
    }

    @Test func aSmallStormExplainsNoCongestion() async throws {
        let streams: [Stream] = conversation(always) + flood(request(from: 1), 400, later) + lossyPort(of: "b")
        let pages = try await SampledFabric(streams: streams, speed: 1_000_000_000).pages(until: 100)
        #expect(pages.map(\.kind).sorted() == ["broadcast_storm", "discards"])
    }

    @Test func aStormExplainsNothingAtASwitchWithOtherFloods() async throws {
        let floods: [Stream] = [
            Stream("a", 3, .flooded, 800, later, request(from: 1)), Stream("c", 3, .flooded, 600, later, video),
        ]
        let fabric = SampledFabric(streams: conversation(always) + floods + lossyPort(of: "c"))
        let pages: [SampledFabric.Page] = try await fabric.pages(until: 100)
        #expect(pages.map(\.kind).sorted() == ["broadcast_storm", "discards"])
    }

    @Test func aMissingWorkerIsNoRecovery() async throws {
        let streams: [Stream] = [Stream("b", 3, .flooded, 800, later, request(from: 2))]
        let fabric = SampledFabric(streams: conversation(always) + streams, workerOutage: 55..<1_000)
        let pages: [SampledFabric.Page] = try await fabric.pages(until: resolved)
        #expect(pages.map(\.kind) == ["broadcast_storm"] && pages.first?.incident.end == nil)
    }

    @Test func multicastVideoDoesNotPage() async throws {
        let redundant = Stream("c", 2, .flooded, 1_000, fault, video)
        try await expectNoPage(conversation(always) + flood(video, 1_000, fault) + [redundant])
    }

    @Test func anMLAGDoesNotPage() async throws {
        // The host uses port 3 of both a and b, and each switch also gets its frames over the peer link.
        let ports: [(String, UInt32)] = [("a", 3), ("b", 2), ("b", 3), ("a", 1)]
        let frames: [Stream] = ports.flatMap {
            [Stream($0, $1, .flooded, 600, fault, video), Stream($0, $1, .flooded, 30, fault, request(from: 1))]
        }
        try await expectNoPage(conversation(always) + frames)
    }

    @Test func aRackThatBootsDoesNotPage() async throws {
        try await expectNoPage(conversation(always) + flood((10..<50).flatMap(request), 1_200, fault))
    }

    @Test func aBurstOrAUsualRateDoesNotPage() async throws {
        try await expectNoPage(conversation(always) + flood(request(from: 1), 1_500, 30..<36))
        try await expectNoPage(conversation(always) + flood(request(from: 1), 400, always))
    }
}

struct RoutingLoopTests {
    /// Packets to these hosts of 10.1.0.0/24 that cross the link between a and b in both directions.
    private func crossing(_ ttls: [Int], _ rate: Double, _ times: Range<Int>, to hosts: ClosedRange<Int> = 9...9)
        -> [Stream]
    {
        let frames: (Int) -> [Octets] = { parity in packets(to: hosts, ttls: ttls.filter { $0 % 2 == parity }) }
        return [
            Stream("b", 2, .forwarded(2), rate, times, frames(1)),
            Stream("a", 1, .forwarded(1), rate, times, frames(0)),
        ]
    }

    private func packets(to hosts: ClosedRange<Int>, ttls: [Int]) -> [Octets] {
        hosts.flatMap { host in ttls.map { unicast(1, host, ttl: $0) } }
    }

    @Test func aLoopOfManyDestinationsNamesTheirPrefix() async throws {
        let streams: [Stream] = conversation(always) + crossing(Array(1...63), 1_600, fault, to: 3...250)
        let page = try await onlyPage("routing_loop", of: SampledFabric(streams: streams), until: 60)
        #expect(page.incident.summary.hasPrefix("Routing loop between a and b: packets to 10.1.0.0/24 expire"))
        let lostRate: Double = try #require(page.incident.symptoms[0].condition.value)
        #expect(abs(lostRate - 50) < 8, "each packet passes the link 32 times")
    }

    @Test func otherTrafficWithLowTTLsDoesNotHideALoop() async throws {
        let distant = Stream("b", 2, .forwarded(3), 4_000, always, packets(to: 20...250, ttls: Array(40...47)))
        var fabric = SampledFabric(streams: [distant] + crossing(Array(1...63), 1_000, fault))
        fabric.speed = 1_000_000_000
        let page = try await onlyPage("routing_loop", of: fabric, until: 60)
        #expect(page.incident.summary.contains("packets to 10.1.0.9 expire"))
    }

    @Test func allTTLsInBothDirectionsAreNoLoop() async throws {
        let ttls: [Int] = Array(1...64)
        try await expectNoPage([
            Stream("b", 2, .forwarded(3), 500, fault, packets(to: 3...120, ttls: ttls)),
            Stream("a", 1, .forwarded(3), 500, fault, packets(to: 130...250, ttls: ttls)),
        ])
    }

    @Test(arguments: [nil, 55]) func aLoopNamesItsDestinationAndSwitches(failover: Int?) async throws {
        let streams: [Stream] = conversation(always) + crossing(Array(1...63), 2_300, fault)
        let page = try await onlyPage("routing_loop", of: SampledFabric(streams: streams, failover: failover))
        #expect(page.incident.summary.hasPrefix("Routing loop between a and b: packets to 10.1.0.9 expire"))
        #expect(page.symptomKinds.contains("saturation"))
    }

    @Test func tracerouteDoesNotPage() async throws {
        let probes: [Octets] = (1...64).map { unicast(1, 2, ttl: $0) }
        try await expectNoPage(conversation(always) + [Stream("b", 2, .forwarded(3), 500, fault, probes)])
        try await expectNoPage(conversation(always) + crossing(Array(1...30) + [62, 63], 500, fault))
    }

    @Test func convergenceDoesNotPage() async throws {
        try await expectNoPage(conversation(always) + crossing(Array(1...63), 1_500, 30..<33))
    }
}

struct BlackHoleTests {
    /// Port 2 of b discards VLAN 10. Host 1 gives up after a while, and then sends only ARP requests.
    private func removedVLAN(_ fate: Stream.Fate) -> [Stream] {
        let retries: [Stream] = [
            Stream("a", 3, .forwarded(1), 100, 30..<45, [unicast(1, 2)]),
            Stream("b", 2, fate, 100, 30..<45, [unicast(1, 2)]), Stream("b", 2, fate, 8, 45..<70, request(from: 1)),
        ]
        return conversation(before) + retries + conversation(after)
    }

    /// The conversation takes the way over c, and port 2 of b gets only floods.
    private func blocked(_ fate: Stream.Fate) -> [Stream] {
        let moved: [Stream] = [("a", 3, 2), ("c", 1, 2), ("b", 1, 3)].map {
            Stream($0, $1, .forwarded($2), 100, 32..<60, [unicast(1, 2)])
        }
        let replies: [Stream] = [("b", 3, 1), ("c", 2, 1), ("a", 2, 3)].map {
            Stream($0, $1, .forwarded($2), 100, 32..<60, [unicast(2, 1)])
        }
        return conversation(before) + moved + replies + [Stream("b", 2, fate, 40, later, request(from: 1))]
    }

    @Test(arguments: [nil, 55]) func oneVLANOfATrunkIsFound(failover: Int?) async throws {
        let streams: [Stream] =
            removedVLAN(.discarded) + [Stream("b", 2, .forwarded(4), 100, always, [unicast(5, 6, vlan: 20)])]
        let page = try await onlyPage("black_hole", of: SampledFabric(streams: streams, failover: failover))
        #expect(
            page.incident.summary.hasPrefix("Black hole: b swp2 discards all that it receives in VLAN 10 from a swp1"))
    }

    @Test(arguments: [Stream.Fate.counted, .countedTwice]) func countersSuffice(fate: Stream.Fate) async throws {
        let page = try await onlyPage("black_hole", of: SampledFabric(streams: removedVLAN(fate)))
        #expect(page.symptomKinds.contains("discards"))
    }

    @Test func countersSufficeWithoutAKnownLink() async throws {
        _ = try await onlyPage("black_hole", of: SampledFabric(streams: removedVLAN(.countedTwice), hasTopology: false))
        let pages = try await SampledFabric(streams: blocked(.countedTwice), hasTopology: false).pages(until: 100)
        #expect(pages.map(\.incident.summary) == [])
    }

    @Test func aBlackHoleWithTooFewSamplesIsNoStandbyPort() async throws {
        let frames: [Octets] = [unicast(1, 2)]
        // Both earlier samples are certain, and too few to follow the hosts.
        let streams: [Stream] = [
            Stream("b", 2, .forwarded(3), 32, 20..<22, frames), Stream("b", 2, .counted, 32, later, frames),
        ]
        let pages: [SampledFabric.Page] = try await SampledFabric(streams: streams).pages(until: 100)
        #expect(pages.map(\.kind) == ["discards"])
    }

    @Test func aBlackHoleWithoutEarlierSamplesIsNoStandbyPort() async throws {
        let other = Stream("b", 4, .forwarded(3), 100, always, [unicast(7, 8)])
        let discarded = Stream("b", 2, .counted, 4, later, [unicast(1, 2)])
        let pages: [SampledFabric.Page] = try await SampledFabric(streams: [other, discarded]).pages(until: 100)
        #expect(pages.map(\.kind) == ["discards"])
    }

    @Test func aHostThatGoesDownHidesNoBlackHole() async throws {
        let fabric = SampledFabric(streams: removedVLAN(.counted), upTimes: ["b 4": before])
        let pages: [SampledFabric.Page] = try await fabric.pages(until: 60)
        #expect(pages.contains { $0.kind == "black_hole" }, "\(pages.map(\.incident.summary))")
    }

    @Test(arguments: [Stream.Fate.discarded, .counted, .countedTwice])
    func aStandbyPortDoesNotPage(fate: Stream.Fate) async throws {
        let floods = Stream("c", 2, fate, 40, 0..<60, request(from: 2))
        try await expectNoPage(conversation(always) + [floods])
    }

    @Test(arguments: [Stream.Fate.discarded, .counted, .countedTwice])
    func aChangeOfTheSpanningTreeDoesNotPage(fate: Stream.Fate) async throws {
        try await expectNoPage(blocked(fate))
    }

    @Test func anAccessListDoesNotPage() async throws {
        try await expectNoPage(conversation(always) + [Stream("b", 2, .discarded, 900, later, [unicast(5, 2)])])
    }

    @Test func aVirtualMachineThatMovesDoesNotPage() async throws {
        let moved: [Stream] = [("a", 3, 2), ("c", 1, 3)].map {
            Stream($0, $1, .forwarded($2), 100, later, [unicast(1, 2)])
        }
        let replies: [Stream] = [("c", 3, 1), ("a", 2, 3)].map {
            Stream($0, $1, .forwarded($2), 100, later, [unicast(2, 1)])
        }
        let floods = Stream("b", 2, .discarded, 40, later, request(from: 1))
        try await expectNoPage(conversation(before) + moved + replies + [floods])
    }
}
