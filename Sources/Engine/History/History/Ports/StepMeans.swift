// The means of some series for each step. A poll can span hundreds of steps. Those that it covers entirely
// get the same term, so only the start and the end of that run are noted.

struct StepMeans {
    /// The first and the last step of an interval, and its time in them.
    private struct Division {
        let interval: Range<Int64>
        let first: Int, last: Int
        let head: Mean.Weight, tail: Mean.Weight

        init(_ interval: Range<Int64>, _ steps: Steps) {
            self.interval = interval
            first = steps.index(of: interval.lowerBound)
            last = steps.index(of: interval.upperBound - 1)
            head = Mean.Weight(Int64(steps[first].clamped(to: interval).count))
            tail = Mean.Weight(Int64(steps[last].clamped(to: interval).count))
        }
    }

    /// How the latest poll is divided among the steps. The next one is usually divided alike.
    private var division: Division
    private let entireStep: Mean.Weight
    private let steps: Steps
    private let stepCount: Int
    /// The steps of the first series, then those of the second, and so on.
    private var partial: [Mean]
    /// The differences between the terms of consecutive steps; empty until a poll covers a step.
    private var changes: [Mean.Term] = []

    init(seriesCount: Int, _ steps: Steps) {
        self.steps = steps
        stepCount = steps.count
        division = Division(steps.interval, steps)
        entireStep = Mean.Weight(steps.length)
        partial = Array(repeating: Mean(), count: seriesCount * stepCount)
    }

    var points: [Mean] {
        var points = partial
        var term = Mean.Term()
        for index in changes.indices {
            term.add(changes[index])
            points[index].add(term)
        }
        return points
    }

    /// - Parameter interval: a part of the steps' interval, not empty.
    @inline(__always)
    mutating func add(_ value: Double, maximum: Double, over interval: Range<Int64>, to series: Int) {
        if interval != division.interval { division = Division(interval, steps) }
        let (first, last) = (series * stepCount + division.first, series * stepCount + division.last)
        partial[first].add(value, maximum: maximum, for: division.head)
        guard first < last else { return }
        partial[last].add(value, maximum: maximum, for: division.tail)
        let covered = first + 1..<last
        guard !covered.isEmpty else { return }
        if changes.isEmpty { changes = Array(repeating: Mean.Term(), count: partial.count) }
        let term = Mean.Term(value, for: entireStep)
        changes[covered.lowerBound].add(term)
        changes[covered.upperBound].subtract(term)
        let peak = max(value, maximum)
        var means = partial.mutableSpan
        for index in covered { means[index].extend(minimum: value, maximum: peak) }
    }
}
