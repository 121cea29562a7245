// Makes the summary of each hour from the recorded samples, and that of each day from those of its hours. Its progress
// is stored with them, so a restart loses nothing. All times are stored times.

internal import Bytes
internal import Synchronization

/// Used by one thread at a time.
package struct Summarizer: Sendable {
    private let store: HistoryStore
    /// A directory that has no room for a year of so many rows per hour holds fewer hours.
    var rowsMin = 2_048
    /// Hourly summaries get a third of the directory, for a year.
    var hoursPerDirectory = 3 * 366 * 24
    /// The period that could not be read completely, and when it gets its second attempt.
    private var retry: (period: Range<Int64>, time: Int64)?

    /// Bounds the memory of making a summary, at about 40 MB, and the time of a query.
    private static let rowsMax = 32_768
    /// The history's memory for each row.
    private static let memoryPerRow = 4 << 10
    /// Rows are rarely compressed to less.
    private static let rowBytesMin = 10
    /// Bounds the work: a busier hour is read at a coarser level.
    private static let samplesPerRowMax = 512
    /// No datagram is recorded later than this.
    private static let delay = RecordingClock.latenessMax + 10 * second
    private static let retryDelay = 300 * second

    package init(_ store: HistoryStore) { self.store = store }

    /// Makes the next summary that is due. Does nothing without a directory.
    /// - Returns: whether more may be due.
    package mutating func summarizeNext(isCancelled: () -> Bool = { false }) -> Bool {
        let (metadata, diskBytesMax) = store.state.withLock { ($0.metadata, $0.disk?.bytesMax) }
        guard let diskBytesMax, let seen = store.seen else { return false }
        for tier in SummaryTier.allCases.reversed() {
            let settled = tier == .hourly ? seen.upperBound - Self.delay : metadata.summaries.end(of: .hourly)
            let done = max(metadata.summaries.end(of: tier), metadata.expiry(of: tier.layer, at: metadata.expiredUntil))
            guard tier.end(ofStored: done, in: metadata.timeline) <= settled else { continue }
            let recorded = metadata.holdings.endedTimes.union(Intervals(seen))
            guard let start = recorded.clamped(to: done..<Int64.max).bounds?.lowerBound else { continue }
            let period = start..<tier.end(ofStored: start, in: metadata.timeline)
            guard period.upperBound <= settled else { continue }
            if let retry, retry.period == period, seen.upperBound < retry.time { return false }
            summarize(period, as: tier, bytesMax: diskBytesMax / hoursPerDirectory, isCancelled)
            return !isCancelled()
        }
        return false
    }

    private mutating func summarize(
        _ period: Range<Int64>, as tier: SummaryTier, bytesMax: Int, _ isCancelled: () -> Bool
    ) {
        let rowsMax = max(rowsMin, min(Self.rowsMax, bytesMax / Self.rowBytesMin, store.bytesMax / Self.memoryPerRow))
        var times = Intervals(period)
        var chunk: EncodedChunk?
        // What is left of an unreadable time is an unknown share of its traffic, so the summary starts over without it.
        while !times.isEmpty {
            var table = SummaryTable(rowsMax: rowsMax, seed: UInt64(period.lowerBound) + UInt64(tier.rawValue))
            let readable =
                tier == .hourly
                ? addSamples(at: times, countMax: rowsMax * Self.samplesPerRowMax, to: &table, isCancelled)
                : addHours(at: times, to: &table, isCancelled)
            guard !isCancelled() else { return }
            if readable == times {
                chunk = finish(&table, of: period, rowsMax: rowsMax, bytesMax: bytesMax)
                break
            }
            // An error of the disk may be transient, and the summary is final. A backlog does not wait.
            let now = store.newest
            if retry?.period != period, now - period.upperBound < SummaryTier.hourly.period {
                retry = (period, now + Self.retryDelay)
                return
            }
            times = readable
        }
        store.add(chunk, to: tier.layer) { $0.summaries.advance(tier, to: period.upperBound, adding: times) }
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

    /// - Returns: the times that are readable. The table is valid only if those are all.
    private func addHours(at times: Intervals, to table: inout SummaryTable, _ isCancelled: () -> Bool) -> Intervals {
        let snapshot = HistorySnapshot(store, inStoredTime: true)
        var added: Set<Int64> = []
        let unreadable = snapshot.readSummaries(.hourly, at: times, isCancelled: isCancelled) { frame, _, _ in
            // An hour with a gap is visited for each of its parts.
            guard added.insert(frame.period.lowerBound).inserted else { return }
            table.threshold = max(table.threshold, frame.threshold)
            table.oneIn = max(table.oneIn, frame.oneIn)
            try frame.forEachRow { table.add($0, sample: $1, of: $2) }
        }
        return times.subtracting(unreadable)
    }

    /// The same for the samples.
    private func addSamples(
        at times: Intervals, countMax: Int, to table: inout SummaryTable, _ isCancelled: () -> Bool
    ) -> Intervals {
        // Only frames are read. Maintenance has normally compacted these entries already.
        store.compact { $0.contains { slice in slice.hasEntry(before: times.bounds?.upperBound ?? 0) } }
        let snapshot = HistorySnapshot(store, inStoredTime: true)
        let levels = times.ranges.flatMap { snapshot.levels(in: $0, for: .frames) }.filter { $0.form == .compact }
        guard Intervals(levels) == times else { return Intervals(levels) }

        let level = snapshot.finestLevel(of: levels, agents: nil, costMax: countMax * SummaryFrame.rowCost)
        for one in levels {
            table.oneIn = max(table.oneIn, snapshot.oneIn(level: max(level, one.level), in: one.interval))
        }
        let reducer = SampleReducer(table, recorded: ListeningTimes(store))
        let unreadable = snapshot.read(
            snapshot.parts(of: levels, level: level), agents: nil, isCancelled: isCancelled, frames: reducer.consumer
        ) { _, _, _ in }
        table = reducer.table
        return times.subtracting(unreadable)
    }
}

extension BlockSlice {
    fileprivate func hasEntry(before time: Int64) -> Bool {
        guard extent?.interval.lowerBound ?? time < time else { return false }
        var isFound = false
        withBytes { Entry.forEach(in: $0) { entry, _ in if entry.arrival < time { isFound = true } } }
        return isFound
    }
}
