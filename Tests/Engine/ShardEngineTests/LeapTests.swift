// Wrong readings and wrong port speeds: they cause no false rate, and suppress no true one.

import Bytes
import DatagramBuilding
import MetricCatalogue
import SFlow
import ShardEngine
import Testing

@Suite struct WrongReadings {
    enum Fault: Sendable { case zero, allOnes, stale, high }

    /// A record whose counters have all grown evenly for `poll` polls, while the other fields are constant.
    private static func record(_ layout: RecordLayout, poll: Int, start: UInt64, _ fault: Fault?) -> Framed {
        func total(_ growth: UInt64, _ max: UInt64) -> UInt64 {
            let total = (start + growth * UInt64(poll)) & max
            switch fault {
            case nil: return total
            case .zero: return 0
            case .allOnes: return max
            case .stale: return (total &- 3 * growth) & max
            case .high: return max == .max ? total + 1 << 60 : (total + 1 << 31 + 1 << 30) & max
            }
        }
        return Framed(enterprise: layout.tag.enterprise, layout.tag.format) { body in
            for field in layout.fields {
                let isCounter = field.meaning == .counter
                switch field.type.fixedBytes {
                case 4: body.u32(isCounter ? UInt32(total(2_000_000, UInt64(UInt32.max))) : 7)
                case 8 where field.type != .mac: body.u64(isCounter ? total(2_000_000_000, .max) : 10_000_000_000)
                case 8: body.mac(1)
                case let count?: body.fixed([UInt8](repeating: 0, count: count))
                case nil: body.u32(0)
                }
            }
        }
    }

    /// For all counters of all structures, wrong polls never change any metric.
    @Test(arguments: [(Fault.zero, 1), (.zero, 2), (.allOnes, 1), (.allOnes, 2), (.stale, 1), (.stale, 2), (.high, 1)])
    func giveNoRate(fault: Fault, polls: Int) {
        var metrics = 0
        for layout in CounterLayouts.all where layout.fields.contains(where: { $0.meaning == .counter }) {
            for start: UInt64 in [1_000_000_000, 2_500_000_000, 4_290_000_000] {
                // An old value of a counter that has wrapped meanwhile is a higher one, which the second poll confirms.
                if fault == .stale, polls > 1, start > 4_000_000_000 { continue }
                let sender = Sender()
                let source = DataSource.port(4)
                func poll(_ poll: Int, _ fault: Fault? = nil) -> [String: Double] {
                    sender.counters(of: source, WrongReadings.record(layout, poll: poll, start: start, fault))
                    var numbers: [String: Double] = [:]
                    guard let view = sender.view() else { return numbers }
                    for place in view.agent.sortedSources {
                        view.forEachMetric(source: place) { name, reading in
                            if case .number(let number) = reading.value { numbers[name] = number }
                        }
                    }
                    return numbers
                }
                for number in 0..<3 { _ = poll(number) }
                let truth = poll(3)
                metrics += truth.count
                for number in 4..<12 {
                    let now = poll(number, number < 4 + polls ? fault : nil)
                    for (name, value) in now {
                        let expected = truth[name] ?? -1
                        #expect(
                            abs(value - expected) <= 1e-9 * abs(expected),
                            "\(layout.name).\(name) at \(number) from \(start)")
                    }
                    if number > 6 + polls { #expect(now.count == truth.count, "\(layout.name) at \(number)") }
                }
            }
        }
        #expect(metrics > 600)
    }

    private static let rates = ["ifinoctets", "ifoutoctets", "ifinucastpkts", "ifinpkts"]

    /// An agent reports 0 for everything in one poll, including the port's speed; thresholds are not triggered.
    @Test(arguments: [10_000_000_000, 200_000_000_000, 0, 10_000, 1 << 50] as [UInt64])
    func aPollOfZeros(speed: UInt64) {
        let sender = Sender()
        sender.shard.setThresholds([
            ActiveThreshold(name: "octets", metric: "ifinoctets", level: 1.01e8, timeoutSeconds: 1),
            ActiveThreshold(name: "frames", metric: "ifinpkts", level: 1.01e5, timeoutSeconds: 1),
        ])
        for poll: UInt64 in 0..<12 {
            let octets = 3_059_720_075_279_538 + 2_000_000_000 * poll
            sender.counters(
                poll == 4
                    ? .interface(4, speed: 0)
                    : .interface(
                        4, speed: speed, inOctets: octets, outOctets: octets,
                        inPackets: 1_000_000_000 + 2_000_000 * UInt32(poll)))
            guard poll > 0 else { continue }
            #expect(sender.number("ifinoctets") == 1e8, "poll \(poll)")
            #expect(sender.number("ifoutoctets") == 1e8, "poll \(poll)")
            #expect(sender.number("ifinpkts") == 1e5, "poll \(poll)")
        }
        #expect(sender.shard.takeOutbox().events.isEmpty)
    }

    /// An agent that has just started may not have read its counters yet.
    @Test func zerosAfterARestart() {
        let sender = Sender()
        func poll(_ number: UInt32, _ octets: UInt64, _ frames: UInt32) {
            sender.send(
                sequence: number,
                .counters(number, .port(4), [.interface(4, speed: 0, inOctets: octets, inPackets: frames)]))
        }
        for number: UInt32 in 1...40 {
            poll(number, 1_000_000_000_000 + 2_000_000_000 * UInt64(number), 2_000_000 * number)
        }
        poll(1, 0, 0)
        for number: UInt32 in 2...5 {
            poll(number, 1_000_000_000_000 + 2_000_000_000 * UInt64(40 + number), 2_000_000 * (40 + number))
            #expect(sender.number("ifinoctets") == 1e8)
            #expect(sender.number("ifinucastpkts") == 1e5)
        }
    }

    /// An idle port whose counters were reset soon has a rate of 0.
    @Test func aResetPortAtRest() {
        let sender = Sender()
        for total: UInt64 in [1_000_000, 1_002_000, 0, 0, 0, 0] { sender.counters(.interface(4, inOctets: total)) }
        #expect(sender.number("ifinoctets") == 0)
    }

    /// Counters below 2³² that fall were cleared: agents with 32-bit counters in 64-bit fields have frames that belong
    /// to a wrap.
    @Test(arguments: [1_000_000_000, 10_000_000_000, 0] as [UInt64], [1_000_000_000, 3_500_000_000] as [UInt64])
    func clearedCounters(speed: UInt64, start: UInt64) {
        let sender = Sender()
        for poll: UInt64 in 0..<12 {
            let octets = (poll < 5 ? start : 0) + 2_000_000 * poll
            let frames = (poll < 5 ? 1_000_000 : 0) + 2_000 * UInt32(poll)
            sender.counters(.interface(4, speed: speed, inOctets: octets, outOctets: octets, inPackets: frames))
            guard poll > 0 else { continue }
            #expect(sender.number("ifinoctets") == 1e5, "poll \(poll)")
            #expect(sender.number("ifinpkts") == 100, "poll \(poll)")
        }
    }

    /// A port whose counters were reset has right rates at once, also when it passes its old values.
    @Test func aResetPortGoesOn() {
        let sender = Sender()
        let steps: [(total: UInt64, rate: Double)] = [
            (100_000, 1_000), (2_000, 1_000), (22_000, 1_000), (52_000, 1_500), (90_000, 1_900), (150_000, 3_000),
            (156_000, 300),
        ]
        sender.counters(.interface(4, inOctets: 80_000))
        for step in steps {
            sender.counters(.interface(4, inOctets: step.total))
            #expect(sender.number("ifinoctets") == step.rate, "at \(step.total)")
        }
    }

    @Test func customCounters() {
        let sender = Sender()
        for (total, rate) in [(5_000_000, nil), (5_000_200, 10), (0, 10), (5_000_600, 10), (5_000_800, 10)]
            as [(UInt64, Double?)]
        {
            sender.send(.custom("app", [("long", .counter64(total)), ("short", .counter32(UInt32(total)))]))
            #expect(sender.custom("long") == rate.map(MetricValue.number))
            #expect(sender.custom("short") == rate.map(MetricValue.number))
        }
    }
}

@Suite struct WrongSpeeds {
    /// The speed of a tunnel, a configured bandwidth, another unit, or none: the counters' rates remain valid, here 100
    /// MB/s and 100,000 frames per second.
    @Test(arguments: [0, 9_600, 10_000, 10_000_000, 4_294_967_295, 1 << 60] as [UInt64])
    func hideNothing(speed: UInt64) {
        let sender = Sender()
        for poll: UInt64 in 0..<30 {
            sender.counters(
                .interface(
                    4, speed: speed, inOctets: 7 + 2_000_000_000 * poll,
                    inPackets: UInt32.max &- 9_000_000 &+ 2_000_000 * UInt32(poll)))
            // The first step after 0 does not prove that the speed is wrong.
            guard poll > 0 else { continue }
            #expect(sender.number("ifinoctets") == 1e8, "poll \(poll)")
            #expect(sender.number("ifinucastpkts") == 1e5, "poll \(poll)")
            #expect(sender.number("ifinpkts") == 1e5, "poll \(poll)")
        }
    }

    /// 200 million frames per second, which cover half the range of 32 bits in less than twenty seconds.
    @Test func framesOfFastPorts() {
        let sender = Sender()
        var frames: UInt32 = 1
        for poll: UInt64 in 0..<30 {
            sender.counters(.interface(4, speed: 0, inOctets: 1 + 256_000_000_000 * poll, inPackets: frames))
            frames &+= 4_000_000_000
            if poll > 0 { #expect(sender.number("ifinucastpkts") == 2e8, "poll \(poll)") }
        }
    }

    /// A rate above the port's speed is rejected if the number of frames does not confirm it.
    @Test func boundWhatNothingElseConfirms() {
        let sender = Sender()
        for (octets, frames) in [(1, 1_000), (2, 2_000), (900_000_000_000, 3_000), (900_000_000_001, 4_000)]
            as [(UInt64, UInt32)]
        {
            sender.counters(.interface(4, speed: 1_000_000_000, inOctets: octets * 1_000_000, inPackets: frames))
        }
        #expect(sender.number("ifinoctets") == 50_000)
    }
}

@Suite struct Sums {
    private let sender = Sender()

    private func poll(_ unicast: UInt32, _ multicast: UInt32, broadcast: UInt32 = .max) {
        sender.counters(
            .record(
                "if_counters",
                [
                    "ifIndex": 4, "ifInUcastPkts": UInt64(unicast), "ifInMulticastPkts": UInt64(multicast),
                    "ifInBroadcastPkts": UInt64(broadcast),
                ]))
    }

    /// Broadcasts are never reported, multicasts only at times.
    @Test func partsThatAreMissingThisTime() {
        for total: UInt32 in [0, 200, 400] { poll(total, total * 2) }
        #expect(sender.number("ifinpkts") == 30)
        poll(600, .max)
        #expect(sender.number("ifinpkts") == 30)
        poll(800, .max)
        #expect(sender.number("ifinucastpkts") == 10)
        #expect(sender.number("ifinpkts") == nil, "the multicasts are missing")
        poll(1_000, 2_000)
        #expect(sender.number("ifinpkts") == nil)
        poll(1_200, 2_400)
        #expect(sender.number("ifinpkts") == 30)
    }
}

/// Agents whose uptime counts whole seconds, and which send counters every few seconds.
@Suite struct CoarseClocks {
    @Test(arguments: [1.0, 2, 3, 5, 10, 15, 20], [0.0, 0.3, 0.999])
    func giveRightRates(interval: Double, phase: Double) {
        let sender = Sender()
        let jitter = [0.0, 0.014, -0.011, 0.006, -0.014]
        var last = 0.0
        for poll in 0..<60 {
            let time = Double(poll) * interval + phase + 1 + jitter[poll % 5]
            sender.counters(
                after: time - last, uptime: UInt32(time) * 1_000, .interface(4, inOctets: UInt64(time * 1e8)))
            last = time
            guard poll > 1 else { continue }
            #expect(
                sender.number("ifinoctets").map { abs($0 - 1e8) < 2e6 } == true,
                "poll \(poll): \(sender.number("ifinoctets") ?? 0)")
        }
    }
}
