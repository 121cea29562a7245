// A change of one definition among many, in a process with many shards: its effects are computed once, not for each
// shard.

import FlowLanguage
import Glibc
import ShardEngine
import Testing

@Suite struct ManyDefinitions {
    private func flows(_ count: Int, changed: Int) throws -> [ActiveFlow] {
        try (0..<count).map { number in
            try .named("f\(number)", FlowDefinition(keys: ["ipsource"], value: number == changed ? "frames" : "bytes"))
        }
    }

    /// The time for ten changes in 200 shards. Unit: seconds of this thread's processor time.
    private func cost(definitions count: Int) throws -> Double {
        let shards = (0..<200).map { _ in Shard() }
        let lists = try (0..<10).map { FlowList(try flows(count, changed: $0)) }
        shards.setFlows(lists[9])
        let start = processorSeconds
        for list in lists { shards.setFlows(list) }
        return processorSeconds - start
    }

    @Test func aChangeCostsNoMoreThanItsDefinitions() throws {
        let few = try (0..<3).map { _ in try cost(definitions: 40) }.min() ?? 0
        let many = try (0..<3).map { _ in try cost(definitions: 400) }.min() ?? 0
        #expect(many < 25 * few, "\(few) s with 40 definitions, \(many) s with 400")
    }
}

/// Processor time of this thread. Unit: seconds.
var processorSeconds: Double {
    var time = timespec()
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time)
    return Double(time.tv_sec) + Double(time.tv_nsec) * 1e-9
}
