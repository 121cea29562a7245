// When a port will need an upgrade, by a straight line through the 95th percentiles of its busy days.

internal import History

extension UsageRow {
    /// Unit: percent of the port's latest speed.
    private static let upgradeUtilization = 80.0
    private static let day = 24 * PortHour.length
    /// Two weeks, so that the weekdays are not taken for a trend.
    private static let stepsMin = 14
    private static let stepCoverageMin = 0.9
    /// A forecast reaches this many times as far as its data.
    private static let reachFactor = 12.0
    private static let daysPerWeek = 7
    /// A day below this share of its week's level is quiet. Ordinary days vary by less.
    private static let busyShareMin = 0.85
    /// The days of a long weekend. Traffic that stays low for longer has dropped.
    private static let holidayLengthMax = 4

    /// The time at which the first direction reaches 80 %, or the end of the steps if it has already.
    /// - Returns: nil unless the steps are entire days, and show a clear upward trend.
    package func forecast(in interval: Range<Int64>, step: Int64) -> Int64? {
        guard step.isMultiple(of: Self.day) else { return nil }
        let complete = steps.prefix(interval.count / Int(step))
        let covered = complete.enumerated().filter { $1.coverage >= Self.stepCoverageMin }
        let positions = [\UsageFigures.input, \.output].compactMap { direction -> Double? in
            let points = covered.compactMap { index, figures in
                figures[keyPath: direction].p95.map { (x: Double(index) + 0.5, y: $0) }
            }
            guard points.count >= Self.stepsMin, let line = RisingLine(Self.busyDays(of: points)) else { return nil }
            guard !Self.hasDropped(points) else { return nil }
            guard let latest = covered.last?.element[keyPath: direction], let p95 = latest.p95 else { return nil }
            guard let utilization = latest.utilization, utilization > 0 else { return nil }
            let position = line.x(at: p95 / utilization * Self.upgradeUtilization)
            return position - Double(complete.count) <= Self.reachFactor * Double(points.count) ? position : nil
        }
        return positions.min().map { interval.lowerBound + Int64(max($0, Double(complete.count)) * Double(step)) }
    }

    /// Whether the latest days, more than a holiday has, are each far below the same day of an earlier week.
    private static func hasDropped(_ days: [(x: Double, y: Double)]) -> Bool {
        days.suffix(holidayLengthMax + 1).allSatisfy { latest in
            let sameWeekday = days.filter { Int(latest.x - $0.x).isMultiple(of: daysPerWeek) }
            return sameWeekday.contains { latest.y < busyShareMin * $0.y }
        }
    }

    /// Leaves out weekends and holidays. The busy days fill a port, and the others would hide their trend as scatter.
    /// A day is compared with the week that it ends, so that growth does not make it look quiet.
    private static func busyDays(of days: [(x: Double, y: Double)]) -> [(x: Double, y: Double)] {
        days.indices.compactMap { index in
            let week = days.prefix(max(index + 1, daysPerWeek)).suffix(daysPerWeek)
            // The highest day may be an outlier.
            let level = week.map(\.y).sorted()[daysPerWeek - 2]
            return days[index].y >= busyShareMin * level ? days[index] : nil
        }
    }
}

private struct RisingLine {
    private let mean: (x: Double, y: Double), slope: Double

    /// The slope must exceed so many standard errors.
    private static let significance = 4.0
    /// Each half must rise by this share of the slope. A single step, as from a new customer, is no trend.
    private static let steadiness = 0.25
    /// Each half needs three points for a standard error.
    private static let pointsMin = 6

    init?(_ points: [(x: Double, y: Double)]) {
        guard points.count >= Self.pointsMin else { return nil }
        let all = Self.fit(points[...])
        let halves = [points.prefix(points.count / 2), points.suffix(points.count / 2)].map(Self.fit)
        guard all.slope > Self.significance * all.error else { return nil }
        guard halves.allSatisfy({ $0.slope + $0.error > Self.steadiness * all.slope }) else { return nil }
        (mean, slope) = (all.mean, all.slope)
    }

    func x(at y: Double) -> Double { mean.x + (y - mean.y) / slope }

    /// Least squares.
    private static func fit(_ points: ArraySlice<(x: Double, y: Double)>) -> (
        mean: (x: Double, y: Double), slope: Double, error: Double
    ) {
        let count = Double(points.count)
        let mean = (x: points.map(\.x).reduce(0, +) / count, y: points.map(\.y).reduce(0, +) / count)
        var (xx, xy, yy) = (0.0, 0.0, 0.0)
        for point in points {
            let (x, y) = (point.x - mean.x, point.y - mean.y)
            xx += x * x
            xy += x * y
            yy += y * y
        }
        let residual = max(0, yy - xy * xy / xx)
        return (mean, xy / xx, (residual / (count - 2) / xx).squareRoot())
    }
}
