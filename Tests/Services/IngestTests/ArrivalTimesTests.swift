// Arrival times from the kernel's timestamps, with backlogs, steps of the clocks and implausible timestamps.

import Testing

@testable import Ingest

/// A socket that was opened at 0. Times are milliseconds since then.
private struct Socket {
    private static let boot: Int64 = 5_000, wall: Int64 = 1_700_000_000_000, steady: Int64 = 1_600_000_000_000

    /// How far the clocks have been stepped.
    var wallStep: Int64 = 0, steadyStep: Int64 = 0
    private var times = ArrivalTimes(opened: Socket.clocks(at: 0, wallStep: 0, steadyStep: 0))

    private static func clocks(at time: Int64, wallStep: Int64, steadyStep: Int64) -> ArrivalTimes.Clocks {
        ArrivalTimes.Clocks(
            sinceBoot: (boot + time) * 1_000_000, wall: (wall + time + wallStep) * 1_000_000,
            steady: (steady + time + steadyStep) * 1_000_000)
    }

    /// - Parameter timestamps: by the wall clock; nil for none.
    mutating func read(_ timestamps: [Int64?], at time: Int64, isLast: Bool = true) -> [Int64] {
        times.beginRead(at: Socket.clocks(at: time, wallStep: wallStep, steadyStep: steadyStep))
        defer { if isLast { times.noteEmpty() } }
        return timestamps.map {
            times.next(timestamp: $0.map { (Socket.wall + $0) * 1_000_000 } ?? 0) / 1_000_000 - Socket.steady
        }
    }
}

@Suite struct ArrivalTimesTests {
    @Test func aBacklogRetainsItsTimes() {
        var socket = Socket()
        #expect(socket.read([1_000, 30_000], at: 120_000, isLast: false) == [1_000, 30_000])
        #expect(socket.read([60_000, 119_999], at: 120_001) == [60_000, 119_999])
    }

    @Test func theSocketMayHaveBeenEmptyLongBeforeAReadReturned() {
        var socket = Socket()
        #expect(socket.read([100], at: 10_000) == [100])
        #expect(socket.read([2_000, 9_000], at: 10_001) == [2_000, 9_000])
    }

    @Test(arguments: [-3_600_000, -5_000, 5_000, 3_600_000] as [Int64]) func theWallClockIsSteppedDuringABacklog(
        step: Int64
    ) {
        var socket = Socket()
        let arrivals = Array(stride(from: Int64(1_000), to: 20_000, by: 1_000))
        socket.wallStep = step
        #expect(socket.read(arrivals.map { $0 < 10_000 ? $0 : $0 + step }, at: 20_000) == arrivals)
        #expect(socket.read([], at: 20_200) == [])
        #expect(socket.read([39_000 + step], at: 40_000) == [39_000], "afterwards only the new offset counts")
    }

    @Test func implausibleTimestampsStayWithinWhatTheReadsProve() {
        var socket = Socket()
        #expect(socket.read([], at: 50_000) + socket.read([], at: 50_200) == [])
        #expect(socket.read([-70_000, 50_250, 50_240, 170_000], at: 50_300) == [50_000, 50_250, 50_250, 50_300])
    }

    @Test func aMissingTimestampDoesNotDelayTheBacklog() {
        var socket = Socket()
        #expect(socket.read([nil, 1_000, 2_000], at: 9_000) == [0, 1_000, 2_000])
    }

    @Test func timesGoBackOnlyWhenTheSteadyClockJumps() {
        var socket = Socket()
        #expect(socket.read([900], at: 1_000) == [900])
        socket.steadyStep = -200
        #expect(socket.read([1_001], at: 11_000) == [900], "it was slewed")
        socket.steadyStep = -700_000
        #expect(socket.read([11_500], at: 12_000) == [-688_500])
    }
}
