// Whatever values a counter reports one after the other, nothing traps, and its rate is none or one that a port can
// have.

import SeededRandom
import Testing

@testable import ShardEngine

@Suite struct HostileCounters {
    @Test(arguments: [true, false]) func haveNoImpossibleRate(is32Bit: Bool) {
        let unknown = is32Bit ? UInt64(UInt32.max) : .max
        let growthMax: UInt64 = 1 << 31
        for seed: UInt64 in 0..<200 {
            var random = SeededGenerator(seed: seed)
            var past = CounterReading.Past(rate: .nan)
            var last = unknown
            var seen: [UInt64] = [0, 1, unknown, unknown - 1, 1 << 31]
            for _ in 0..<200 {
                let known = seen.randomElement(using: &random) ?? 0
                let values: [UInt64] = [known, known, last, known &+ 1000, last &+ 1000, last &- 1000]
                let value = values.randomElement(using: &random) ?? 0
                let reading = CounterReading(
                    value: is32Bit ? UInt64(UInt32(truncatingIfNeeded: value)) : value, is32Bit: is32Bit)
                let pauses: [Double?] = [nil, 0, 1, 1, 1, 1, 1, 1]
                let seconds = pauses.randomElement(using: &random) ?? 1
                _ = reading.follow(last, &past, seconds: seconds, scale: 1) { growth, _, _ in growth <= growthMax }
                #expect(past.rate.isNaN || (0...Double(growthMax)).contains(past.rate), "seed \(seed)")
                if seconds != 0 { last = reading.value }
                seen.append(reading.value)
            }
        }
    }
}
