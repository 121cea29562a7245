// Makes the summary of each hour from the recorded samples, and that of each day from those of its hours. Its progress
// is stored with them, so a restart skips no period. A busy hour is read in parts, before its samples are downsampled;
// after a restart it is read again from what remains. All times are stored times.
//
// Making a summary takes up to about 40 MB per thread besides `history.memory`, and a busy hour retains as much between
// its parts.

internal import Bytes
internal import Packets
internal import Synchronization

/// Used by one thread at a time.
package struct Summarizer: Sendable {
    /// What has been read of a period.
    private struct Draft {
        let period: Range<Int64>
        var until: Int64
        /// Without those that were unreadable.
        var times = Intervals()
        var table: SummaryTable?

        mutating func add(_ other: SummaryTable) { if table == nil { table = other } else { table?.merge(other) } }
    }

    /// The table is valid only if nothing was unreadable.
    private typealias Reading = (table: SummaryTable, unreadable: Intervals)

    private let store: HistoryStore
    private let threads: any ParallelWork
    private var draft: Draft?
    /// The time up to which the current hour was last found to have too few samples for a part.
    private var examined: Int64 = 0
    /// The most that are all read, which takes a few percent of each executor's core.
    var samplesPerSecondMax: Int
    var samplesPerThreadAndSecond = 131_072
    /// A directory that has no room for a year of so many rows per hour holds fewer hours.
    var rowsMin = 2_048
    /// Hourly summaries get a third of the directory, for a year.
    var hoursPerDirectory = 3 * 366 * 24
    private var retry = ReadRetry(countMax: 1)

    /// Bounds the memory of making a summary, at about 40 MB, and the time of a query.
    private static let rowsMax = 32_768
    /// The history's memory for each row.
    private static let memoryPerRow = 4 << 10
    /// Rows are rarely compressed to less.
    private static let rowBytesMin = 10
    private static let samplesPerExecutorAndSecond = 32_768
    /// The history's memory for each thread, which has a table of its own.
    private static let memoryPerThread = 128 << 20
    /// A part has one sample for so many bytes of the directory: about a twelfth of what its complete tier holds.
    private static let diskBytesPerSample = 1_024
    private static let partAlignment = 60 * second
    /// A server that cannot afford all samples needs its cores for ingest, so it reads only this many per hour.
    private static let samplesPerRowMax = 512
    /// No datagram is recorded later than this.
    private static let delay = RecordingClock.latenessMax + 10 * second

    package init(_ store: HistoryStore, threads: any ParallelWork = SerialWork()) {
        self.store = store
        self.threads = threads
        samplesPerSecondMax = store.writerCount * Self.samplesPerExecutorAndSecond
    }

    /// Makes the next summary that is due, or a part of it. Does nothing without a directory.
    /// - Returns: whether more may be due.
    package mutating func summarizeNext(isCancelled: @escaping @Sendable () -> Bool = { false }) -> Bool {
        let (metadata, diskBytesMax) = store.state.withLock { ($0.metadata, $0.disk?.bytesMax) }
        guard let diskBytesMax, let seen = store.seen else { return false }
        for tier in SummaryTier.allCases.reversed() {
            let settled = tier == .hourly ? seen.upperBound - Self.delay : metadata.summaries.end(of: .hourly)
            let done = max(metadata.summaries.end(of: tier), metadata.expiry(of: tier.layer, at: metadata.expiredUntil))
            let aligned = settled - settled % Self.partAlignment
            let mayHavePart = tier == .hourly && aligned > examined
            guard mayHavePart || tier.end(ofStored: done, in: metadata.timeline) <= settled else { continue }
            let recorded = metadata.ownership.endedTimes.union(Intervals(seen))
            guard let start = recorded.clamped(to: done..<Int64.max).bounds?.lowerBound else { continue }
            let period = start..<tier.end(ofStored: start, in: metadata.timeline)
            let isComplete = period.upperBound <= settled
            let from = draft.flatMap { $0.period == period ? $0.until : nil } ?? start
            if retry.isWaiting(at: seen.upperBound) { return false }
            let part = from..<(isComplete ? period.upperBound : max(from, aligned))
            if !isComplete {
                guard mayHavePart else { continue }
                examined = aligned
                guard isDue(part, diskBytesMax: diskBytesMax) else { continue }
            }
            summarize(part, of: period, as: tier, bytesMax: diskBytesMax / hoursPerDirectory, isCancelled)
            return !isCancelled()
        }
        return false
    }

    /// Samples that are read downsampled anyway can wait for the end of their hour.
    private func isDue(_ part: Range<Int64>, diskBytesMax: Int) -> Bool {
        let count = sampleCount(at: Intervals(part))
        return count > diskBytesMax / Self.diskBytesPerSample && count <= samplesPerSecondMax * Intervals(part).seconds
    }

    /// An estimate.
    private func sampleCount(at times: Intervals) -> Int {
        let snapshot = HistorySnapshot(store, inStoredTime: true)
        var costs = ScanCosts(snapshot, agents: nil)
        return costs.cost(of: snapshot.parts(of: snapshot.compactLevels(at: times), level: 0)) / SummaryFrame.rowCost
    }

    private mutating func summarize(
        _ part: Range<Int64>, of period: Range<Int64>, as tier: SummaryTier, bytesMax: Int,
        _ isCancelled: @escaping @Sendable () -> Bool
    ) {
        let rowsMax = max(rowsMin, min(Self.rowsMax, bytesMax / Self.rowBytesMin, store.bytesMax / Self.memoryPerRow))
        if draft?.period != period { draft = Draft(period: period, until: part.lowerBound) }
        var times = Intervals(part)
        // What is left of an unreadable time is an unknown share of its traffic, so the part starts over without it.
        while !times.isEmpty {
            let readings =
                tier == .hourly
                ? readSamples(at: times, rowsMax: rowsMax, isCancelled)
                : [readHours(at: times, rowsMax: rowsMax, isCancelled)]
            guard !isCancelled() else { return }
            let readable = readings.reduce(times) { $0.subtracting($1.unreadable) }
            if readable == times {
                for reading in readings { draft?.add(reading.table) }
                break
            }
            if retry.postpone(periodEndingAt: period.upperBound, now: store.newest) { return }
            times = readable
        }
        retry.reset()
        draft?.times.formUnion(times)
        draft?.until = part.upperBound
        guard part.upperBound == period.upperBound, var finished = draft.take() else { return }
        var chunk: EncodedChunk?
        if var table = finished.table.take() {
            chunk = finish(&table, of: period, rowsMax: rowsMax, bytesMax: bytesMax)
        }
        store.add(chunk, to: tier.layer) { $0.summaries.advance(tier, to: period.upperBound, adding: finished.times) }
    }

    private func finish(_ table: inout SummaryTable, of period: Range<Int64>, rowsMax: Int, bytesMax: Int)
        -> EncodedChunk?
    {
        guard !table.rows.isEmpty || table.oneIn > 1 else { return nil }
        // A trial shows how well the rows compress. Two draws in a row would be less precise than one.
        var trial = table
        trial.reduce(to: rowsMax)
        let chunk = trial.encoded(period: period)
        let byteCount = chunk.frames[0].bytes.count
        guard byteCount > bytesMax, rowsMax > rowsMin else { return chunk }
        table.reduce(to: max(rowsMin, min(rowsMax, table.rows.count) * bytesMax / byteCount))
        return table.encoded(period: period)
    }

    private func readHours(at times: Intervals, rowsMax: Int, _ isCancelled: () -> Bool) -> Reading {
        var table = SummaryTable(.daily, at: times, rowsMax: rowsMax)
        let stack = LayerStack()
        let snapshot = HistorySnapshot(store, inStoredTime: true)
        var added: Set<Int64> = []
        let unreadable = snapshot.readSummaries(.hourly, at: times, isCancelled: isCancelled) { frame, _, _ in
            // An hour with a gap is visited for each of its parts.
            guard added.insert(frame.period.lowerBound).inserted else { return }
            table.threshold = max(table.threshold, frame.threshold)
            table.oneIn = max(table.oneIn, frame.oneIn)
            try frame.forEachRow { table.add($0, sample: $1, of: $2, stack) }
        }
        return (table, unreadable)
    }

    /// Each thread reads an equal part of the time.
    private func readSamples(at times: Intervals, rowsMax: Int, _ isCancelled: @escaping @Sendable () -> Bool)
        -> [Reading]
    {
        guard let bounds = times.bounds else { return [] }
        // Only frames are read. Maintenance has normally compacted these entries already.
        store.compact { $0.contains { slice in slice.hasEntry(before: bounds.upperBound) } }
        let count = sampleCount(at: times)
        let affordable = samplesPerSecondMax * times.seconds
        guard count <= affordable else {
            let countMax = min(affordable, rowsMax * Self.samplesPerRowMax)
            return [
                Self.read(store, at: times, rowsMax: rowsMax, costMax: countMax * SummaryFrame.rowCost, isCancelled)
            ]
        }
        let needed = count / times.seconds / samplesPerThreadAndSecond + 1
        let threadCount = max(1, min(needed, threads.threadCount, store.bytesMax / Self.memoryPerThread))
        let length = bounds.count / threadCount + 1
        return threads.map(count: threadCount) { [store] index in
            let own = times.clamped(to: bounds.dropFirst(index * length).prefix(length))
            return Self.read(store, at: own, rowsMax: rowsMax, costMax: .max, isCancelled)
        }
    }

    private static func read(
        _ store: HistoryStore, at times: Intervals, rowsMax: Int, costMax: Int, _ isCancelled: () -> Bool
    ) -> Reading {
        var table = SummaryTable(.hourly, at: times, rowsMax: rowsMax)
        let snapshot = HistorySnapshot(store, inStoredTime: true)
        let levels = snapshot.compactLevels(at: times)
        guard Intervals(levels) == times else { return (table, times.subtracting(Intervals(levels))) }

        let level = snapshot.finestLevel(of: levels, agents: nil, costMax: costMax)
        for one in levels {
            table.oneIn = max(table.oneIn, snapshot.oneIn(level: max(level, one.level), in: one.interval))
        }
        let reducer = SampleReducer(table, recorded: ListeningTimes(store))
        let unreadable = snapshot.read(
            snapshot.parts(of: levels, level: level), agents: nil, isCancelled: isCancelled, samples: reducer.consumer
        ) { _, _, _ in }
        return (reducer.table, unreadable)
    }
}

extension SummaryTable {
    fileprivate init(_ tier: SummaryTier, at times: Intervals, rowsMax: Int) {
        self.init(rowsMax: rowsMax, seed: UInt64(times.bounds?.lowerBound ?? 0) + UInt64(tier.rawValue))
    }
}

extension HistorySnapshot {
    fileprivate func compactLevels(at times: Intervals) -> [Level] {
        times.ranges.flatMap { levels(in: $0, for: .frames) }.filter { $0.form == .compact }
    }
}

extension Intervals {
    /// At least a minute, so that a burst in the short first period of a recording is no high rate.
    fileprivate var seconds: Int { max(60, Int(duration / second)) }
}

extension BlockSlice {
    fileprivate func hasEntry(before time: Int64) -> Bool {
        guard extent?.interval.lowerBound ?? time < time else { return false }
        var isFound = false
        withBytes { Entry.forEach(in: $0) { entry, _ in if entry.arrival < time { isFound = true } } }
        return isFound
    }
}
