// The data of a restarted agent is used at once, whatever its device's uptime shows; duplicates and late datagrams are
// not mistaken for a restart.

import Bytes
import DatagramBuilding
import SFlow
import ShardEngine
import Testing

@Suite struct Restarts {
    let sender = Sender()

    /// The datagram of one second, from a port with 100 MB/s and 100,000 frames per second; counters are sent every
    /// twenty seconds.
    private func second(_ second: Int, number: UInt32, uptime: UInt32) -> Datagram {
        var samples: [Framed] = [.flow(number, .port(5), rate: 1_000, pool: number * 1_000)]
        if second % 20 == 10 {
            let octets = 986_000_000_000 + 100_000_000 * UInt64(second)
            samples.append(
                .counters(
                    number / 20 + 1, .port(5), [.interface(5, inOctets: octets, inPackets: 100_000 * UInt32(second))]))
        }
        return Datagram(sequence: number, uptime: uptime, samples)
    }

    /// - Parameters:
    ///   - last: sequence number before the restart.
    ///   - uptime: the device's uptime continues, is always 0, starts again, or counts whole seconds.
    @Test(arguments: [3, 40, 150, 2_000], ["on", "zero", "over", "seconds"])
    func areHeard(last: Int, uptime: String) {
        func uptimeAt(_ second: Int) -> UInt32 {
            switch uptime {
            case "zero": 0
            case "over": UInt32((second < last ? second : second - last) * 1_000 + 7)
            case "seconds": UInt32(second * 1_000)
            default: UInt32(500_000_017 + second * 1_000)
            }
        }
        for time in 0..<last + 100 {
            let number = time < last ? time + 1 : time - last + 1
            sender.wait(1)
            sender.sendRaw(second(time, number: UInt32(number), uptime: uptimeAt(time)))
        }
        // An agent that restarts within seconds repeats what it has sent, so that its first datagrams may be taken for
        // duplicates.
        let isClear = last > 5 || uptime != "zero" && uptime != "over"
        #expect(sender.shard.counters.duplicates <= (isClear ? 0 : 5))
        #expect(sender.number("ifinoctets", at: .port(5)) == 1e8)
        #expect(sender.number("ifinucastpkts", at: .port(5)) == 1e5)
        if isClear { #expect(sender.view()?.agent.statistics.restarts == 1) }
        #expect(sender.view()?.agent.statistics.lost == 0)
    }

    /// Each datagram arrives on two paths, the second of which is slower; the agent's uptime is 0 or correct.
    @Test(arguments: [0, 1] as [UInt32], [1, 3])
    func copiesAreNone(tick: UInt32, delay: Int) {
        var sent: [Datagram] = []
        for time in 0..<200 {
            sent.append(second(time, number: UInt32(time + 1), uptime: tick * UInt32(time) * 100))
            sender.wait(0.1)
            sender.sendRaw(sent[time])
            if time >= delay { sender.sendRaw(sent[time - delay]) }
        }
        #expect(sender.shard.counters.duplicates == UInt64(200 - delay))
        #expect(sender.view()?.agent.statistics.restarts == 0)
    }

    /// The last datagrams before the restart arrive among the first ones after it.
    @Test(arguments: [0, 1_000] as [UInt32], [150, 70_000] as [UInt32])
    func lateOnesOfBefore(tick: UInt32, last: UInt32) {
        func number(_ number: UInt32, sentAt second: UInt32) {
            sender.sendRaw(
                Datagram(
                    sequence: number, uptime: tick * (second + 1_000),
                    [.flow(number, .port(5), rate: 1_000, pool: number * 1_000)]))
        }
        for back in (3..<40 as Range<UInt32>).reversed() {
            sender.wait(1)
            number(last - back, sentAt: 40 - back)
        }
        sender.wait(1)
        for (sequence, second) in [
            (1, 41), (last - 2, 38), (2, 42), (last, 40), (3, 43), (last - 1, 39), (4, 44), (5, 45),
        ]
            as [(UInt32, UInt32)]
        {
            sender.wait(0.5)
            number(sequence, sentAt: second)
        }
        let statistics = sender.view()?.agent.statistics
        #expect(statistics?.restarts == 1)
        #expect(statistics?.outOfOrder == 3)
        #expect(statistics?.duplicates == 0)
        #expect(statistics?.lost == 0)
    }

    /// Some agents do not number their datagrams, or their samples either.
    @Test(arguments: [0, 1] as [UInt32])
    func withoutNumbers(step: UInt32) {
        for time: UInt32 in 0..<60 {
            sender.wait(1)
            let counters = Framed.counters(step * time, .port(4), [.interface(4, inOctets: UInt64(time) * 500)])
            sender.sendRaw(Datagram(sequence: 0, uptime: 1_000 * time + 3, [counters]))
        }
        #expect(sender.shard.counters.duplicates == 0)
        #expect(sender.view()?.agent.statistics.restarts == 0)
        #expect(sender.number("ifinoctets") == 500)
    }
}

/// Devices that were delivered with the same agent address.
@Suite struct SharedAddresses {
    let sender = Sender()

    private func send(_ device: UInt32, _ number: UInt32, uptime: UInt32, port: UInt32, octets: UInt64) {
        sender.udpSource = IPAddress(v4: 0xC000_0201 + device)
        sender.sendRaw(
            Datagram(
                sequence: number, uptime: uptime,
                [
                    .flow(number, .port(port), rate: 100, pool: number * 100),
                    .counters(number, .port(port), [.interface(port, inOctets: octets)]),
                ]))
    }

    /// Whether they were switched on at the same time or not, both keep the ports that only one of them has.
    @Test(arguments: [0, 7_000] as [UInt32], [false, true])
    func portsOfTheirOwn(ahead: UInt32, isWithoutUptime: Bool) {
        for time: UInt32 in 1...80 {
            sender.wait(1)
            let uptime = isWithoutUptime ? 0 : time * 1_000 + 1
            send(0, time, uptime: uptime, port: 1, octets: UInt64(time) * 1_000)
            send(
                1, time + ahead, uptime: isWithoutUptime ? 0 : uptime + ahead * 1_000, port: 2,
                octets: UInt64(time) * 5_000)
        }
        #expect(sender.number("ifinoctets", at: .port(1)) == 1_000)
        #expect(sender.number("ifinoctets", at: .port(2)) == 5_000)
        #expect(sender.view()?.agent.sharedBy.map(\.description) == ["192.0.2.1", "192.0.2.2"])
        #expect(sender.view()?.agent.statistics.duplicates ?? 9 <= 1)
        #expect(sender.view()?.agent.statistics.restarts ?? 9 <= 2)
    }

    /// Two agents of one device send as the same sub-agent, one of them without an uptime. Nothing tells their
    /// datagrams apart, but each numbers the samples of its own ports.
    @Test(arguments: [200, 70_000] as [UInt32])
    func twoAgentsFromOneSource(ahead: UInt32) {
        for time: UInt32 in 1...80 {
            sender.wait(1)
            send(0, time, uptime: time * 1_000 + 1, port: 1, octets: UInt64(time) * 1_000)
            send(0, time + ahead, uptime: 0, port: 2, octets: UInt64(time) * 5_000)
        }
        #expect(sender.number("ifinoctets", at: .port(1)) == 1_000)
        #expect(sender.number("ifinoctets", at: .port(2)) == 5_000)
        #expect(sender.view()?.agent.statistics.duplicates == 0)
    }

    /// A port that both devices have shows the values of one of them, not a mixture.
    @Test func aPortOfBoth() {
        for time: UInt32 in 1...80 {
            sender.wait(1)
            send(0, time, uptime: time * 1_000 + 1, port: 1, octets: UInt64(time) * 1_000)
            send(1, time + 500, uptime: time * 1_000 + 900_001, port: 1, octets: 1 << 40 + UInt64(time) * 5_000)
        }
        #expect([1_000, 5_000].contains(sender.number("ifinoctets", at: .port(1))))
        #expect(sender.view()?.agent.countersOfOthers ?? 0 > 70)
    }

    /// A device with two source addresses, or with a new one after a restart, is not reported as two.
    @Test func oneDevice() {
        for time: UInt32 in 1...40 {
            sender.wait(1)
            send(time % 2, time, uptime: time * 1_000 + 1, port: 1, octets: UInt64(time) * 1_000)
        }
        #expect(sender.number("ifinoctets", at: .port(1)) == 1_000)
        #expect(sender.view()?.agent.sharedBy == [])
        for time: UInt32 in 1...40 {
            sender.wait(1)
            send(7, time, uptime: time * 1_000 + 1, port: 1, octets: UInt64(time) * 3_000)
        }
        #expect(sender.number("ifinoctets", at: .port(1)) == 3_000)
        #expect(sender.view()?.agent.sharedBy == [])
        #expect(sender.view()?.agent.statistics.restarts == 1)
    }
}
