// Pinned datagrams are copied before they are downsampled, however their copying is postponed.

import Bytes
import DatagramBuilding
import QueryScope
import SeededRandom
import SFlow
import Testing
import Wire

@testable import History

/// Agents that send 25 datagrams per second each into a small history: so few that none has the lowest rank.
private struct PinnedTraffic {
    let history = RecordedHistory(bytesMax: 1 << 20)
    private(set) var now = start
    var random: SeededGenerator
    private let maintenance: HistoryMaintenance
    private var sequences: [UInt32: UInt32] = [:]

    init(seed: UInt64) { (random, maintenance) = (SeededGenerator(seed: seed), HistoryMaintenance(history.store)) }

    /// - Parameters:
    ///   - groups: of sixteen agents each.
    ///   - busyAgent: sends 400 datagrams per second in addition. After 4,096 it has the lowest rank.
    mutating func run(seconds: Int, groups: UInt32, busyAgent: UInt32? = nil) {
        for number in 0..<400 * UInt32(seconds) {
            for group in 0..<groups { send(from: 1 + 16 * group + number % 16, at: now) }
            if let busyAgent { send(from: busyAgent, at: now) }
            now += second / 400
            if number % 100 == 99 { maintenance.run() }
        }
    }

    mutating func send(from agent: UInt32, at arrival: Int64) {
        let sequence = sequences[agent, default: 0] + 1
        sequences[agent] = sequence
        let samples = (0..<4).map {
            Framed.packet(
                4 * sequence + $0, DataSource(classNumber: 0, index: 1), from: .random(in: 1...1 << 30, using: &random),
                to: .random(in: 1...1 << 30, using: &random), frameBytes: 100)
        }
        let uptime = UInt32((arrival - start) / 1_000_000)
        history.ingest(
            Datagram(agent: IPAddress(v4: agent), sequence: sequence, uptime: uptime, samples).bytes, at: arrival)
    }

    func pin(_ agent: IPAddress, _ interval: Range<Int64>) async {
        await RecordedHistory.coordinator([history]).pin([agent: Intervals(interval)])
    }

    func expectOnlyComplete(_ agent: IPAddress, _ interval: Range<Int64>, keys: String = "ipttl", lateCount: Int64 = 0)
        async throws
    {
        var query = HistoryFlowsQuery(keys: keys, value: "frames")
        (query.interval, query.isExact) = (interval, true)
        #expect(try await history.flows(query).oneIn > 1)
        query.agents = .listed(addresses: [agent, IPAddress(v4: 20)], names: [])
        #expect(try await history.flows(query).oneIn > 1)
        query.agents = .listed(addresses: [agent], names: [])
        let pinned = try await history.flows(query)
        let packets = Double((Int64(interval.count) / second * 25 + lateCount) * 4 * 1000)
        let comment: Comment = "\(keys) from second \((interval.lowerBound - start) / second)"
        #expect(pinned.oneIn == 1, comment)
        #expect(pinned.totals.values.reduce(0, +) == packets, comment)
    }
}

@Suite struct Pins {
    /// From the start until long after the first eviction. The complete tier reaches less far back than a pin may
    /// otherwise wait.
    @Test(arguments: seeds(2)) func aNewPinEverySecond(seed: UInt64) async throws {
        var traffic = PinnedTraffic(seed: seed)
        var pins: [(agent: IPAddress, interval: Range<Int64>)] = []
        traffic.run(seconds: 5, groups: 3)
        for _ in 0..<20 {
            let agent = IPAddress(v4: .random(in: 1...16, using: &traffic.random))
            let first = traffic.now - 4 * second
            pins.append((agent, first..<first + second))
            await traffic.pin(agent, first..<first + second)
            traffic.run(seconds: 1, groups: 3)
        }
        traffic.run(seconds: 12, groups: 3)
        for (agent, interval) in pins { try await traffic.expectOnlyComplete(agent, interval) }
    }

    @Test(arguments: [20, 22, 24]) func aFloodShortensTheReach(quietSeconds: Int) async throws {
        var traffic = PinnedTraffic(seed: 1)
        let agent = IPAddress(v4: 1)
        let interval = start + 12 * second..<start + 28 * second
        await traffic.pin(agent, interval)
        traffic.run(seconds: quietSeconds, groups: 1)
        traffic.run(seconds: 14, groups: 4)
        try await traffic.expectOnlyComplete(agent, interval)
    }

    /// The originals reach back a little less than the three seconds for which late datagrams are awaited.
    @Test func aTotalThatIsCompleteIncludesLateDatagrams() async throws {
        var traffic = PinnedTraffic(seed: 1)
        var query = HistoryFlowsQuery(keys: "ipid", value: "frames")
        let agent = IPAddress(v4: 1)
        let interval = start + 5 * second..<start + 6 * second
        await traffic.pin(agent, interval)
        traffic.run(seconds: 8, groups: 1)
        traffic.send(from: 1, at: interval.upperBound - second / 10)
        traffic.run(seconds: 6, groups: 1)
        (query.agents, query.interval, query.isExact) = (.listed(addresses: [agent], names: []), interval, true)
        let result = try await traffic.history.flows(query)
        let total = result.totals.values.reduce(0, +)
        #expect(total > 0 && (result.oneIn > 1 || total == 26 * 4 * 1000), "\(total) at 1 in \(result.oneIn)")
    }

    /// Each second, datagrams arrive for times that have been copied, and for times that have not. Each must count
    /// exactly once.
    @Test func lateDatagramsAreAddedToPins() async throws {
        var traffic = PinnedTraffic(seed: 1)
        let agent = IPAddress(v4: 1)
        let interval = start + 4 * second..<start + 5 * second
        for _ in 0..<4096 { traffic.send(from: 100, at: start) }
        traffic.run(seconds: 3, groups: 1, busyAgent: 100)
        await traffic.pin(agent, interval)
        traffic.run(seconds: 2, groups: 1, busyAgent: 100)
        for _ in 0..<25 {
            for arrival in [
                interval.lowerBound - 1, .random(in: interval, using: &traffic.random), interval.upperBound,
            ] {
                for agent: UInt32 in [1, 2] { traffic.send(from: agent, at: arrival) }
            }
            traffic.run(seconds: 1, groups: 1, busyAgent: 100)
        }
        // The first key needs the originals.
        for keys in ["ipid", "ipttl"] {
            try await traffic.expectOnlyComplete(agent, interval, keys: keys, lateCount: 25)
        }
    }

    /// Most quarters of a second have no datagram left, and a late one is not downsampled.
    @Test func aPinOfDownsampledTimesNeverAppearsComplete() async throws {
        var traffic = PinnedTraffic(seed: 1)
        var query = HistoryFlowsQuery(keys: "ipid", value: "frames")
        var emptyCount = 0
        let agent = IPAddress(v4: 1)
        let windows = (0..<8).map { start + 12 * second + $0 * second / 4 }.map { $0..<$0 + second / 4 }
        traffic.run(seconds: 24, groups: 1)
        await traffic.pin(agent, start + 12 * second..<start + 14 * second)
        traffic.run(seconds: 1, groups: 1)
        (query.agents, query.isExact) = (.listed(addresses: [agent], names: []), true)
        for window in windows {
            query.interval = window
            let before = try await traffic.history.flows(query)
            traffic.send(from: 1, at: window.lowerBound)
            traffic.run(seconds: 1, groups: 1)
            let after = try await traffic.history.flows(query)
            #expect(before.oneIn > 1 && after.oneIn > 1)
            let added: Double = after.totals.values.reduce(0, +) - before.totals.values.reduce(0, +)
            #expect(added == 4_000)
            if before.totals.isEmpty { emptyCount += 1 }
        }
        #expect(emptyCount > 0)
    }

    /// The quiet agent is exempt from downsampling, and in some intervals its datagram is the only one left.
    @Test func aQuietAgentDoesNotHideDownsampling() async throws {
        var traffic = PinnedTraffic(seed: 1)
        var query = HistoryFlowsQuery(keys: "ipid", value: "frames")
        var windows: [Range<Int64>] = []
        for _ in 0..<8 {
            traffic.send(from: 99, at: traffic.now)
            windows.append(traffic.now..<traffic.now + second / 400)
            traffic.run(seconds: 1, groups: 1)
        }
        traffic.run(seconds: 4, groups: 1)
        query.isExact = true
        var aloneCount = 0
        for window in windows {
            query.interval = window
            query.agents = .listed(addresses: [IPAddress(v4: 99)], names: [])
            let quiet = try await traffic.history.flows(query)
            for agents in [AgentSelector.all, .listed(addresses: [IPAddress(v4: 1), IPAddress(v4: 99)], names: [])] {
                query.agents = agents
                let both = try await traffic.history.flows(query)
                let total = both.totals.values.reduce(0, +)
                #expect(both.oneIn > 1 || total == 8_000, "\(agents)")
                if quiet.oneIn == 1, total == 4_000 { aloneCount += 1 }
            }
        }
        #expect(aloneCount > 0)
    }

    @Test func levelsAreStoredSinceFormat3() throws {
        var metadata = HistoryMetadata()
        var levels = PinLevels()
        let agent = IPAddress(v4: 1)
        func restored(format: Int, droppingLast count: Int = 0) throws -> HistoryMetadata {
            var writer = WireWriter()
            metadata.encode(into: &writer)
            let addedLater =
                metadata.summaries.wireBytes + metadata.usageUntil.wireBytes + Provenance().wireBytes
                + metadata.gapsFilledUntil.wireBytes + Receipts().wireBytes
            var bytes = Array(writer.bytes.dropLast(count + addedLater.count))
            // Before format 5, intervals with other numbers of shards had a dictionary of their own.
            bytes.insert(0, at: 2)
            var reader = WireReader(bytes)
            let restored = try HistoryMetadata(from: &reader, format: format)
            try reader.finish()
            return restored
        }
        metadata[pins: .compact][agent] = Intervals(10..<40)
        // Format 2 ends before the two empty dictionaries.
        #expect(try restored(format: 2, droppingLast: 2)[pins: .compact][agent]?.ranges == [10..<40])
        levels.insert(Intervals(10..<20), level: 9)
        levels.insert(Intervals(20..<30), level: 1)
        metadata[pinLevels: .compact][agent] = levels
        let stored = try #require(try restored(format: 3)[pinLevels: .compact][agent])
        #expect([10..<40, 20..<40, 30..<40].map { stored.coarsest(at: Intervals($0)) } == [9, 1, 0])
    }
}
