// Finds the hosts that have changed since a time, so that the work of a recent query does not grow with the past.

internal import Bytes

struct ChangedHosts: Sendable {
    private struct Period {
        /// Exclusive. Unit: nanoseconds since the Unix epoch.
        let end: Int64
        var addresses: [IPAddress] = []
    }

    /// The minutes with changes, oldest first.
    private var periods: [Period]

    init(_ changes: some Sequence<(time: Int64, address: IPAddress)>) {
        var byEnd: [Int64: Period] = [:]
        for (time, address) in changes {
            let end = Self.end(ofPeriodAt: time)
            byEnd[end, default: Period(end: end)].addresses.append(address)
        }
        periods = byEnd.values.ordered { $0.end < $1.end }
    }

    /// Also some that have changed shortly before.
    func addresses(since time: Int64) -> Set<IPAddress> {
        Set(periods[firstIndex(endingAfter: time)...].lazy.flatMap(\.addresses))
    }

    func hasAny(before time: Int64) -> Bool { periods.first?.end ?? .max <= time }

    mutating func insert(_ address: IPAddress, at time: Int64) {
        let end = Self.end(ofPeriodAt: time)
        let index = firstIndex(endingAfter: time)
        if index == periods.count || periods[index].end != end { periods.insert(Period(end: end), at: index) }
        periods[index].addresses.append(address)
    }

    mutating func removeAll(before time: Int64) { periods.removeFirst(firstIndex(endingAfter: time)) }

    private static func end(ofPeriodAt time: Int64) -> Int64 { (time / minute + 1) * minute }

    /// Most times are recent, so the search begins at the end.
    private func firstIndex(endingAfter time: Int64) -> Int { (periods.lastIndex { $0.end <= time } ?? -1) + 1 }
}
