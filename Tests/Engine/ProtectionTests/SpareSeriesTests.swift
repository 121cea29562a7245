// An evicted series is reused for other traffic, for which its earlier samples must not count.

import Bytes
import FloodSampling
import Testing

@testable import Protection

@Suite struct SpareSeriesTests {
    @Test func aReusedSeriesHasNoEvidence() {
        let address = IPAddress(v4: 0x0A00_0001)
        let load = Load(packets: 1_000, bits: 8_000_000, sources: 1)
        let evicted = Series(Track.Vantage(.network, .outer), since: 0)
        evicted.history.add(load, at: 100)
        evicted.lastSample = 100
        evicted.isWitness = true
        evicted.mitigation.passed = load
        #expect(evicted.isNew(address, at: 100))

        var spares = SpareSeries()
        spares.add(evicted)
        let vantage = Track.Vantage(.agent(address, .primary), .outer)
        let reused: Series = spares.take(for: vantage, since: 100)
        #expect(reused === evicted)
        #expect(reused.vantage == vantage)
        #expect(reused.history.sum.packets == 0)
        #expect(reused.lastSample == 0)
        #expect(!reused.isWitness)
        #expect(reused.mitigation.passed.packets == 0)
        #expect(reused.isNew(address, at: 100))
        #expect(spares.take(for: vantage, since: 100) !== evicted)
    }
}
