// A clock that is set does not make the time of datagrams jump.

import Clocks
import Testing

@Suite struct SteadyTimeTests {
    private static let second: Int64 = 1_000_000_000
    private static let start = 1_700_000_000 * second

    /// The largest and the smallest step in a second, and the last time.
    private static func run(
        _ time: inout SteadyTime, from begin: Int64, seconds: Int64, machine: (Int64) -> Int64
    ) -> (most: Int64, least: Int64, last: Int64) {
        var last = time.now(steady: begin * second, machine: machine(begin))
        var most = Int64.min
        var least = Int64.max
        for now in (begin + 1)...(begin + seconds) {
            let next = time.now(steady: now * second, machine: machine(now))
            (most, least, last) = (max(most, next - last), min(least, next - last), next)
        }
        return (most, least, last)
    }

    @Test(arguments: [70, -70, 500] as [Int64]) func aClockThatIsSetIsFollowedSlowly(by seconds: Int64) {
        var time = SteadyTime()
        let steps = Self.run(&time, from: 0, seconds: 30_000) { now in
            Self.start + now * Self.second + (now < 100 ? 0 : seconds * Self.second)
        }
        #expect(steps.most <= Self.second / 50 * 51 && steps.least >= Self.second / 50 * 49)
        #expect(steps.last == Self.start + (30_000 + seconds) * Self.second, "in the end it agrees")
    }

    @Test(arguments: [3_600, -3_600] as [Int64]) func nobodyWaitsForAnHour(by seconds: Int64) {
        var time = SteadyTime()
        #expect(time.now(steady: 0, machine: Self.start) == Self.start)
        let machine = Self.start + (1 + seconds) * Self.second
        #expect(time.now(steady: Self.second, machine: machine) == machine)
    }

    @Test func theLeadersClockCounts() {
        var time = SteadyTime()
        let wrong = { (now: Int64) in Self.start + (now - 120) * Self.second }
        _ = time.now(steady: 0, machine: wrong(0))
        time.follow(leader: Self.start, uncertainty: 1_000_000, machine: wrong(0))
        #expect(
            time.now(steady: Self.second, machine: wrong(1)) == Self.start + Self.second, "at once, before any datagram"
        )
        // The machine's clock is set right, and nothing changes.
        time.follow(leader: Self.start + 1_000, uncertainty: 1_000_000, machine: Self.start)
        #expect(
            time.now(steady: 2 * Self.second, machine: Self.start + 2 * Self.second) == Self.start + 2 * Self.second)
        // Another leader with another clock is followed slowly.
        time.follow(leader: Self.start + 60 * Self.second, uncertainty: 1_000_000, machine: Self.start)
        #expect(time.now(steady: 3 * Self.second, machine: Self.start + 3 * Self.second) < Self.start + 4 * Self.second)
        time.lead()
        let steps = Self.run(&time, from: 4, seconds: 100) { Self.start + $0 * Self.second }
        #expect(steps.last == Self.start + 104 * Self.second)
    }

    /// An agent's polls may reach several ingest nodes in turn, so any difference between them changes its rates.
    @Test(arguments: [1, -70, 70, -900] as [Int64]) func aFollowerIgnoresAStepOfItsMachine(by seconds: Int64) {
        var time = SteadyTime()
        time.follow(leader: Self.start, uncertainty: 1_000_000, machine: Self.start)
        let steps = Self.run(&time, from: 0, seconds: 5) { Self.start + ($0 + ($0 > 0 ? seconds : 0)) * Self.second }
        #expect(steps.most == Self.second && steps.least == Self.second)
    }

    @Test func aPreciseReadingCorrectsASlowOne() {
        var time = SteadyTime()
        let (wrong, slow) = (Self.start - 120 * Self.second, Self.second / 10)
        time.follow(leader: Self.start + slow, uncertainty: slow, machine: wrong)
        time.follow(leader: Self.start, uncertainty: 0, machine: wrong)
        time.follow(leader: Self.start - slow, uncertainty: slow, machine: wrong)
        #expect(
            Self.run(&time, from: 0, seconds: 10) { wrong + $0 * Self.second }.last == Self.start + 10 * Self.second)
    }

    /// A reading that took long says little.
    @Test func uncertaintyIsNoDifference() {
        var time = SteadyTime()
        time.follow(leader: Self.start + 2 * Self.second, uncertainty: 3 * Self.second, machine: Self.start)
        #expect(time.now(steady: Self.second, machine: Self.start + Self.second) == Self.start + Self.second)
    }
}
