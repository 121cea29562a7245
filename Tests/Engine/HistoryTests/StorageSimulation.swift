// Random sequences of writes, merges, crashes, failing writes, damage, expiry and clock steps against a model. Every
// datagram is returned once, accounted for by downsampling, or inside a reported gap; and without damage, what was
// flushed is in no gap. With a bucket, uploads fail at any request, and the loss of the disk costs nothing that was
// uploaded.

import Bytes
import DataFiles
import DatagramBuilding
import Glibc
import Logging
import QueryScope
import SeededRandom
import SFlow
import Synchronization
import Testing

@testable import History
@testable import HistoryStorage

final class Simulation {
    struct Sent {
        let number: UInt32, rank: Int
        var isDurable = false
    }

    private let path = "/dev/shm/weir-model-\(UInt64.random(in: 0 ... .max))"
    private var random: SeededGenerator
    private let writesPayload: Bool, diskMax: Int
    private var process: (history: RecordedHistory, writer: SegmentWriter)?
    private var now = start, number: UInt32 = 0
    /// By arrival. The clock has ticks of one second, and each has one datagram. A clock that returns adds another; a
    /// crash may lose it.
    private var sent: [Int64: [Sent]] = [:]
    private var stepBack: (left: Int64, repeatedFrom: Int64)?
    private var tick = second
    private var unflushed: [Int64] = []
    private var log: [String] = []
    private var objects: MemoryBucket?
    private var bucket: HistoryBucket?
    private var uploaded: Set<UInt32> = []
    private var runningMerge: (merge: SegmentMerge, outputs: [SegmentMerge.Output])?
    private(set) var mergeCount = 0

    convenience init(seed: UInt64) throws {
        try self.init(seed: seed, writesPayload: seed % 2 == 0, diskMax: seed % 3 == 0 ? 128 << 10 : 1 << 30)
    }

    private init(seed: UInt64, writesPayload: Bool, diskMax: Int) throws {
        random = SeededGenerator(seed: seed)
        self.writesPayload = writesPayload
        self.diskMax = diskMax
        try restart()
    }

    deinit { removeDirectory(path) }

    private func files() throws -> [String: [UInt8]] {
        try fileNames(in: path).reduce(into: [:]) {
            $0[$1] = try Descriptor.file(path: "\(path)/\($1)").readAll(sizeMax: 1 << 24)
        }
    }

    /// Continues in a copy of the files: a task of the last query may still hold the lock of the directory.
    private func restart(with contents: [String: [UInt8]]? = nil) throws {
        let contents = try contents ?? files()
        runningMerge = nil
        removeDirectory(path)
        let directory = try DataDirectory(path: path, shared: true)
        for (name, bytes) in contents { try directory.create(name).writeAll(bytes) }
        let history = RecordedHistory(bytesMax: 128 << 10)
        let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        process = (
            history,
            try SegmentWriter(
                path: path, bytesMax: diskMax, writesPayload: writesPayload, store: history.store, logger: logger)
        )
        process?.writer.mergeSmallSegments(rows: 16...128)
        process?.writer.mergePolicy.spanMax = 150 * tick
        try #require(!fileNames(in: path).contains { $0.hasPrefix("merging") })
        history.store.beginOwnershipOfAllShards()
        if let process { bucket = objects?.attach(history.store, process.writer, uploadsPayload: writesPayload) }
        unflushed = []
        now += 5 * second
    }

    private func write(_ history: RecordedHistory) throws {
        for _ in 0..<Int.random(in: 1...60, using: &random) {
            (now, number) = (now + tick, number + 1)
            let samples = (0..<3).map { _ in
                Framed.packet(
                    number, DataSource(classNumber: 0, index: 1), from: .random(in: 0 ... .max, using: &random),
                    to: number)
            }
            let bytes = Datagram(agent: IPAddress(v4: 1 + number % 3), sequence: number, uptime: number, samples).bytes
            let header = try DatagramHeader(bytes.span.bytes, udpSource: IPAddress(v4: 1))
            history.recorder.clock.note(announced: now)
            history.ingest(bytes, at: now)
            sent[now, default: []].append(Sent(number: number, rank: Layer.rank(of: header, exemptLevels: 0)))
            unflushed.append(now)
        }
    }

    private func flush(_ writer: SegmentWriter, isLast: Bool = false) {
        writer.flush(isLast: isLast)
        guard !writer.hasFailed else { return }
        for time in unflushed {
            if let last = sent[time]?.indices.last { sent[time]?[last].isDurable = diskMax == 1 << 30 }
        }
        unflushed = []
    }

    private func allowGaps(in times: Range<Int64>) {
        for time in sent.keys where times.contains(time) {
            sent[time] = sent[time]?.map { Sent(number: $0.number, rank: $0.rank) }
        }
        unflushed.removeAll(where: times.contains)
    }

    /// Each file has a part of what the flush wrote, and nothing has been deleted yet.
    private func crashWhileFlushing(_ writer: SegmentWriter) throws {
        var contents = try files()
        writer.flush()
        let hasIndex = random.chance(2)
        for (name, bytes) in try files().sorted(by: { $0.key < $1.key })
        where name.hasSuffix(".segment") || hasIndex && name == "index" {
            contents[name] =
                hasIndex
                ? bytes : Array(bytes.prefix(.random(in: (contents[name]?.count ?? 0)...bytes.count, using: &random)))
        }
        try restart(with: contents)
    }

    /// A merge lasts for one step, so anything can happen to its source meanwhile.
    private func continueMerging() throws {
        let writer = try #require(process).writer
        if let (merge, outputs) = exchange(&runningMerge, with: nil) {
            let before = try files()
            let action = Int.random(in: 0..<6, using: &random)
            log.append("merge \(action)")
            let blocked = "\(path)/\(random.pick(SegmentIndex.fileNames)).new"
            if action == 0 { mkdir(blocked, 0o700) }
            if (try? writer.install(outputs, of: merge)) != nil { mergeCount += 1 }
            rmdir(blocked)
            // A crash before the index is replaced, or before the source is deleted.
            if action == 1 { return try restart(with: before.merging(files()) { old, _ in old }) }
            if action == 2 { return try restart(with: before.merging(files()) { _, new in new }) }
        }
        // Its source may be damaged.
        if let merge = writer.nextMerge(), let outputs = try? merge.run() { runningMerge = (merge, outputs) }
    }

    /// As on a full disk, one of the next files cannot be written.
    private func flushAndFail(_ writer: SegmentWriter) {
        let next = (fileNames(in: path).compactMap(Segment.number).max() ?? 0) + .random(in: 1...3, using: &random)
        let blocked = (next..<next + 8).map { "\(path)/\(Segment.name($0))" }
        for name in blocked { mkdir(name, 0o700) }
        flush(writer, isLast: random.chance(2))
        for name in blocked { rmdir(name) }
    }

    private func damage() throws {
        var contents = try files()
        let names = contents.keys.filter { $0.hasSuffix(".segment") && contents[$0] != [] }.sorted()
        guard let name = names.randomElement(using: &random), let count = contents[name]?.count else { return }
        let position = Int.random(in: 0..<count, using: &random)
        switch Int.random(in: 0..<3, using: &random) {
        case 0: contents[name]?[position] ^= 4
        case 1: contents[name]?.removeLast(count - position)
        default: contents[name] = nil
        }
        if random.chance(3) { for name in SegmentIndex.fileNames { contents[name] = nil } }
        allowGaps(in: 0..<historyTimeMax)
        try restart(with: contents)
    }

    /// When a step back is undone, the earlier recording of the repeated times returns, with its gaps.
    private func stepClock(by step: Int64) {
        if step < 0 {
            let first = (sent.keys.min() ?? now) - Timeline.stepMin
            stepBack = (left: now, repeatedFrom: max(first, now + step))
        } else if let stepBack, now + step + tick >= stepBack.left, stepBack.repeatedFrom <= now {
            allowGaps(in: stepBack.repeatedFrom..<now + 1)
        }
        now += step
        if now >= stepBack?.left ?? .max { stepBack = nil }
    }

    func step() throws {
        try continueMerging()
        let (history, writer) = try #require(process)
        let action = Int.random(in: 0..<20, using: &random)
        try write(history)
        var summarizer = Summarizer(history.store)
        while hasSummaries, !random.chance(16), summarizer.summarizeNext() {}
        log.append("\(action) at \((now - start) / second)")
        switch action {
        case 0: try restart()
        case 1, 2: try crashWhileFlushing(writer)
        case 3, 4: flushAndFail(writer)
        case 5:
            flushAndFail(writer)
            try restart()
        case 6:
            flush(writer, isLast: true)
            try restart(with: try files().filter { !SegmentIndex.fileNames.contains($0.key) })
        case 7: try damage()
        case 8...10 where hasSummaries: now += ([86_400, 700].randomElement(using: &random) ?? 0) * second
        case 8, 9, 10:
            if action == 8 { try restart() }
            stepClock(by: ([86_400, -86_400, 700, -700].randomElement(using: &random) ?? 0) * second)
            // The seconds before a step are hidden, and so is a downtime that follows.
            allowGaps(in: now - 5 * second..<now + 2000 * second)
        case 11:
            history.store.expire(before: now - 200 * tick, followedBy: 0)
            // The service follows the clock continuously, so nothing stays hidden after a step back.
            history.store.expire(before: 0, followedBy: 0)
            writer.flush(expiry: now - 200 * tick)
            allowGaps(in: 0..<now - 200 * tick)
            allowGaps(in: now + 1..<historyTimeMax)
        case 12, 13: history.store.compact()
        default: flush(writer)
        }
    }

    /// - Returns: the number of datagrams that were found.
    func verify(needsPayload: Bool) async throws -> Int {
        let history = try #require(process).history
        try write(history)
        let coordinator = RecordedHistory.coordinator([history], now: now)
        let status = try await coordinator.status()
        let pages = try await coordinator.datagrams(of: .all, in: 1..<now + 1, needsPayload: needsPayload)
        var found: [Int64: Int] = [:]
        var faults: [String] = []
        while let page = try await pages.next() {
            for datagram in page {
                let bytes = datagram.bytes
                let number = try bytes.span.bytes.uint32(at: 16)
                if found.updateValue(datagram.weight, forKey: datagram.arrival) != nil {
                    faults.append("\(number) is returned twice")
                }
                if sent[datagram.arrival]?.contains(where: { $0.number == number }) != true {
                    faults.append("\(number) has a wrong time")
                }
            }
        }
        let gaps = await pages.gaps.reduce(into: Intervals()) { $0.insert($1.interval) }
        for (time, versions) in sent where time <= now {
            let oneIn = (needsPayload ? status.payloadTiers : status.tiers).first { $0.value.contains(time) }?.key ?? 1
            if gaps.contains(time) {
                if versions.last?.isDurable == true, writesPayload || !needsPayload {
                    faults.append("\((time - start) / second) is lost")
                }
            } else if let weight = found[time] {
                // Of overlapping archives, the status reports the coarsest.
                let isFiner = objects != nil && weight < oneIn
                if weight != oneIn, !isFiner {
                    faults.append("\((time - start) / second) has the weight \(weight) instead of \(oneIn)")
                }
            } else if versions.allSatisfy({ 1 << (2 * $0.rank) >= oneIn }) {
                faults.append("\((time - start) / second) is missing without a gap")
            }
        }
        for range in Intervals(1..<now + 1).subtracting(gaps).ranges {
            let ticks = stride(
                from: (range.lowerBound + second - 1) / second * second, to: range.upperBound, by: Int(second))
            if let time = ticks.first(where: { sent[$0] == nil }) {
                faults.append("\((time - start) / second) is a false zero")
            }
        }
        try #require(faults.prefix(5) == [], "needsPayload \(needsPayload), after \(log)")
        return found.count
    }
}

extension Simulation {
    func addBucket() throws {
        objects = MemoryBucket()
        try restart()
    }

    func stepWithBucket() throws {
        try step()
        let action = Int.random(in: 0..<6, using: &random)
        log.append("bucket \(action)")
        switch action {
        case 0: try loseDisk()
        case 1, 2:
            objects?.fail(after: .random(in: 2..<40, using: &random), isLate: random.chance(2))
            let partsLeft = Int.random(in: 0..<8, using: &random)
            objects?.state.withLock { $0.partsLeft = partsLeft }
            try upload()
            objects?.recover()
            if action == 2 { try loseDisk() }
        default: #expect(try upload())
        }
    }

    @discardableResult
    private func upload() throws -> Bool {
        let store = try #require(process).history.store
        guard bucket?.synchronize(store) == true else { return false }
        uploaded.formUnion(sent.values.joined().filter(\.isDurable).map(\.number))
        return true
    }

    private func loseDisk() throws {
        for (time, versions) in sent where versions.contains(where: { !uploaded.contains($0.number) }) {
            sent[time] = versions.map { Sent(number: $0.number, rank: $0.rank) }
        }
        try restart(with: [:])
    }
}

extension Simulation {
    private var hasSummaries: Bool { tick > second }

    /// Makes each step last for hours. The clock then only steps forward.
    func addSummaries() { tick = 200 * second }

    /// Each datagram has its own destination and three samples.
    /// - Returns: the number of results with summaries.
    func verifySummaries(of tier: SummaryTier) async throws -> Int {
        let history = try #require(process).history
        try write(history)
        let coordinator = RecordedHistory.coordinator([history], now: now)
        var count = 0
        for (date, datagrams) in Dictionary(grouping: sent, by: { $0.key / day }) {
            var query = HistoryFlowsQuery(["ipdestination"], value: "frames", in: date * day..<(date + 1) * day)
            query.preferredSource = .summaries
            query.step = tier.period
            let result = try await coordinator.flows(query)
            let totals = result.totals
            for (time, versions) in datagrams {
                let total = totals["\(IPAddress(v4: versions[0].number))"]
                if result.gaps.contains(where: { $0.interval.contains(time) }) {
                    try #require(!versions[0].isDurable, "\((time - start) / second) is lost after \(log)")
                } else if result.oneIn == 1, !result.sources.isProrated {
                    try #require(total?.rounded() == 3_000, "\((time - start) / second) after \(log)")
                }
            }
            if result.sources.hasSummaries { count += 1 }
        }
        return count
    }
}

extension Simulation {
    struct Reach {
        /// How many remain of the older half, and how many the complete tier has.
        var oldDatagrams = 0
        var completeDatagrams = 0
    }

    /// Overfills the memory or the disk from 100 agents. Each sends a datagram every two seconds, except a busier one.
    static func reach(busyFactor: Int, onDisk: Bool) async throws -> Reach {
        let simulation = try Simulation(seed: 1, writesPayload: false, diskMax: 384 << 10)
        let process = try #require(simulation.process)
        let history = onDisk ? process.history : RecordedHistory(bytesMax: 512 << 10)
        let agents = Array(1...99) + Array(repeating: UInt32(100), count: busyFactor)
        let pause = 2 * second / Int64(agents.count)
        let count: Int64 = 10_000
        for index in 0..<count {
            let number = UInt32(index + 1)
            // A random URL, which the compact form retains, fills the budget with few datagrams.
            let url = Framed(1005) { record in
                record.u32(1)
                record.u32(160)
                for _ in 0..<40 { record.u32(.random(in: 0 ... .max, using: &simulation.random)) }
                record.u32(0)
            }
            let sample = Framed.flow(number, DataSource(classNumber: 0, index: 1), rate: 1, pool: number, [url])
            let agent = IPAddress(v4: agents[Int(index) % agents.count])
            let datagram = Datagram(agent: agent, sequence: number, uptime: number, [sample])
            history.ingest(datagram.bytes, at: start + index * pause)
            if onDisk, number.isMultiple(of: 100) { process.writer.flush() }
        }
        let end = start + (count - 1) * pause
        let coordinator = RecordedHistory.coordinator([history], now: end)
        let complete = try await coordinator.status().tiers[1]?.duration ?? 0
        let olderHalf = start..<start + count / 2 * pause
        let pages = try await coordinator.datagrams(of: .all, in: olderHalf, needsPayload: false)
        var reach = Reach(completeDatagrams: Int(complete / pause))
        while let page = try await pages.next() { reach.oldDatagrams += page.count }
        #expect(await pages.gaps.isEmpty)
        #expect(reach.completeDatagrams < count / 2, "the older half is downsampled")
        return withExtendedLifetime(simulation) { reach }
    }
}
