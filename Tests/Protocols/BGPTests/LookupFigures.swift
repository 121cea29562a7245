import BGP
import Bytes
import Glibc
import SeededRandom
import Testing

#if FIGURES
private let isOptimised = true
#else
private let isOptimised = false
#endif

/// Prints what a lookup costs in a table like the internet's:
/// `FIGURES=1 swift test -c release --filter LookupFigures`.
@Suite(.enabled(if: isOptimised, "figures of unoptimized tests mean nothing: skipped"))
struct LookupFigures {
    private var processorSeconds: Double {
        var time = timespec()
        clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time)
        return Double(time.tv_sec) + Double(time.tv_nsec) / 1e9
    }

    private func prefix(_ isIPv6: Bool, _ generator: inout SeededGenerator) throws -> AddressPrefix {
        let address = address(isIPv6, &generator)
        let length =
            isIPv6 ? Int.random(in: 29...48, using: &generator) : min(24, Int.random(in: 16...32, using: &generator))
        return try #require(AddressPrefix(address, length: length))
    }

    private func address(_ isIPv6: Bool, _ generator: inout SeededGenerator) -> IPAddress {
        guard isIPv6 else { return IPAddress(v4: .random(in: 0x0100_0000...0xDFFF_FFFF, using: &generator)) }
        return IPAddress(v6High: .random(in: 0x2400_0000_0000_0000...0x2A10_FFFF_FFFF_FFFF, using: &generator), low: 1)
    }

    @Test func lookups() throws {
        var generator = SeededGenerator(seed: 1)
        var table = RouteTable()
        let started = processorSeconds
        for number in 0..<200_000 as Range<UInt32> {
            var change = RouteChange()
            change.route.path = [number, .random(in: 0...1000, using: &generator), 3, 4]
            change.announced = try (0..<6).map { RoutedPrefix(try prefix($0 == 0, &generator)) }
            table.apply(change)
        }
        let built = processorSeconds
        let view = table.makeView()
        let viewed = processorSeconds
        let addresses = (0..<1_000_000).map { address($0 % 6 == 0, &generator) }
        let begun = processorSeconds
        var sum: UInt64 = 0
        var count = 0
        for address in addresses {
            guard let match = view.match(address) else { continue }
            let reading = view.reading(match)
            sum &+= UInt64(view.word(reading.path.lowerBound))
            count += 1
        }
        let ended = processorSeconds
        #expect(count > 0 && sum > 0)
        print(
            """
                  prefixes=\(table.count) seconds_to_build=\(built - started) \
            milliseconds_of_a_view=\((viewed - built) * 1000)
            """
        )
        print("      nanoseconds_of_a_lookup=\((ended - begun) * 1e3) found=\(count)")
    }
}
