// Custom metrics: values that software on a host names itself and sends in samples of format 4300:1002. Names come from the
// network, so their number and length are limited.

internal import AgentRecords
internal import MetricCatalogue
internal import SFlow

/// The custom metrics of one named data source.
struct CustomMetrics: Sendable {
    struct Entry: Sendable {
        var value: MetricValue?
        var counter: UInt64 = 0
        var leap: CounterReading.Discontinuity?
        var uptimeMilliseconds: UInt32 = 0
        var arrival: Int64 = 0
        var interval: Int64 = 0

        func isVisible(asOf: Int64, expiry: Expiry) -> Bool {
            asOf - arrival <= expiry.lifetime(interval: interval)
        }
    }

    var entries: [String: Entry] = [:]

    var isEmpty: Bool { entries.isEmpty }

    func isVisible(asOf: Int64, expiry: Expiry) -> Bool {
        entries.values.contains { $0.isVisible(asOf: asOf, expiry: expiry) }
    }

    /// Stores a value; false when the source has no room for another name. A value from a late datagram is stored only if there
    /// is no newer one.
    mutating func update(
        _ name: String, _ value: NamedMetrics.Value, at time: RecordArrival, isLate: Bool, expiry: Expiry
    ) -> Bool {
        var entry = entries[name] ?? Entry()
        if entries[name] == nil, entries.count >= Limits.customMetricsPerSource {
            removeExpired(asOf: time.arrival, expiry: expiry)
            guard entries.count < Limits.customMetricsPerSource else { return false }
        }
        if entry.arrival != 0, !entry.isVisible(asOf: time.arrival, expiry: expiry) { entry = Entry() }
        if isLate, entry.arrival != 0 { return true }
        entry.take(value, at: time)
        entries[name] = entry
        return true
    }

    mutating func removeExpired(asOf: Int64, expiry: Expiry) {
        entries = entries.filter { $0.value.isVisible(asOf: asOf, expiry: expiry) }
    }
}

extension CustomMetrics.Entry {
    mutating func take(_ reading: NamedMetrics.Value, at time: RecordArrival) {
        let elapsed = arrival == 0 ? 0 : max(0, time.arrival - arrival)
        switch reading {
        case .text(let text): value = .text(text)
        case .gauge(let number): value = .number(Double(number))
        case .float(let number): value = .number(number)
        case .counter(let total, let bits):
            let isContinued =
                arrival != 0
                && !DatagramSequence.uptimeFell(from: uptimeMilliseconds, to: time.uptimeMilliseconds)
            if isContinued, elapsed == 0 { return }
            let reading = CounterReading(value: total, is32Bit: bits == 32)
            let seconds = isContinued ? Double(elapsed) * 1e-9 : nil
            var past = CounterReading.Past(rate: number, leap: leap)
            _ = reading.follow(counter, &past, seconds: seconds, scale: 1) { growth, isWrap, _ in
                CounterEvidence.isPossible(Double(growth), isWrap: isWrap, is32Bit: reading.is32Bit, seconds: seconds ?? 0)
            }
            value = past.rate.isNaN ? nil : .number(past.rate)
            leap = past.leap
            counter = total
        }
        interval = elapsed
        arrival = time.arrival
        uptimeMilliseconds = time.uptimeMilliseconds
    }

    private var number: Double {
        guard case .number(let number)? = value else { return .nan }
        return number
    }
}
