import Testing

@testable import FloodSampling

struct AgentClockTests {
    /// For an agent that sends 100 datagrams/s for two minutes: the most that count within any second, and how many of
    /// the last 1,000 count.
    private func counts(uptime: (Double) -> Double = { $0 }, arrival: (Double) -> Double = { $0 }) -> (
        peak: Int, last: Int
    ) {
        var clock = AgentClock()
        let times = (0..<12_000).map { number in
            let sent = Double(number) / 100
            let milliseconds = UInt32(truncatingIfNeeded: Int(uptime(sent) * 1000))
            return clock.time(uptimeMilliseconds: milliseconds, arrival: Int64((1000 + arrival(sent)) * 1e9))
        }
        let seconds = Dictionary(grouping: times.compactMap(\.self)) { $0 / 1_000_000_000 }
        return (seconds.values.map(\.count).max() ?? 0, times.suffix(1000).count { $0 != nil })
    }

    @Test("backlogs are no bursts")
    func backlogs() {
        let arrivals: [String: (Double) -> Double] = [
            "a pause": { (30..<34).contains($0) ? 34 : $0 }, "a backlog at the start": { max($0, 20) },
            "bunches from the start": { ($0 / 4).rounded(.down) * 4 + 4 },
            "a lasting delay that ends": { $0 < 10 ? $0 : max(min($0 + 8, 68), $0) },
            "a backlog that drains slowly": { (10..<70).contains($0) ? 40 + ($0 - 10) / 2 : $0 },
        ]
        for (name, arrival) in arrivals {
            let (peak, last) = counts(arrival: arrival)
            #expect(peak <= 175 && last == 1000, "\(name): \(peak), \(last)")
        }
    }

    @Test("wrong uptimes hide no traffic")
    func uptimes() {
        let uptimes: [String: (Double) -> Double] = [
            "frozen": { _ in 5 }, "whole seconds": { $0.rounded(.down) }, "centiseconds": { $0 / 10 },
            "ten times too fast": { $0 * 10 },
            "microseconds": { $0 * 1000 }, "a jump": { $0 < 50 ? $0 : $0 + 40 }, "wrapping": { $0 + 4_294_900 },
            "drifting": { $0 * 1.01 },
        ]
        for (name, uptime) in uptimes { #expect(counts(uptime: uptime).last == 1000, "\(name)") }
    }
}
