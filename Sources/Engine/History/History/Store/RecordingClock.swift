// One executor's position in the `Timeline`. It detects steps of the clock in the times that the executor receives.

internal import Synchronization

package struct RecordingClock {
    private let store: HistoryStore
    private let writer: Int
    private var base: Int64?, offset: Int64 = 0
    /// The times that can be recorded, by the clock.
    private var earliest: Int64 = 0, newest: Int64 = 0
    /// A time from this one on is a step forward.
    private var limit: Int64 = 0
    private var announced: Int64 = 0

    /// Announcements come every second.
    private static let silenceMax = 5 * second
    /// Older datagrams follow a step back that has not been announced yet.
    static let latenessMax = 590 * second

    init(_ store: HistoryStore, writer: Int) { (self.store, self.writer) = (store, writer) }

    /// nil if the time is outside the current span.
    @inline(__always)
    func storedTime(_ arrival: Int64) -> Int64? {
        arrival >= earliest && arrival <= newest && arrival + offset < historyTimeMax ? arrival + offset : nil
    }

    /// Whether all earlier datagrams must be recorded before this arrival is noted.
    func isStep(to arrival: Int64) -> Bool { arrival >= limit }

    /// Called for the datagrams of all executors, before they are recorded.
    package mutating func note(arrival: Int64) {
        guard (1..<historyTimeMax).contains(arrival) else { return }
        if base == nil { start(at: arrival) }
        if arrival >= limit { step(to: arrival) }
        guard arrival >= earliest else { return }
        newest = max(newest, arrival)
        limit = newest + Timeline.stepMin
        store.note(arrival: arrival + offset)
    }

    /// Called with the time that the sources announce, also while no datagrams arrive.
    package mutating func note(announced time: Int64) {
        guard (1..<historyTimeMax).contains(time) else { return }
        let before = base
        // A stalled source falls behind too, but its time does not change. Another executor may have seen a step that
        // this one missed.
        if time != announced && newest - time >= Timeline.stepMin || hasOutlastedSpan { step(to: time) }
        note(arrival: time)
        // An announcement may lag by minutes, which must not count as recorded.
        if before != nil, base != before { limit = time + RecordingClock.silenceMax }
        announced = time
    }

    /// Called with the time up to which the executor has recorded everything.
    package mutating func note(processed time: Int64) {
        guard base != nil, time > 0 else { return }
        earliest = max(earliest, min(time, newest) - RecordingClock.latenessMax)
        store.note(processed: min(time, newest) + offset, by: writer)
    }

    private var hasOutlastedSpan: Bool {
        guard let base else { return false }
        let end = store.state.withLock { $0.metadata.timeline.spans.last { $0.base == base }?.interval.upperBound }
        return newest - RecordingClock.silenceMax > end ?? 0
    }

    private mutating func start(at time: Int64) {
        let (start, floor) = store.state.withLock { state in
            if let start = state.start { return (start, state.floor) }
            state.metadata.timeline.resume(at: time, until: state.floor)
            let start = (span: state.metadata.timeline.last, time: time)
            state.metadata.ownership.shiftStarts(by: start.span.offset, floor: max(state.floor, start.span.base))
            state.start = start
            return (start, state.floor)
        }
        enter(start.span, at: start.time)
        earliest = max(earliest, floor - offset)
        store.note(arrival: max(time, earliest) + offset)
    }

    private mutating func step(to time: Int64) {
        guard let base else { return }
        note(processed: newest)
        let end = newest + 1
        let recorded = store.newest + 1
        enter(
            store.state.withLock {
                $0.metadata.timeline.step(from: base, at: end, to: time, newest: max(recorded, $0.floor))
            }, at: time)
    }

    private mutating func enter(_ span: Timeline.Span, at time: Int64) {
        (base, offset) = (span.base, span.offset)
        earliest = span.base - span.offset
        newest = time
        limit = time + Timeline.stepMin
    }
}
