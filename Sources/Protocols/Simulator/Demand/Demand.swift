// A lasting flow whose rate follows the time of day and the day of the week. Times are nanoseconds since the Unix
// epoch, and days are those of UTC.

struct Demand: Sendable {
    let flow: SimulatedFlow
    let peakBitsPerSecond: Double
    let profile: LoadProfile
    /// The ports of the two hosts, if those are agents too.
    var hostPorts: (sending: Int, receiving: Int)?

    func packetsPerSecond(at time: Int64) -> Double {
        peakBitsPerSecond * profile.load(at: time, seed: flow.tuple.hash(seed: 0)) / Double(8 * flow.frameOctets)
    }
}

enum LoadProfile: Sendable {
    case constant
    /// Busy during working hours, and quieter at weekends.
    case office
    /// Busy at night, like backups and batch jobs.
    case nightly
    /// Busy every evening, with a peak that grows linearly until it is reached at this time.
    case growing(until: Int64)
    case only(during: Range<Int64>)

    private static let hour: Int64 = 3_600_000_000_000, day = 24 * hour
    private static let weekendShare = 0.6
    /// As a share of the peak.
    private static let weeklyGrowth = 0.08
    /// Each period has a random deviation of up to this share.
    private static let noise = (share: 0.12, period: hour / 12)

    /// Percent of the peak at each full hour.
    private static let officeHours: [Double] = [
        30, 27, 25, 25, 26, 30, 40, 58, 80, 94, 100, 98, 92, 96, 100, 97, 88, 74, 60, 52, 47, 42, 37, 33,
    ]
    private static let nightHours: [Double] = [
        70, 100, 100, 100, 90, 60, 35, 30, 30, 30, 30, 30, 30, 30, 30, 30, 30, 30, 30, 30, 30, 30, 35, 45,
    ]
    private static let eveningHours: [Double] = [
        62, 46, 35, 30, 28, 28, 32, 38, 43, 47, 50, 53, 57, 58, 59, 62, 68, 77, 88, 97, 100, 100, 94, 79,
    ]

    /// The share of the peak rate.
    func load(at time: Int64, seed: UInt64) -> Double {
        switch self {
        case .constant: return 1
        case .only(let interval): return interval.contains(time) ? 1 : 0
        case .office:
            return Self.daily(Self.officeHours, at: time, seed) * (Self.isWeekend(time) ? Self.weekendShare : 1)
        case .nightly: return Self.daily(Self.nightHours, at: time, seed)
        case .growing(let end):
            let weeksLeft = Double(max(0, end - time)) / Double(7 * Self.day)
            return Self.daily(Self.eveningHours, at: time, seed) * max(0, 1 - Self.weeklyGrowth * weeksLeft)
        }
    }

    /// The epoch began on a Thursday.
    private static func isWeekend(_ time: Int64) -> Bool { (2...3).contains(time / day % 7) }

    private static func daily(_ percentages: [Double], at time: Int64, _ seed: UInt64) -> Double {
        let (index, rest) = (time % day).quotientAndRemainder(dividingBy: hour)
        let (before, after) = (percentages[Int(index)], percentages[Int(index + 1) % percentages.count])
        let percent = before + (after - before) * Double(rest) / Double(hour)
        var random = SplitMix64(seed: seed &+ UInt64(time / noise.period))
        return percent / 100 * (1 + noise.share * (2 * random.nextFraction() - 1))
    }
}
