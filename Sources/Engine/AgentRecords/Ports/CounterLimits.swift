// The limits at which the counters of a port show a fault. Live checks and checks of the history share them.

package enum CounterLimits {
    /// A loss must reach both a rate and a share of the packets.
    package struct Loss: Sendable {
        fileprivate let perSecond: Double, share: Double

        /// Unit of both: packets per second.
        package func isReached(by rate: Double, of packets: Double) -> Bool {
            rate >= perSecond && rate >= share * packets
        }
    }

    package static let errors = Loss(perSecond: 0.1, share: 1e-6)
    package static let discards = Loss(perSecond: 1, share: 1e-4)
    /// Many agents count a discarded packet as received too, so a port that discards all has a share of one half.
    package static let blackHole = Loss(perSecond: 1, share: 0.44)
    /// A share of the speed. Far above 1, the reported speed is wrong, as with virtual interfaces.
    package static let saturation = 0.9...1.25
}

/// Corrects the utilization of an agent that refreshes its counters more slowly than it sends them. Some of its polls
/// repeat the counters, and the next ones include that traffic: a steady 65 % reads as 0, 97.5 and 97.5 %.
package struct CachedCounters: Sendable, BitwiseCopyable {
    /// The latest polls without any traffic, and the polls since then.
    private var repeats: UInt8 = 0, freshPolls: UInt8 = 0
    /// A port that was nearly idle can really have a poll without traffic.
    private var wasBusy = true

    /// Longer runs are a real pause, and a real load.
    private static var repeatsMax: UInt8 { 2 }
    private static var freshPollsMax: UInt8 { 4 }
    /// The share of the speed below which a port may have only control traffic. It is far below saturation, so that a
    /// sudden rise of the load is corrected too.
    package static var busyLoadMin: Double { 0.001 }
    /// The denominator of `repeatedShare`. It is a multiple of the number of polls in any cycle.
    static var shareScale: UInt8 { 60 }

    package init() {}

    /// Whether recent polls have repeated the counters.
    package var isCorrecting: Bool { repeats > 0 }

    /// The share of the polls of the current cycle that have repeated the counters; nil before its first fresh poll.
    package var repeatedShare: UInt8? { freshPolls > 0 ? Self.shareScale / (freshPolls + repeats) * repeats : nil }

    /// - Parameter load: the larger direction of the next poll, as a share of the speed.
    /// - Returns: the factor that spreads its rates over the time since the counters were last repeated.
    package mutating func correction(forNext load: Double) -> Double {
        guard !load.isNaN else { return 1 }
        if load == 0 {
            repeats = freshPolls == 0 ? repeats + 1 : 1
            freshPolls = 0
            if repeats > Self.repeatsMax { wasBusy = false }
            if !wasBusy { repeats = 0 }
            return 1
        }
        wasBusy = load >= Self.busyLoadMin
        if freshPolls < Self.freshPollsMax { freshPolls += 1 } else { repeats = 0 }
        return Double(freshPolls) / Double(freshPolls + repeats)
    }
}
