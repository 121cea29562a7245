// The partial result of some shards for one metric, and the merging of two such results.

internal import AgentRecords
internal import Bytes
package import ExactStatistics
package import MetricCatalogue
package import QueryScope
package import ShardEngine

package struct PlacedReading: Hashable, Sendable {
    package let place: Place
    package let reading: Reading
    /// For flow metrics, the largest flows of the data source.
    package var topKeys: [TopKey]?
}

/// Number of contributing values, with the newest and the oldest arrival.
package struct Tally: Hashable, Sendable {
    package private(set) var count = 0
    /// Arrival times. Unit: nanoseconds since the Unix epoch. Meaningless when `count` is 0.
    package private(set) var newest = Int64.min, oldest = Int64.max

    mutating func add(_ arrival: Int64) {
        count += 1
        newest = max(newest, arrival)
        oldest = min(oldest, arrival)
    }

    mutating func merge(_ other: Tally) {
        count += other.count
        newest = max(newest, other.newest)
        oldest = min(oldest, other.oldest)
    }
}

/// The contribution of one or several shards for a measured metric. Merging is commutative and associative, to the last
/// bit.
package struct MetricPartial: Sendable {
    /// Counts of all values, and of the numbers among them.
    package internal(set) var all = Tally(), numbers = Tally()
    /// The largest and the smallest value; among equal ones the one with the smallest place.
    package internal(set) var maximum: PlacedReading?, minimum: PlacedReading?
    /// The value at the smallest place.
    package internal(set) var any: PlacedReading?
    package internal(set) var moments = Moments()
    /// Numbers strictly between these two, from agents after this one, cannot replace any selected value, which applies
    /// to most. Initially this excludes nothing.
    private var between = (least: Double.infinity, most: -Double.infinity, agent: IPAddress(v4: 0))
    let needs: MeasuredMetric.Needs

    package init(needs: MeasuredMetric.Needs) { self.needs = needs }

    /// - Parameter source: evaluated only when needed, since names are stored elsewhere than values and rarely in the
    ///   cache.
    mutating func add(_ reading: Reading, agent: IPAddress, source: @autoclosure () -> SourceName) {
        all.add(reading.arrival)
        if case .number(let number) = reading.value {
            numbers.add(reading.arrival)
            if needs.contains(.moments) { moments.add(number) }
        }
        if needs.contains(.extremes), mayBeChosen(reading.value, of: agent) {
            offer(PlacedReading(place: Place(agent: agent, source: source()), reading: reading))
        }
    }

    private func mayBeChosen(_ value: MetricValue, of agent: IPAddress) -> Bool {
        guard case .number(let number) = value else { return true }
        return !(between.least < number && number < between.most && between.agent < agent)
    }

    package mutating func merge(_ other: MetricPartial) {
        all.merge(other.all)
        numbers.merge(other.numbers)
        moments.merge(other.moments)
        if let maximum = other.maximum { offerMaximum(maximum) }
        if let minimum = other.minimum { offerMinimum(minimum) }
        if let any = other.any { offerAny(any) }
    }

    /// Adds the largest flows for the selected values, once at the end and not for each candidate.
    mutating func addTopKeys(_ topKeys: (Place) -> [TopKey]?) {
        if let found = maximum.flatMap({ topKeys($0.place) }) { maximum?.topKeys = found }
        if let found = minimum.flatMap({ topKeys($0.place) }) { minimum?.topKeys = found }
        if let found = any.flatMap({ topKeys($0.place) }) { any?.topKeys = found }
    }

    private mutating func offer(_ candidate: PlacedReading) {
        offerMaximum(candidate)
        offerMinimum(candidate)
        offerAny(candidate)
        // Texts sort after all numbers.
        if case .number(let least)? = minimum?.reading.value { between.least = least }
        if case .number(let most)? = maximum?.reading.value { between.most = most } else { between.most = .infinity }
        if let any { between.agent = any.place.agent }
    }

    private mutating func offerMaximum(_ candidate: PlacedReading) {
        guard let best = maximum else {
            maximum = candidate
            return
        }
        if best.reading.value < candidate.reading.value
            || best.reading.value == candidate.reading.value && candidate.place < best.place
        {
            maximum = candidate
        }
    }

    private mutating func offerMinimum(_ candidate: PlacedReading) {
        guard let best = minimum else {
            minimum = candidate
            return
        }
        if candidate.reading.value < best.reading.value
            || best.reading.value == candidate.reading.value && candidate.place < best.place
        {
            minimum = candidate
        }
    }

    private mutating func offerAny(_ candidate: PlacedReading) {
        if let first = any, first.place <= candidate.place { return }
        any = candidate
    }
}
