// Recording at rates that need several threads, or that downsample an hour before it ends.

import Bytes
import DatagramBuilding
import QueryScope
import SFlow
import Synchronization
import Testing

@testable import History
@testable import HistoryStorage

@Suite struct BusyRecording {
    private let threads = ThreadPool(named: "test", threadCount: 4)

    @Test func severalThreadsCompactTheSameSamples() async throws {
        let history = RecordedHistory(threads: threads)
        for number in 1...UInt32(3_000) {
            let samples = (0..<6).map {
                Framed.packet(number, DataSource(classNumber: 0, index: 1 + $0), from: number % 97 + $0, to: 1)
            }
            let datagram = Datagram(agent: IPAddress(v4: 1 + number % 5), sequence: number, uptime: number, samples)
            history.ingest(datagram.bytes, at: start + Int64(number) * second / 10)
        }
        var one = HistoryFlowsQuery()
        one.agents = .listed(addresses: [IPAddress(v4: 2)], names: [])
        let before = try await [history.flows(HistoryFlowsQuery()).totals, history.flows(one).totals]
        history.store.encoder.withLock { for _ in 0..<3 { $0.adapt(toLoad: 1) } }
        history.store.compact()
        let chunks = history.store.state.withLock { $0.layers.flatMap(\.chunks) }
        #expect(chunks.map(\.frames.count).max() == 4)
        #expect(try await [history.flows(HistoryFlowsQuery()).totals, history.flows(one).totals] == before)
    }

    /// A merge waits for this, and at the end of a replay no further datagram requests a compaction.
    @Test func compactionCatchesUpWithoutFurtherDatagrams() {
        let isRequested = Mutex(false)
        let store = HistoryStore(bytesMax: 4 << 20, writers: 1) { isRequested.withLock { $0 = true } }
        let recorder = Recorder(store)
        let payload = [UInt8](repeating: 0, count: 1_000)
        // One compaction takes a single layer, which is less than the excess.
        for number in 0..<store.stagingBytes * 7 / 4 / payload.count {
            let entry = Entry(arrival: start + Int64(number), agent: IPAddress(v4: 1), payloadBytes: payload.count)
            recorder.append(entry, to: Layer.samples.lowerBound + number % 8) { $0.put(payload.span.bytes) }
        }
        var compactionCount = 0
        while isRequested.withLock({ exchange(&$0, with: false) }) {
            store.compactIfFull()
            compactionCount += 1
        }
        #expect(compactionCount > 1 && !store.isCompactionDue)
    }

    @Test func theThreadsFollowTheLoad() {
        let encoder = ParallelEncoder(ThreadPool(named: "test", threadCount: 16))
        for (cores, expected) in [(0.5, 1), (4, 8), (30, 16), (0.1, 1)] {
            for _ in 0..<8 { encoder.adapt(toLoad: cores / Double(encoder.neededParts)) }
            #expect(encoder.neededParts == expected)
        }
    }

    @Test(arguments: [1, 1_000]) func anHourIsSummarizedBeforeItIsDownsampled(samplesPerThread: Int) async throws {
        let target = try SummarizedHistory(diskMax: 512 << 10, memoryMax: 512 << 20)
        let store = target.history.store
        target.summarizer = Summarizer(store, threads: threads)
        target.summarizer.samplesPerThreadAndSecond = samplesPerThread
        var network = ChurningNetwork()
        let step = 300 * second
        for begin in stride(from: midnight, to: midnight + hour + 3 * step, by: Int(step)) {
            if begin < midnight + hour { try network.send(packets: 500, during: begin..<begin + step, to: target) }
            target.summarize(at: begin + step)
            // Older samples remain only in the directory, which has no room for the hour.
            store.state.withLock { state in
                for layer in DatagramForm.compact.layers { state.layers[layer].horizon = begin - 3 * step }
            }
        }
        var query = HistoryFlowsQuery(["ipsource"], in: midnight..<midnight + hour)
        query.preferredSource = .samples
        #expect(try await target.coordinator.flows(query).oneIn > 1)
        query.preferredSource = .summaries
        let result = try await target.coordinator.flows(query)
        #expect(result.oneIn == 1 && !result.sources.hasSamples)
        #expect(result.totals.mapValues { $0.rounded() } == network.hosts(side: 0, on: 0))
    }

    @Test func theReachOfADirectoryIsMeasured() throws {
        let datagrams = (1...UInt32(500)).map { number in
            let sample = Framed.packet(number, DataSource(classNumber: 0, index: 1), from: number &* 0x9E37_79B9, to: 1)
            return (agent: IPAddress(v4: 1), bytes: Datagram(sequence: number, uptime: number, [sample]).bytes[...])
        }
        let tiers = try DirectoryReach.measure(
            datagrams, rate: 100, memoryMax: 1 << 20, diskMax: 10 << 30, scale: 1 << 16)
        #expect(tiers[0].name == "samples_one_in_1" && tiers[0].reach < tiers[3].reach)
    }
}
