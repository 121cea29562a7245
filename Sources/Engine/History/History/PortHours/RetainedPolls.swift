// Polls in the usage layer. A source retains them for the hours that it has recorded only in part, because the rates of
// a slot cannot be divided between sources once they are rounded; see `HourOwners`.
//
// They must last exactly as long as the other hours, so they are rows of the same layer. A row has the size of a
// `PortHour`, and reads as one without any covered time.

internal import AgentRecords
internal import Bytes

/// Up to three polls with the same interval.
struct RetainedPolls: BitwiseCopyable {
    private struct Poll: BitwiseCopyable {
        var ifIndex: UInt32 = 0
        /// Unit: bytes per second.
        var input: Float = 0, output: Float = 0
        /// It hardly changes, so it compresses much better than a utilization.
        var megabits: Float = 0
    }

    private var polls = InlineArray<3, Poll>(repeating: Poll())
    /// The arrival of the polls minus that of their entry. Unit: nanoseconds.
    private let delay: Int64
    /// Unit: milliseconds.
    private let duration: UInt32
    private var count: UInt32 = 0
    private let covers: InlineArray<12, SlotCoverage> = InlineArray(repeating: .retainedPolls)

    /// - Parameter interval: that of the polls, counted from the arrival of their entry.
    init(during interval: Range<Int64>) {
        delay = interval.upperBound
        duration = UInt32(clamping: Int64(interval.count) / PortPoint.millisecond)
    }

    private var interval: Range<Int64> { delay - Int64(duration) * PortPoint.millisecond..<delay }

    func hasRoom(forPollDuring times: Range<Int64>) -> Bool { count < polls.count && times == interval }

    mutating func append(_ rates: PortRates, of ifIndex: UInt32) {
        polls[Int(count)] = Poll(ifIndex: ifIndex, input: rates.input, output: rates.output, megabits: rates.megabits)
        count += 1
    }

    func add(to columns: inout PollColumns, from entry: Entry) {
        guard (-PortHour.length...HistorySnapshot.pollingMax).contains(delay) else { return }
        for index in polls.indices.prefix(Int(count)) {
            let poll: Poll = polls[index]
            // Positions in `PortReading.metrics`.
            var values = PortPoint.Values(repeating: .nan)
            values[0] = poll.input
            values[1] = poll.output
            values[4] = poll.input * 8e-4 / poll.megabits
            values[5] = poll.output * 8e-4 / poll.megabits
            let times: Range<Int64> = interval.shifted(by: entry.arrival)
            columns.append(
                poll: PortPoint(ifIndex: poll.ifIndex, interval: times, means: values, maxima: values), of: entry.agent)
        }
    }
}

extension Buffer {
    /// Whether the payload of an entry in the usage layer has polls instead of hours.
    var hasRetainedPolls: Bool {
        count >= PortHour.byteCount && self[row: 0, as: PortHour.self].covers[0] == .retainedPolls
    }
}

extension HistorySnapshot {
    /// - Returns: the times that could not be read.
    func readRetainedPolls(
        of hour: Range<Int64>, agents: Set<IPAddress>?, hashRange: ClosedRange<UInt64>, isCancelled: () -> Bool,
        _ body: (PollColumns) -> Void
    ) -> Intervals {
        var rows = Buffer()
        let parts: [Part] = [Part(layer: Layer.usage, interval: hour.upperBound - 1..<hour.upperBound)]
        let unreadable: Intervals = read(parts, agents: agents, hashRange: hashRange, isCancelled: isCancelled) {
            entry, payload, _ in
            rows.removeAll()
            rows.append(bytes: payload)
            guard rows.hasRetainedPolls else { return }
            var columns = PollColumns(metrics: PortTable.speedMetrics)
            for row in 0..<rows.count / PortHour.byteCount {
                rows[row: row, as: RetainedPolls.self].add(to: &columns, from: entry)
            }
            body(columns)
        }
        return unreadable.isEmpty ? unreadable : Intervals(PortHour.arrivals(for: hour))
    }
}
