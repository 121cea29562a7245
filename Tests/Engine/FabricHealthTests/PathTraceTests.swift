// Paths along a chain of switches, in which port 1 leads to the previous switch and port 2 to the next.

import Bytes
import Testing

@testable import FabricHealth

struct PathTraceTests {
    private func samples(at number: UInt32, count: Int) -> PathSamples {
        PathSamples(
            agent: IPAddress(v4: number), input: 1, output: 2, isIngress: true, ttl: nil, bitsPerSecond: 1,
            samples: count)
    }

    private func neighbor(_ agent: IPAddress, _ port: UInt32) -> IPAddress? {
        IPAddress(v4: UInt32(port == 1 ? agent.low - 1 : agent.low + 1))
    }

    @Test(arguments: [true, false]) func oneSampleOrOneEndLeadsToAllHops(hasSample: Bool) {
        var trace = PathTrace(
            hasSample ? [samples(at: 3, count: 1)] : [], ends: hasSample ? [] : [IPAddress(v4: 5)], neighbor: neighbor)
        while !trace.frontier.isEmpty {
            let onPath = trace.frontier.map { UInt32($0.low) }.filter { $0 >= 1 && $0 <= 5 }
            trace.add(onPath.map { samples(at: $0, count: 64) })
        }
        #expect(trace.samples.map(\.agent.low).sorted() == [1, 2, 3, 4, 5])
        #expect(trace.samples.allSatisfy { $0.samples == 64 })
    }

    @Test(arguments: [0, 1]) func theEndsComeFirstBeyondTheLimit(excess: Int) {
        let all = (1...PathTrace.switchesMax + excess).map { samples(at: UInt32($0), count: 1) }
        let end = all[all.count - 1].agent
        let trace = PathTrace(all, ends: [end]) { _, _ in nil }
        #expect(trace.frontier.count == PathTrace.switchesMax && trace.frontier.contains(end))
        #expect(trace.isTruncated == (excess > 0))
    }
}
