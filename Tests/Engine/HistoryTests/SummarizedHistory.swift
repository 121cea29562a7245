// A history with a directory and summaries, and a network whose true traffic is known.

import Bytes
import DataFiles
import DatagramBuilding
import FlowLanguage
import Glibc
import Logging
import QueryScope
import SeededRandom
import SFlow
import Synchronization

@testable import History
@testable import HistoryStorage

let hour = SummaryTier.hourly.period
let day = SummaryTier.daily.period
/// The first one after `start`.
let midnight = start - start % day + day

final class SummarizedHistory {
    let history: RecordedHistory
    let writer: SegmentWriter
    var summarizer: Summarizer
    private(set) var now = start
    private let path = "/dev/shm/weir-summaries-\(UInt64.random(in: 0 ... .max))"

    init(diskMax: Int = 1 << 30, memoryMax: Int = 8 << 20) throws {
        history = RecordedHistory(bytesMax: memoryMax)
        let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        writer = try SegmentWriter(
            path: path, bytesMax: diskMax, writesPayload: false, store: history.store, logger: logger)
        summarizer = Summarizer(history.store)
        history.store.beginOwnershipOfAllShards()
        history.recorder.clock.note(arrival: start)
    }

    deinit { removeDirectory(path) }

    var coordinator: HistoryCoordinator { RecordedHistory.coordinator([history], now: now) }

    func advance(to time: Int64) {
        while now < time {
            now = min(time, now + Timeline.stepMin - 1)
            history.recorder.clock.note(arrival: now)
        }
        history.recorder.clock.note(processed: now)
    }

    /// Bypasses the shard, which would take most of the time.
    func record(_ bytes: [UInt8]) throws {
        let header = try DatagramHeader(bytes.span.bytes, udpSource: IPAddress(v4: 1))
        let entry = Entry(
            arrival: now, agent: header.agent, rank: Layer.rank(of: header, exemptLevels: 0),
            payloadBytes: RecordedDatagram.prefixBytes(inferredCount: 0) + bytes.count)
        history.recorder.append(entry, to: DatagramForm.compact.layer(rank: entry.rank)) { output in
            RecordedDatagram.writePrefix(udpSource: header.agent, [], to: &output)
            output.put(bytes.span.bytes)
        }
    }

    func summarize(at time: Int64) {
        advance(to: time)
        while summarizer.summarizeNext() {}
        writer.flush(isLast: true)
    }

    /// As if even the coarsest layers had been evicted.
    func dropSamples() {
        history.store.state.withLock { [now] state in
            for layer in DatagramForm.allCases.flatMap(\.layers) {
                state.layers[layer].lost = Intervals(0..<now)
                state.layers[layer].horizon = now
            }
        }
    }
}

extension HistoryFlowsQuery {
    init(_ keys: [String], value: String = "bytes", filter: String? = nil, in interval: Range<Int64>) {
        self.init(FlowDefinition(keys: keys, value: value, filter: filter), agents: .all, interval: interval)
        mode = .sum
        count = Self.countMax
        allowsSummaries = true
    }
}

/// Hosts of very different sizes at three leaves, of which the first has most traffic. Every day replaces one host.
/// Each packet is sampled, so all errors are the history's.
struct ChurningNetwork {
    /// Bytes by day, and by the key for `ipsource,ipdestination`.
    private(set) var truth: [Int64: [String: Double]] = [:]
    /// Whether a spine samples each packet again.
    var hasSpine = false
    private var random = SeededGenerator(seed: 1)
    private var sequences: [UInt32: UInt32] = [:]

    private static let hostCount: UInt32 = 24
    private static let spine: UInt32 = 9

    mutating func send(packets: Int, during interval: Range<Int64>, to target: SummarizedHistory) throws {
        for time in stride(from: interval.lowerBound, to: interval.upperBound, by: interval.count / packets) {
            let date = (time - midnight) / day
            let slot = UInt32(pow(Double(Self.hostCount + 1), .random(in: 0..<1, using: &random))) - 1
            let from = Self.address(slot, on: date)
            let to = Self.address(.random(in: 0..<Self.hostCount, using: &random), on: date)
            let bytes = UInt32.random(in: 64...1_500, using: &random)
            truth[date, default: [:]]["\(IPAddress(v4: from)),\(IPAddress(v4: to))", default: 0] += Double(bytes)
            target.advance(to: time)
            let leaf = 1 + slot / 8
            let hops = [(agent: leaf, port: 1 + slot)] + (hasSpine ? [(agent: Self.spine, port: leaf)] : [])
            for (routers, hop) in hops.enumerated() {
                let number = sequences[hop.agent, default: 0] + 1
                sequences[hop.agent] = number
                let sample = Framed.packet(
                    number, DataSource(classNumber: 0, index: hop.port), rate: 1, from: from, to: to, frameBytes: bytes,
                    timeToLive: UInt8(64 - routers))
                let datagram = Datagram(
                    agent: IPAddress(v4: hop.agent), sequence: number, uptime: number, [withNoise(sample)])
                try target.record(datagram.bytes)
            }
        }
    }

    /// - Parameter side: 0 for sources, 1 for destinations.
    func hosts(side: Int, on date: Int64) -> [String: Double] {
        truth[date, default: [:]].reduce(into: [:]) {
            $0[String($1.key.split(separator: ",")[side]), default: 0] += $1.value
        }
    }

    private static func address(_ slot: UInt32, on date: Int64) -> UInt32 {
        0x0A00_0001 + ((UInt32(date) + slot) / hostCount) << 8 + slot
    }

    /// A random URL, which only the samples retain, fills the directory as a higher rate would.
    private mutating func withNoise(_ sample: Framed) -> Framed {
        let url = Framed(1005) { record in
            for word: UInt32 in [1, 128] { record.u32(word) }
            for _ in 0..<16 { record.u64(random.next()) }
            record.u32(0)
        }
        return Framed(1) { body in
            body.fixed(Array(sample.body[..<28]))
            body.u32(2)
            body.fixed(Array(sample.body[32...]))
            body.framed(url.tag, url.body)
        }
    }
}
