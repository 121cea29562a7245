// Maps the clock's time to stored time, which never steps. Blocks, segments and metadata use stored time, so whatever
// is newer is also later, and a wrong clock cannot block or displace them. Both times are equal until the clock steps
// for the first time.
//
// Each step begins a new span. Times that the clock skipped are in no span, and are a gap. Where it passes the same
// times again, the newer span hides the older one, because live queries need the present. If the step back is
// undone, the older one returns.
//
// After a start with a clock that was ahead, the apparent downtime stays an outage. Data that is recorded for those
// times later is returned, but listed in `gaps`.

internal import Wire

struct Timeline: Sendable {
    struct Span: Sendable, Equatable {
        /// By the clock. Ends at `historyTimeMax` while it is being recorded.
        var interval: Range<Int64>
        /// Stored time minus the clock's.
        let offset: Int64
        /// The span has the stored times from this one to that of the next span.
        let base: Int64

        var stored: Range<Int64> { interval.shifted(by: offset) }
    }

    /// A difference of this size is a step. The clock itself steps by ten minutes or more, and datagrams wait at most
    /// five.
    static let stepMin = 450 * second
    /// The stored time between two spans, for executors that are still in the earlier one.
    private static let margin = 60 * second
    private static let spansMax = 256

    /// Oldest first.
    private(set) var spans: [Span] = []
    /// The parts of the spans that no other one hides.
    private(set) var visible: [Span] = []

    /// Both times are the same.
    init() {
        spans = [Span(interval: 0..<historyTimeMax, offset: 0, base: 0)]
        visible = spans
    }

    var last: Span { spans[spans.count - 1] }

    /// The span that has a stored time, and the base of the next one.
    func span(at stored: Int64) -> (offset: Int64, end: Int64) {
        (spans.last { $0.base <= stored }?.offset ?? 0, spans.first { $0.base > stored }?.base ?? historyTimeMax)
    }

    func clockTimes(_ stored: Intervals) -> Intervals {
        var times = Intervals()
        for span in visible {
            for range in stored.clamped(to: span.stored).ranges { times.insert(range.shifted(by: -span.offset)) }
        }
        return times
    }

    /// The stored time before which everything is older than a time of the clock.
    func storedTime(before time: Int64) -> Int64 {
        for (index, span) in spans.enumerated() where span.interval.upperBound > time {
            // A span is older than those after it, whatever its clock showed. The longer of two is more likely to be
            // right.
            if spans[(index + 1)...].contains(where: {
                $0.interval.lowerBound <= time && $0.interval.count > span.interval.count
            }) {
                continue
            }
            return max(span.base, time + span.offset)
        }
        return max(last.base, time + last.offset)
    }

    // MARK: Recording

    /// Continues a history after a restart.
    /// - Parameter until: the stored time up to which it has been recorded.
    mutating func resume(at time: Int64, until: Int64) {
        let end = last.interval.upperBound
        let downtime = min(end, time)..<time
        // The first datagrams may have waited since before the stop.
        let isContinued =
            (-Timeline.margin...86_400 * second).contains(time - end)
            && !spans.contains { $0.interval.overlaps(downtime) }
        guard until == 0 || isContinued else { return begin(at: time, after: until) }
        spans[spans.count - 1].interval =
            max(last.interval.lowerBound, until == 0 ? time - Timeline.stepMin : 0)..<historyTimeMax
        updateVisible()
    }

    /// Moves an executor to the span of a time, which the first one to see the step begins. A span has only the times
    /// at which all executors were in it.
    /// - Parameters:
    ///   - base: that of the span that the executor leaves, at `end` by the clock.
    ///   - newest: the stored time up to which any executor has recorded.
    mutating func step(from base: Int64, at end: Int64, to time: Int64, newest: Int64) -> Span {
        restrict(base, to: 0..<end)
        let joined = spans.first { span in
            span.base > base && time > span.interval.lowerBound - Timeline.stepMin
                && time < min(span.interval.upperBound, max(newest, span.base) - span.offset + Timeline.stepMin)
        }
        if let joined { restrict(joined.base, to: time..<historyTimeMax) } else { begin(at: time, after: newest) }
        return joined ?? last
    }

    /// Ends the last span at a stored time.
    mutating func end(at stored: Int64) { restrict(last.base, to: 0..<max(0, stored - last.offset)) }

    private mutating func begin(at time: Int64, after newest: Int64) {
        end(at: newest)
        let base = min(max(newest, last.base) + Timeline.margin, historyTimeMax - 1)
        // A clock that keeps stepping must not displace the long spans.
        if spans.count >= Timeline.spansMax,
            let index = spans.indices.min(by: { spans[$0].interval.count < spans[$1].interval.count })
        {
            spans.remove(at: index)
        }
        spans.append(Span(interval: time..<historyTimeMax, offset: base - time, base: base))
        updateVisible()
    }

    private mutating func restrict(_ base: Int64, to limits: Range<Int64>) {
        guard let index = spans.firstIndex(where: { $0.base == base }) else { return }
        spans[index].interval = limits.clamped(to: spans[index].interval)
        updateVisible()
    }

    /// Whether a span began with a step back, and ended with a return to the earlier clock.
    private func wasUndone(_ index: Int) -> Bool {
        guard index > 0, index < spans.count - 1 else { return false }
        let own = spans[index].interval
        let left = spans[index - 1].interval.upperBound
        let resumed = spans[index + 1].interval.lowerBound
        guard own.lowerBound < left, resumed >= max(left, own.upperBound) else { return false }
        let stepsCancel = abs((resumed - own.upperBound) - (left - own.lowerBound)) < Timeline.stepMin
        // With a restart, the step forward includes a downtime of unknown length.
        let neverCaughtUp = own.upperBound < left
        return stepsCancel || neverCaughtUp
    }

    private mutating func updateVisible() {
        var hidden = Intervals()
        visible = []
        let newestFirst = spans.indices.reversed()
        for index in newestFirst.filter({ !wasUndone($0) }) + newestFirst.filter(wasUndone) {
            let span = spans[index]
            visible += Intervals(span.interval).subtracting(hidden).ranges.map {
                Span(interval: $0, offset: span.offset, base: span.base)
            }
            hidden.insert(span.base == 0 ? span.interval : span.base - span.offset..<span.interval.upperBound)
        }
    }
}

extension Timeline: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(spans.count)
        for span in spans {
            writer.write(interval: span.interval)
            writer.write(span.base)
            writer.write(span.base - span.offset)
        }
    }

    init(from reader: inout WireReader) throws(WireError) {
        for _ in 0..<(try reader.integer(in: 1...Timeline.spansMax)) {
            let interval = try reader.interval()
            let base = Int64(try reader.integer(in: 0...Int(historyTimeMax) - 1))
            let start = Int64(try reader.integer(in: 0...Int(interval.lowerBound)))
            guard interval.upperBound <= historyTimeMax, start < historyTimeMax, base >= spans.last?.base ?? 0 else {
                throw reader.fault(.badValue)
            }
            spans.append(Span(interval: interval, offset: base - start, base: base))
        }
        updateVisible()
    }
}

extension Range<Int64> {
    package func shifted(by offset: Int64) -> Range<Int64> { lowerBound + offset..<upperBound + offset }
}
