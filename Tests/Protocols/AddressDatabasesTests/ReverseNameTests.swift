// The cache of reverse DNS names. Tests/process/api/test_names.py covers the exchange with name servers.

import AddressDatabases
import Bytes
import Testing

@Suite struct ReverseNameTests {
    private let address = IPAddress(v4: 0xC000_020A), second: Int64 = 1_000_000_000

    @Test func namesInTheReverseTree() throws {
        #expect(ReverseResolver.reverseName(of: address) == "10.2.0.192.in-addr.arpa")
        #expect(ReverseResolver.reverseName(of: try #require(IPAddress("::ffff:192.0.2.10"))) == "10.2.0.192.in-addr.arpa")
        #expect(
            ReverseResolver.reverseName(of: try #require(IPAddress("2001:db8::567:89ab")))
                == "b.a.9.8.7.6.5.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.8.b.d.0.1.0.0.2.ip6.arpa")
    }

    @Test func aNameStaysInUseUntilItIsReplaced() {
        var cache = ReverseNameCache()
        #expect(cache.name(of: address, at: 0) == nil && cache.name(of: address, at: 1) == nil)
        #expect(cache.takeDue() == [address] && cache.takeDue().isEmpty && !cache.isIdle)
        cache.record(.name("a.example."), of: address, at: 0)
        #expect(cache.name(of: address, at: 599 * second) == "a.example." && cache.isIdle)
        #expect(cache.name(of: address, at: 600 * second) == "a.example." && cache.takeDue() == [address])
        cache.record(.failed, of: address, at: 600 * second)
        #expect(cache.name(of: address, at: 659 * second) == "a.example." && cache.isIdle)
        #expect(cache.name(of: address, at: 660 * second) == "a.example." && cache.takeDue() == [address])
        cache.record(.none, of: address, at: 660 * second)
        #expect(cache.name(of: address, at: 661 * second) == nil && cache.isIdle)
    }

    @Test func everythingHasABound() {
        var limits = ReverseNameCache.Limits()
        (limits.cached, limits.waiting, limits.pending) = (8, 6, 4)
        var cache = ReverseNameCache(limits: limits)
        for time in 0..<100 as Range<Int64> {
            for number in 0..<100 as Range<UInt32> { _ = cache.name(of: IPAddress(v4: number), at: time * second) }
            let due = cache.takeDue()
            #expect(due.count == 4 && cache.takeDue().isEmpty, "the others wait for results")
            for address in due { cache.record(.none, of: address, at: time * second) }
            #expect(cache.count <= 8)
        }
    }
}
