// Summaries against the true traffic: values, stated errors, reach, steps, bounds, counting rules and retention.

import Bytes
import DatagramBuilding
import FlowLanguage
import PacketBuilding
import QueryScope
import SeededRandom
import SFlow
import Testing
import Wire

@testable import AgentRecords
@testable import CountingAnalysis
@testable import CountingScans
@testable import History
@testable import HistoryStorage
@testable import PacketCounting

private let pairKeys = ["ipsource", "ipdestination"]

private func days(_ first: Int64, count: Int64 = 1) -> Range<Int64> {
    midnight + first * day..<midnight + (first + count) * day
}

/// The directory has room for about six rows per host and busy hour, as the default one has for 5,000 hosts.
private func simulate(days count: Int64, busyHours: Int64, hasSpine: Bool = false) throws
    -> (SummarizedHistory, ChurningNetwork)
{
    let hoursPerDirectory = Int(3 * max(count, 40) * busyHours)
    let history = try SummarizedHistory(diskMax: 1_700 * hoursPerDirectory)
    history.summarizer.hoursPerDirectory = hoursPerDirectory
    history.summarizer.rowsMin = 16
    var network = ChurningNetwork()
    network.hasSpine = hasSpine
    for date in 0..<count {
        let begin = days(date).lowerBound
        try network.send(packets: 300 * Int(busyHours), during: begin..<begin + busyHours * hour, to: history)
        history.summarize(at: begin + day)
    }
    history.summarize(at: history.now + hour)
    return (history, network)
}

extension HistoryFlow {
    /// Allows for the rounding of stored amounts.
    fileprivate func covers(_ truth: Double) -> Bool { abs(total - truth) <= total * ((error ?? 0) + 1e-4) }
}

@Suite struct Summaries {
    @Test func aSimulatedYear() async throws {
        let (history, network) = try simulate(days: 366, busyHours: 1)
        let status = try await history.coordinator.status()
        #expect(status.diskBytes <= status.diskBytesMax)
        #expect(status.tiers.contains { $0.key >= 16 && $0.value.contains(midnight) }, "old samples are downsampled")
        #expect(status.summaryTiers[Int(hour)]?.contains(midnight) == true)
        var covered: [Bool] = []
        for date in stride(from: Int64(0), to: 366, by: 5) {
            for (side, key) in pairKeys.enumerated() {
                let found = try await history.coordinator.flows(HistoryFlowsQuery([key], in: days(date))).totals
                let hosts = network.hosts(side: side, on: date).sorted { $0.value > $1.value }
                let errors = hosts.map { abs(found[$0.key, default: 0] / $0.value - 1) }
                try #require(errors.prefix(5).allSatisfy { $0 < 0.01 }, "top \(key) of day \(date)")
                try #require(errors.sorted()[errors.count / 2] < 0.1, "median \(key) of day \(date)")
            }
            let pairs = try await history.coordinator.flows(HistoryFlowsQuery(pairKeys, in: days(date)))
            #expect(pairs.gaps.isEmpty)
            covered += pairs.flows.map { $0.covers(network.truth[date]?[$0.key] ?? 0) }
        }
        #expect(covered.count { $0 } > covered.count * 95 / 100)

        let truth = network.truth.values.reduce(into: [String: Double]()) { $0.merge($1, uniquingKeysWith: +) }
        let year = try await history.coordinator.flows(HistoryFlowsQuery(pairKeys, in: days(0, count: 366)))
        #expect(year.summaryThreshold > 0, "rows were drawn")
        #expect(year.flows.count { $0.covers(truth[$0.key] ?? 0) } > year.flows.count * 95 / 100)
    }

    @Test func theyOutliveTheSamples() async throws {
        let (history, network) = try simulate(days: 2, busyHours: 3)
        var query = HistoryFlowsQuery(["ipsource"], in: days(0))
        #expect(try await !history.coordinator.flows(query).sources.hasSummaries, "complete samples are better")
        history.dropSamples()
        for (preferred, period) in [(nil, hour), (FlowSources.Kind.summaries, day)] {
            query.preferredSource = preferred
            let result = try await history.coordinator.flows(query)
            #expect(result.sources.resolution == period && result.gaps.isEmpty && !result.sources.hasSamples)
            for (host, bytes) in network.hosts(side: 0, on: 0) {
                #expect(abs(result.totals[host, default: 0] / bytes - 1) < 1e-3)
            }
        }
        let other = try await history.coordinator.flows(HistoryFlowsQuery(["tcpflags"], in: days(0)))
        #expect(other.gaps.map(\.interval) == [days(0)])
        #expect(try await history.coordinator.status().interval?.lowerBound == start)
    }

    /// Rows have masked the destination port of the requests.
    @Test func aServiceOnAHighPort() async throws {
        let history = try SummarizedHistory()
        for number in 1...UInt32(20) {
            history.advance(to: midnight + Int64(number) * second)
            let client = 40_000 + Int(number)
            let samples = [tcp(client, 50_051), tcp(50_051, client)].map {
                Framed.packetSample(number, ethernet(0x0800, ipv4(6, $0)), length: 58)
            }
            try history.record(Datagram(sequence: number, uptime: number, samples).bytes)
        }
        history.summarize(at: midnight + day + hour)
        history.dropSamples()
        let result = try await history.coordinator.flows(HistoryFlowsQuery(["source", "service"], in: days(0)))
        #expect(result.sources.hasSummaries && result.flows.map(\.key) == ["192.0.2.10,50051"])
    }

    @Test func anotherWorkerServesThemFromTheBucket() async throws {
        let (departed, _) = try simulate(days: 1, busyHours: 2)
        let objects = MemoryBucket()
        #expect(objects.attach(departed.history.store, departed.writer).synchronize(departed.history.store))
        let reader = try BucketProcess(objects)
        var query = HistoryFlowsQuery(pairKeys, in: days(0))
        query.preferredSource = .summaries
        for step in [hour, day] {
            query.step = step
            let served = try await RecordedHistory.coordinator([reader.history], now: departed.now)
                .flows(query)
            #expect(served.sources.resolution == step && served.gaps.isEmpty)
            #expect(try await departed.coordinator.flows(query).totals == served.totals)
        }
    }

    @Test func stepsAndBounds() async throws {
        let (history, _) = try simulate(days: 1, busyHours: 2)
        var query = HistoryFlowsQuery([], in: days(0))
        query.count = 1
        query.step = hour
        let hourly = try await history.coordinator.flows(query).flows[0].points.map { $0 ?? 0 }
        history.dropSamples()
        query.step = hour / 4
        for (index, point) in try await history.coordinator.flows(query).flows[0].points.enumerated() {
            #expect(abs((point ?? 0) - hourly[index / 4]) <= hourly[index / 4] / 1_000)
        }
        query.isStepFixed = false
        #expect(try await history.coordinator.flows(query).step == hour)

        let half = try await history.coordinator.flows(HistoryFlowsQuery([], in: midnight..<midnight + hour / 2))
        #expect(half.sources.isProrated && half.flows[0].error ?? 0 > 0.05)

        query.definition.filter = "ipsource=192.0.2.1"
        let absent = try await history.coordinator.flows(query)
        #expect(absent.upperBound ?? 0 > 0 && absent.other?.rate == nil)
    }

    @Test(arguments: [10, 30] as [Int64]) func aBurstAtAShardsMoveCountsOnce(minute: Int64) async throws {
        func time(_ minute: Int64) -> Int64 { midnight + minute * 60 * second }
        let workers = try [0..<40, 20..<90 as Range<Int64>].map { held in
            let worker = try SummarizedHistory()
            worker.history.store.endOwnership([0])
            worker.history.store.beginOwnership([0], .at(time(held.lowerBound)))
            for number in 1...UInt32(50) where held.contains(minute) {
                worker.advance(to: time(minute) + Int64(number) * second)
                let samples = [number, 99].map {
                    Framed.packet(number, DataSource(classNumber: 0, index: 1), from: $0, to: 1)
                }
                worker.history.ingest(Datagram(sequence: number, uptime: number, samples).bytes, at: worker.now)
            }
            worker.advance(to: time(held.upperBound))
            worker.history.store.endOwnership([0])
            worker.summarize(at: time(90))
            worker.dropSamples()
            return worker
        }
        defer { extendLifetime(workers) }
        let coordinator = RecordedHistory.coordinator(workers.map(\.history), now: time(90))
        let result = try await coordinator.flows(HistoryFlowsQuery([], value: "frames", in: time(0)..<time(60)))
        #expect(result.totals == ["": 100_000] && result.sources.isProrated)
    }

    @Test(arguments: [false, true]) func aWorkerInfersTheSameRules(hasStatedKinds: Bool) async throws {
        let (history, _) = try simulate(days: 1, busyHours: 1, hasSpine: true)
        let collected = try await history.coordinator.countingEvidence(of: .all, source: nil, in: days(0))
        let first = try #require(try collected.merged().points.map(\.id).min())
        var known = KnownPorts()
        for id in try collected.merged().points.map(\.id) where id.agent != first.agent {
            known.neighbors[id.agent, default: [:]][id.source.index] = first.agent
        }
        known.monitoredPorts.ifIndexes = [first.agent: Array(1...64)]
        if hasStatedKinds { known.statedKinds = [first.agent: [first.source.index: .fabric]] }
        var options = InferenceOptions()
        options.needsRoles = true
        options.unsampledPorts = [first.agent: Set(0...32)]
        let request = InferenceRequest(days(0), collected, known, options).encoded(.tagged)
        let remote = try InferredRules(wireBytes: InferenceRequest(wireBytes: request, .tagged).infer().wireBytes)
        let evidence = try collected.merged()
        let local = CountingPhases(of: days(0), evidence, collected.slots, known)
        #expect(remote.periods == local.periods)
        #expect(
            remote.roles?.wireBytes == RoleSurvey(evidence, local.overall, lostShare: collected.lostShare).wireBytes)
        let uplinks = UplinkEvidence(evidence, collected.slots, ports: options.unsampledPorts)
        #expect(remote.uplinks.wireBytes == uplinks.wireBytes && uplinks.wireBytes != UplinkEvidence().wireBytes)
    }

    @Test func anHourWaitsForAllExecutors() {
        let store = HistoryStore(bytesMax: 1 << 20, writers: 3)
        for writer in 0..<2 { store.addExecutor(writer) }
        store.note(arrival: start)
        store.note(processed: start + 3 * hour, by: 0)
        #expect(store.seen == start..<start + 1)
        store.note(processed: start + 2 * hour, by: 1)
        #expect(store.seen == start..<start + 2 * hour + 1)
    }

    @Test func omittedFlowsAreBounded() async throws {
        let (history, network) = try simulate(days: 1, busyHours: 2)
        history.dropSamples()
        let query = HistoryFlowsQuery(pairKeys, in: days(0))
        let result = try await history.coordinator.flows(query)
        let omitted = network.truth[0, default: [:]].filter { result.totals[$0.key] == nil }
        #expect(try #require(omitted.values.max()) < #require(result.omittedTotalMax(for: query)))
    }

    @Test func countingRulesNeedNoSamples() async throws {
        let (history, network) = try simulate(days: 2, busyHours: 2, hasSpine: true)
        history.dropSamples()
        let window = days(0, count: 2)
        let collected = try await history.coordinator.countingEvidence(of: .all, source: nil, in: window)
        let samplesMax = try collected.merged().observations.map(\.amount.samples).max() ?? 0
        #expect(samplesMax > 5, "a large row is many samples, or the hosts of an MLAG would count half")
        var query = HistoryFlowsQuery([], in: days(1))
        query.mode = .dedup
        query.schedule.windows =
            CountingPhases(of: window, try collected.merged(), collected.slots, KnownPorts()).periods
        let total = try await history.coordinator.flows(query).flows.first?.total ?? 0
        #expect(abs(total / network.truth[1, default: [:]].values.reduce(0, +) - 1) < 0.03)
    }

    @Test func theRangeCoversRulesFromFewRows() async throws {
        let history = try SummarizedHistory()
        history.summarizer.hoursPerDirectory = 1 << 30
        history.summarizer.rowsMin = 32
        history.advance(to: midnight)
        // Each host is sampled by its hypervisor, and again by a switch.
        for host in 1...UInt32(400) {
            for agent in [1_000 + host, 1 + host / 40] {
                let sample = Framed.packet(
                    host, DataSource(classNumber: 0, index: host), from: 0x0A00_0000 + host, to: 1)
                try history.record(Datagram(agent: IPAddress(v4: agent), sequence: host, uptime: host, [sample]).bytes)
            }
        }
        history.summarize(at: midnight + 2 * hour)
        history.dropSamples()
        var query = HistoryFlowsQuery([], value: "frames", in: midnight..<midnight + hour)
        let collected = try await history.coordinator.countingEvidence(of: .all, source: nil, in: query.interval)
        query.mode = .dedup
        query.schedule.windows =
            CountingPhases(of: query.interval, try collected.merged(), collected.slots, KnownPorts()).periods
        let range = try #require(try await history.coordinator.flows(query).range)
        #expect(range.lowerBound < 401_000 && range.upperBound > 399_000)
    }

    @Test func nothingOutlastsTheRetention() async throws {
        let (history, _) = try simulate(days: 2, busyHours: 2)
        let cutoff = midnight + hour / 2
        history.history.store.expire(before: cutoff, followedBy: 0)
        history.writer.flush(expiry: cutoff)
        let snapshot = HistorySnapshot(history.history.store)
        let starts = Layer.summaries.map {
            snapshot.extents(of: $0, in: 0..<history.now).map(\.interval.lowerBound).min()
        }
        #expect(starts == [midnight + hour, midnight + day])
    }

    @Test func aDrawIsUnbiasedAndPreservesTotals() {
        var random = SeededGenerator(seed: 1)
        let sizes = (0..<36).map { _ in Double.random(in: 1...120, using: &random) }
        var means = sizes.map { _ in 0.0 }
        for seed in 0..<UInt64(1_000) {
            var draw = BalancedDraw(sizes: sizes, threshold: 100, vertexCount: 12, seed: seed)
            for row in sizes.indices { draw.add(row: row, source: row / 6, destination: 6 + row % 6) }
            var changes = Array(repeating: 0.0, count: 12)
            for (row, size) in draw.finish().enumerated() {
                means[row] += size / 1_000
                for vertex in [row / 6, 6 + row % 6] { changes[vertex] += size - sizes[row] }
            }
            #expect(changes.allSatisfy { abs($0) < 1e-6 })
        }
        #expect(zip(means, sizes).allSatisfy { abs($0 - $1) < 6 })
    }
}
