// Port counters and usage with many ports, long times and several nodes. Polls are written directly to the store.

import AgentRecords
import Bytes
import DataFiles
import DatagramBuilding
import Glibc
import Labels
import Logging
import QueryScope
import Synchronization
import Testing

@testable import Billing
@testable import History
@testable import HistoryStorage
@testable import SamplingScans

private let origin = PortHour.interval(at: start).upperBound

private func time(slot: Int) -> Int64 { origin + Int64(slot) * PortHour.slotLength }

/// From 1 to 101 MB/s, without any pattern.
private func noise(_ port: UInt32, _ slot: Int) -> Float {
    1e6 + Float(IPAddress(v6High: UInt64(port), low: UInt64(slot)).stableHash % 100_000_000)
}

extension RecordedHistory {
    /// Each agent has 64 ports.
    fileprivate func poll(slots: Range<Int>, ports: UInt32, rate: (UInt32, Int) -> Float = noise) {
        recorder.clock.note(arrival: time(slot: slots.lowerBound))
        for slot in slots {
            let arrival = time(slot: slot + 1)
            recorder.clock.note(arrival: arrival)
            for first in stride(from: 0, to: ports, by: 64) {
                let points = (first..<min(ports, first + 64)).map { port in
                    var values = PortPoint.Values.zero
                    values[0] = rate(port, slot)
                    values[1] = rate(port + ports, slot)
                    return PortPoint(ifIndex: port, interval: time(slot: slot)..<arrival, means: values, maxima: values)
                }
                let bytes = points.reduce(0) { $0 + $1.byteCount(isRollup: false) }
                let entry = Entry(arrival: arrival, agent: IPAddress(v4: 1 + first), payloadBytes: bytes)
                recorder.append(entry, to: Layer.ports.lowerBound) { output in
                    for point in points { point.write(to: &output, arrival: arrival, isRollup: false) }
                }
            }
            recorder.clock.note(processed: arrival)
        }
    }

    fileprivate func maintain() {
        let maintenance = HistoryMaintenance(store)
        for _ in 0..<20 { maintenance.run() }
        store.compact()
    }
}

private func usage(_ nodes: [RecordedHistory], slots: Int, isSum: Bool = false) async throws -> [UsageRow] {
    var query = UsageQuery(agents: .all, interval: origin..<time(slot: slots))
    query.isSum = isSum
    query.step = PortHour.length
    return try await RecordedHistory.coordinator(nodes, now: time(slot: slots)).usage(query).rows
}

private func metrics(
    _ nodes: [RecordedHistory], slots: Int, _ ranking: HistoryMetricsQuery.Ranking = .mean, copies: Int = 1
) async throws -> HistoryMetrics {
    let terms = try (Array(repeating: "sum:ifinoctets", count: copies) + ["ifinoctets"]).map {
        try HistoryMetricsQuery.Term($0)
    }
    var query = HistoryMetricsQuery(
        terms, agents: .all, interval: origin..<time(slot: slots), step: PortHour.slotLength)
    query.count = 3
    query.ranking = ranking
    return try await RecordedHistory.coordinator(nodes, now: time(slot: slots)).metrics(query)
}

/// The same polls on one node, and on two between which the shard moves halfway.
private func moved(slots: Int, ports: UInt32, rate: (UInt32, Int) -> Float = noise) -> (
    one: [RecordedHistory], two: [RecordedHistory]
) {
    let one = RecordedHistory()
    let two = [RecordedHistory(), RecordedHistory(ownershipStart: .at(time(slot: slots / 2) + 1))]
    one.poll(slots: 0..<slots, ports: ports, rate: rate)
    two[0].poll(slots: 0..<slots / 2, ports: ports, rate: rate)
    two[0].store.endOwnership([0])
    two[1].poll(slots: slots / 2..<slots, ports: ports, rate: rate)
    return ([one], two)
}

@Suite struct PortScale {
    /// With 32 terms, a scan has room for 16,384 ports.
    @Test func morePortsThanOneScanHolds() async throws {
        let history = RecordedHistory()
        history.poll(slots: 0..<1, ports: 17_000) { port, _ in port % 8_000 == 900 ? Float(port) : 1 }
        let result = try await metrics([history], slots: 1, copies: 31)
        #expect(!result.isTruncated && result.series[0].points == [43_697])
        #expect(result.series.compactMap(\.port?.ifIndex) == [16_900, 8_900, 900])
    }

    @Test(arguments: [1, 14]) func partitionsAndThreadsChangeNoResult(slots: Int) async throws {
        let history = RecordedHistory()
        history.poll(slots: 0..<slots, ports: 640)
        history.maintain()
        var profile = AgentProfile()
        profile.interfacesByType = ["other": [1]]
        for agent in 1...UInt32(7) { history.store.update(profile, of: IPAddress(v4: agent), since: 0) }
        let divided = history.withThreeThreads
        #expect(divided.context.profiles.count == 7)
        #expect(try await usage([divided], slots: slots) == usage([history], slots: slots))
        let series = try await [metrics([history], slots: slots).series, metrics([divided], slots: slots).series]
        #expect(series[0].count == 4 && "\(series[0])" == "\(series[1])")
    }

    /// Port 0 has the largest mean, but is not among the first 600 of either node.
    @Test(arguments: HistoryMetricsQuery.Ranking.allCases) func countersOfAMovedShard(
        ranking: HistoryMetricsQuery.Ranking
    ) async throws {
        let nodes = moved(slots: 2, ports: 1_300) { port, slot in
            port == 0 ? 9_000 : Float(port + (port % 2 == slot ? 10_000 : 0))
        }
        let one = try await metrics(nodes.one, slots: 2, ranking).series
        let two = try await metrics(nodes.two, slots: 2, ranking).series
        #expect(one.map(\.port?.ifIndex) == two.map(\.port?.ifIndex) && one.map(\.points) == two.map(\.points))
        #expect((two[1].port?.ifIndex == 0) == (ranking == .mean))
    }

    @Test(arguments: [false, true]) func usageOfAMovedShard(isSum: Bool) async throws {
        let nodes = moved(slots: 100, ports: 4)
        let computed = try await usage(nodes.one, slots: 100, isSum: isSum)
        for node in nodes.one + nodes.two { node.maintain() }
        #expect(HistorySnapshot(nodes.one[0].store).usageTimes.contains(time(slot: 95)))
        #expect(try await usage(nodes.one, slots: 100, isSum: isSum) == computed)
        let rows = computed + (try await usage(nodes.two, slots: 100, isSum: isSum))
        #expect(rows.count == (isSum ? 2 : 8))
        for row in rows {
            let ports: [UInt32] = row.ifIndex.map { [$0] } ?? [0, 1, 2, 3]
            let rates = (0..<100).map { slot in ports.reduce(0.0) { $0 + 8 * Double(noise($1, slot)) } }.sorted()
            #expect(isNear(row.total.input.p95 ?? 0, rates[94], within: 1e-3))
            #expect(isNear(row.total.input.peak ?? 0, rates[99], within: 1e-3))
            #expect(isNear(row.total.input.mean ?? 0, rates.reduce(0, +) / 100, within: 1e-3))
            #expect(isNear(row.total.coverage, 1, within: 1e-6))
        }
    }

    /// Each of two nodes may send half of the limit at once.
    @Test(arguments: [false, true]) func aSplitHourWithMorePortsThanOneResponseHolds(isSum: Bool) async throws {
        let nodes = moved(slots: 2, ports: UInt32(SplitHourRequest.piecesMax / 2 + 64))
        var query = UsageQuery(agents: .all, interval: origin..<time(slot: 2))
        query.isSum = isSum
        query.ranking = .bytes
        for node in nodes.two { node.recorder.markPendingHours(at: time(slot: 1)) }
        let now: Int64 = time(slot: 2)
        let one = try await RecordedHistory.coordinator(nodes.one, now: now).usage(query)
        let two = try await RecordedHistory.coordinator(nodes.two, now: now).usage(query)
        #expect(!two.isTruncated && two.rows.count == (isSum ? 1 : query.count))
        #expect(two.rows == one.rows)
    }

    @Test func groupsInSeveralScansEqualSingleSums() async throws {
        let coordinator = RecordedHistory.coordinator(moved(slots: 4, ports: 80).two, now: time(slot: 4))
        let ports: [UInt32] = Array(30..<70)
        var query = UsageQuery(agents: .all, interval: time(slot: -9_000)..<time(slot: 4))
        #expect(UsageSumRequest.groupsMax(in: query.interval) < ports.count)
        query.groups =
            ports.map { DatedSelection([IPAddress(v4: 1 + $0 / 64 * 64): PortSet([$0])]) } + [DatedSelection([:])]
        let rows = try await coordinator.usage(query).rows
        #expect(rows.map(\.portCount) == ports.map { _ in 1 } + [0])
        for (port, row) in zip(ports, rows) {
            let peak = (0..<4).map { 8 * Double(noise(port, $0)) }.max() ?? 0
            #expect(isNear(row.total.input.peak ?? 0, peak, within: 1e-3))
            #expect(row.total.input.utilization == nil, "these ports have no speed")
        }
    }

    /// As above, port 0 is nominated by neither node.
    @Test(arguments: UsageQuery.Ranking.allCases) func usageRankingOfAMovedShard(ranking: UsageQuery.Ranking)
        async throws
    {
        let nodes = moved(slots: 2, ports: 300) { port, slot in
            port == 0 ? 9_000 : Float(port + (port % 2 == slot ? 10_000 : 0))
        }
        var query = UsageQuery(agents: .all, interval: origin..<time(slot: 2))
        query.ranking = ranking
        query.count = 1
        let one = try await RecordedHistory.coordinator(nodes.one, now: time(slot: 2)).usage(query).rows
        let two = try await RecordedHistory.coordinator(nodes.two, now: time(slot: 2)).usage(query).rows
        #expect(one.count == 1 && two.count == 1)
        let order = UsageRanking(figure: ranking, count: 1)
        #expect(
            one.map(\.port) == two.map(\.port) || isNear(order.value(of: one[0]), order.value(of: two[0]), within: 2e-3)
        )
    }

    @Test func aPortThatStopsDoesNotInflateASum() throws {
        let interval = origin..<time(slot: 1)
        var slot = SlotSum()
        slot.add(SlotRates(start: origin, input: 1_000, output: 0, seconds: 300, isCoarse: false))
        slot.add(SlotRates(start: origin, input: 0, output: 0, seconds: 160, isCoarse: false))
        var sum = UsageSum(interval, recorded: Intervals(interval))
        try sum.merge(PartialUsageSum(slots: [slot]))
        let figures = sum.figures(of: interval, expected: nil)
        #expect(figures.input.peak == 8_000 && figures.input.bytes == 300_000 && figures.coverage < 0.8)
    }

    /// The busier port's shard has moved in the middle of four minutes.
    @Test(arguments: [(120.0, 1.0), (30, 0.625)]) func aSumHasPortsWithOnlyShortParts(seconds: Double, coverage: Double)
        throws
    {
        let interval = origin..<origin + 240 * second
        var sum = UsageSum(interval, recorded: Intervals(interval))
        var steady = SlotSum()
        steady.add(SlotRates(start: origin, input: 1_000, output: 0, seconds: 240, isCoarse: false))
        try sum.merge(PartialUsageSum(slots: [steady], countedShards: [0]))
        var part = SlotSum()
        part.add(SlotRates(start: origin, input: 4_000, output: 0, seconds: seconds, isCoarse: false))
        for _ in 0..<2 { try sum.merge(PartialUsageSum(slots: [part], briefPorts: [1: 1])) }
        let figures = sum.figures(of: interval, expected: nil)
        let rate = 8_000 + 32_000 * seconds / 120
        #expect(figures.input.mean == rate && figures.input.peak == rate)
        #expect(sum.portCount == 2 && figures.coverage == coverage)
    }

    @Test func usageOutlivesTheRollupsAndARestart() async throws {
        let path = "/tmp/weir-usage-\(UInt64.random(in: 0 ... .max))"
        defer { removeDirectory(path) }
        func open(_ history: RecordedHistory) throws -> SegmentWriter {
            defer { history.store.beginOwnership([0], .original) }
            return try SegmentWriter(
                path: path, bytesMax: 1 << 30, writesPayload: false, store: history.store, logger: Logger(label: "test")
            )
        }
        func record() async throws -> [UsageRow] {
            let history = RecordedHistory()
            let writer = try open(history)
            history.poll(slots: 0..<30, ports: 3)
            history.maintain()
            writer.flush(isLast: true)
            return try await usage([history], slots: 24)
        }
        let expected = try await record()
        let restarted = RecordedHistory()
        _ = try open(restarted)
        restarted.store.state.withLock {
            for layer in Layer.ports { $0.layers[layer].lost = Intervals(0..<historyTimeMax) }
        }
        #expect(try await usage([restarted], slots: 24) == expected && expected.count == 3)
    }

    @Test func hourlyMeansHaveNoPercentile() async throws {
        let history = RecordedHistory()
        history.poll(slots: 0..<40, ports: 1) { _, _ in 1e6 }
        history.maintain()
        history.store.state.withLock { state in
            for layer in Layer.ports.dropLast() + [Layer.usage] {
                while state.layers[layer].oldest != nil { state.evict(from: layer) }
            }
        }
        let figures = try #require(try await usage([history], slots: 24).first).total.input
        #expect(figures.mean == 8e6 && figures.p95 == nil && figures.peak == nil)
    }

    /// Even if all rates are noise, and all other layers want more room.
    @Test func thirteenMonthsOf18000PortsFitIntoTheDefaultDirectory() {
        let history = RecordedHistory()
        // A worker would also retain the polls of its first hour.
        history.store.beginOwnershipOfAllShards()
        history.poll(slots: 0..<12, ports: 5_000)
        history.poll(slots: 12..<14, ports: 0)
        history.maintain()
        let hourOf5000: Int = history.store.state.withLock { $0.layers[Layer.usage].sealedBytes }
        let needed: Int = Int(UsageProtection.period / PortHour.length) * hourOf5000 * 18 / 5
        let segment = (10 << 30) / 256
        var bytes = Array(repeating: 256 * segment, count: Layer.count)
        bytes[Layer.usage] = needed
        bytes[Layer.counterGaps] = needed / 20
        let room = Int(Double(10 << 30) * UsageProtection.directoryShare)
        while bytes.reduce(0, +) > 10 << 30,
            let layer = UsageProtection().layerToShrink(
                bytes: bytes, protectedBytesMax: room, oldest: { _ in (segment, 1) })
        {
            bytes[layer] -= segment
        }
        #expect(needed > 0 && bytes[Layer.usage] == needed && bytes[Layer.counterGaps] == needed / 20)
    }

    @Test(arguments: [10, 47, 500, 1_400, 20_000], [false, true])
    func theSamplingCheckReachesAllAgents(count: UInt32, isBusy: Bool) {
        let agents = (0..<count).map { (address: IPAddress(v4: $0), portCount: 64) }
        var rotation = SamplingRotation()
        var batches: [SamplingRotation.Batch] = []
        for _ in 0..<SamplingRotation.runsPerRound {
            for batch in rotation.next(among: agents) {
                batches.append(batch)
                rotation.charge(isBusy ? Double(batch.costMax) : 0)
            }
        }
        #expect(Set(batches.flatMap(\.agents)).count == count)
        #expect(batches.allSatisfy { $0.portCount <= 16_064 && $0.costMax / $0.portCount >= 256 << 10 })
        #expect((batches.count < SamplingRotation.runsPerRound) == (isBusy && count <= 500))
    }
}
