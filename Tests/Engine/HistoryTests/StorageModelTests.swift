// Runs the storage model of StorageSimulation.swift, and tests the eviction rule.

import Bytes
import DatagramBuilding
import Glibc
import Queries
import SFlow
import SeededRandom
import ShardEngine
import Testing
import Wire

@testable import History
@testable import HistoryStorage

@Suite struct StorageModel {
    @Test(arguments: seeds(getenv("SCENARIOS").flatMap { UInt64(String(cString: $0)) } ?? 16))
    func nothingIsSilentlyWrong(seed: UInt64) async throws {
        let simulation = try Simulation(seed: seed)
        for round in 0..<4 {
            for _ in 0..<8 { try simulation.step() }
            #expect(try await simulation.verify(needsPayload: round == 2) > 0)
        }
        #expect(simulation.mergeCount > 0)
    }

    @Test(arguments: seeds(getenv("SCENARIOS").flatMap { UInt64(String(cString: $0)) } ?? 8))
    func theBucketOutlivesTheDisk(seed: UInt64) async throws {
        let simulation = try Simulation(seed: seed)
        try simulation.addBucket()
        for round in 0..<4 {
            for _ in 0..<6 { try simulation.stepWithBucket() }
            #expect(try await simulation.verify(needsPayload: round == 2) > 0)
        }
    }

    @Test(arguments: seeds(getenv("SCENARIOS").flatMap { UInt64(String(cString: $0)) } ?? 4), [false, true])
    func summariesCountEachDatagramOnce(seed: UInt64, hasBucket: Bool) async throws {
        let simulation = try Simulation(seed: seed)
        simulation.addSummaries()
        if hasBucket { try simulation.addBucket() }
        var count = 0
        for tier in [SummaryTier.hourly, .daily, .daily] {
            for _ in 0..<7 { try hasBucket ? simulation.stepWithBucket() : simulation.step() }
            count += try await simulation.verifySummaries(of: tier)
        }
        #expect(count > 0)
    }

    @Test(arguments: seeds(getenv("SCENARIOS").flatMap { UInt64(String(cString: $0)) } ?? 8))
    func installationsShareABucket(seed: UInt64) async throws {
        let simulation = try InstallationSimulation(seed: seed)
        for _ in 0..<2 {
            for _ in 0..<7 { try await simulation.step() }
            try await simulation.verify()
        }
    }

    @Test func aDatagramBeforeAStepBackIsDetectedClaimsNoTime() async throws {
        let history = RecordedHistory()
        let early = start - 86_400 * second
        history.ingest(Datagram(sequence: 1, uptime: 1).bytes, at: start)
        history.ingest(Datagram(sequence: 2, uptime: 2).bytes, at: early)
        for time in [early + second, start + 5 * second] { history.recorder.clock.note(announced: time) }
        #expect(
            try await RecordedHistory.coordinator([history]).status().gaps.first?.interval == early + second + 1..<start
        )
    }

    @Test func whatAWrongClockHasHiddenReturns() async throws {
        let history = RecordedHistory()
        var number: UInt32 = 0
        for (source, seconds) in [(1, 0..<900), (2, 100..<200), (3, 950..<1000)] as [(UInt32, Range<Int64>)] {
            for time in seconds.map({ start + $0 * second }) {
                number += 1
                let sample = Framed.packet(number, DataSource(classNumber: 0, index: 1), from: source, to: 9)
                history.recorder.clock.note(announced: time)
                history.ingest(Datagram(sequence: number, uptime: 1000 * number, [sample]).bytes, at: time)
            }
        }
        let totals = try await history.flows(HistoryFlowsQuery(value: "frames")).totals
        #expect(totals == ["0.0.0.1": 900_000, "0.0.0.3": 50_000])
    }

    @Test func aCorrectionOfTheClockOutlastsADowntime() {
        var timeline = Timeline()
        let corrected = start + 30 * day
        timeline.resume(at: start, until: 0)
        let span = timeline.step(from: 0, at: corrected + hour, to: corrected, newest: corrected + hour)
        timeline.end(at: span.base + day)
        timeline.resume(at: corrected + 5 * day, until: span.base + day)
        #expect(timeline.visible.filter { $0.interval.contains(corrected) }.map(\.base) == [span.base])
    }

    @Test func retentionContinuesAfterAClockThatWasAhead() {
        var timeline = Timeline()
        let ahead = start + 365 * 86_400 * second
        timeline.resume(at: ahead, until: 0)
        let span = timeline.step(from: 0, at: ahead + second, to: start, newest: ahead + second)
        timeline.end(at: span.base + 100 * second)
        timeline.resume(at: start + 110 * second, until: span.base + 100 * second)
        #expect(timeline.storedTime(before: start + 50 * second) == span.base + 50 * second)
    }

    @Test func evictingACoarseLayerHidesNoFinerOne() {
        var bytes = Array(repeating: 0, count: Layer.count)
        (bytes[0], bytes[9]) = (100, 10)
        #expect(Layer.toShrink(bytes: bytes, oldest: { (bytes: 1, end: $0 == 9 ? 95 : 91) }) == 0)
        #expect(Layer.toShrink(bytes: bytes, oldest: { (bytes: 1, end: $0 == 9 ? 85 : 91) }) == 9)
    }

    @Test func aSmallFineLayerDoesNotProtectALargeOne() {
        var bytes = Array(repeating: 0, count: Layer.count)
        bytes[2...4] = [10, 1000, 100]
        let ends: [Int64] = [0, 0, 99, 60, 20]
        #expect(Layer.toShrink(bytes: bytes, oldest: { (bytes: 10, end: ends[$0]) }) == 3)
    }

    @Test func theOnlySegmentOfACoarseLayerStays() {
        var bytes = Array(repeating: 0, count: Layer.count)
        bytes[0] = 100
        bytes[9] = 10
        #expect(Layer.toShrink(bytes: bytes, oldest: { (bytes: 10, end: $0 == 9 ? 85 : 91) }) == 0)
    }

    @Test(arguments: [false, true]) func aBusierAgentDoesNotShortenTheReach(onDisk: Bool) async throws {
        let equal = try await Simulation.reach(busyFactor: 1, onDisk: onDisk)
        #expect(equal.oldDatagrams > 100)
        for factor in [4, 100] {
            let reach = try await Simulation.reach(busyFactor: factor, onDisk: onDisk)
            #expect(reach.oldDatagrams > equal.oldDatagrams / 2, "\(factor) times as busy")
            #expect(reach.completeDatagrams > equal.completeDatagrams / 2, "\(factor) times as busy")
        }
    }
}
