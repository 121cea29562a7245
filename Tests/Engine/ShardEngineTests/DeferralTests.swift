// Datagrams are deferred only briefly while anything but queries depends on them.

import FloodSampling
import FlowLanguage
import ShardEngine
import Testing

@Suite struct DeferralTests {
    private let shard = Shard()

    private func define(log: Bool) throws {
        let definition = FlowDefinition(keys: ["ipsource"], value: "bytes", log: log)
        shard.setFlows([
            ActiveFlow(name: "source", compiled: try CompiledFlow(definition, environment: FlowEnvironment(seed: 1)))
        ])
    }

    @Test func eventsAndFlowRecordsShortenIt() throws {
        try define(log: true)
        #expect(shard.deferral == .milliseconds(25))
        try define(log: false)
        #expect(shard.deferral == .milliseconds(100))
        shard.setThresholds([ActiveThreshold(name: "busy", metric: "ifinoctets", level: 1)])
        #expect(shard.deferral == .milliseconds(25))
    }

    /// In a cluster only some shards of an executor are polled.
    @Test func shortWhileDDoSDetectionPollsAnyShard() {
        let polled = Shard(memory: shard.memory)
        for serial in 1...2 as ClosedRange<UInt64> {
            _ = polled.takeFloodSamples(
                SamplePoll(protected: AddressRanges([]), serial: serial, previous: 0), at: Instant(nanoseconds: 1))
        }
        #expect(shard.deferral == .milliseconds(25))
        polled.removeExpired(asOf: 60_000_000_000)
        #expect(shard.deferral == .milliseconds(100))
    }
}
