// A broken counter does not suppress the rates of the others in its record.

import DatagramBuilding
import SFlow
import ShardEngine
import Testing

@Suite struct SteadyCounters {
    private let sender = Sender()

    private func poll(speed: UInt64 = 0, octets: UInt64, unicasts: UInt64, multicasts: UInt64 = 0) {
        sender.counters(
            .record(
                "if_counters",
                [
                    "ifIndex": 4, "ifSpeed": speed, "ifInOctets": octets, "ifInUcastPkts": unicasts,
                    "ifInMulticastPkts": multicasts,
                ]))
    }

    /// Traffic that varies too much to be steady.
    private static let rates: [UInt64] = [1_000_000_000, 1_000, 5_000_000_000, 0, 800_000_000]

    @Test(arguments: [0, 10_000] as [UInt64]) func unicastsThatAreAlwaysZero(speed: UInt64) {
        var octets: UInt64 = 1 << 40
        poll(speed: speed, octets: octets, unicasts: 0, multicasts: 100)
        for (number, rate) in zip(UInt64(1)..., SteadyCounters.rates) {
            octets += 20 * rate
            poll(speed: speed, octets: octets, unicasts: 0, multicasts: 100 + 20 * number)
            #expect(sender.number("ifinoctets") == Double(rate))
            #expect(sender.number("ifinmulticastpkts") == 1)
        }
    }

    /// BIG TCP on a virtual interface, whose speed is a guess.
    @Test(arguments: [0, 1_000_000_000] as [UInt64], [100_000, 500_000] as [UInt64])
    func framesOfMoreThan64KB(speed: UInt64, frameOctets: UInt64) {
        var octets: UInt64 = 1 << 40
        poll(speed: speed, octets: octets, unicasts: octets / frameOctets)
        for rate in SteadyCounters.rates where rate != 1_000 {
            octets += 20 * rate
            poll(speed: speed, octets: octets, unicasts: octets / frameOctets)
            #expect(sender.number("ifinoctets") == Double(rate))
            #expect(sender.number("ifinucastpkts") == Double(rate / frameOctets))
        }
    }

    /// The frames freeze, from the start or later. A single leap of the octets is still not a rate.
    @Test(arguments: [0, 5] as [UInt64]) func framesThatFreeze(from: UInt64) {
        for number: UInt64 in 0..<16 {
            poll(
                octets: 1 << 40 + 2_000_000_000 * number + (number < 10 ? 0 : 1 << 42),
                unicasts: 7 + 2_000_000 * min(number, from))
            if number > 1 { #expect(sender.number("ifinoctets") == 1e8, "poll \(number)") }
        }
    }

    /// The octets hardly move, leap or fall in every poll, while the frames speed up and wrap.
    @Test(arguments: [64, 1 << 58, 0 &- 1_000] as [UInt64], [0, 5] as [UInt64])
    func octetsThatBreak(step: UInt64, from: UInt64) {
        var octets: UInt64 = 1 << 40
        var frames: UInt64 = 1 << 32 - 25_000_000
        for number: UInt64 in 0..<16 {
            let rate = 100_000 + 1_000 * number
            (octets, frames) = (octets &+ (number < from ? 2_000_000_000 : step), frames + 20 * rate)
            poll(speed: 10_000_000_000, octets: octets, unicasts: frames)
            if number > 1 { #expect(sender.number("ifinucastpkts") == Double(rate), "poll \(number)") }
        }
    }
}
