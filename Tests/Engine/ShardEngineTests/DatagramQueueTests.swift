// Datagrams that are queued, reordered by agent and counted in batches leave the same state as datagrams that come one
// at a time.

import Bytes
import DatagramBuilding
import SeededRandom
import SFlow
import Testing

@testable import ShardEngine

@Suite struct DatagramQueueTests {
    private let udpSource = IPAddress(v4: 0xC000_0201)

    /// What is active beside definitions that depend on their samples alone. With nothing else, a batch has several
    /// datagrams of an agent.
    enum Others: CaseIterable { case all, nothing, counterThresholds, flowThresholds, wholeAgents, names, logs }

    private func shard(with others: Others) throws -> Shard {
        let shard = try Shard.underTest(processSeed: 1)
        guard others != .all else { return shard }
        let more: [Others: [String]] = [
            .wholeAgents: ["agent", "fanout"], .names: ["names", "owners"], .logs: ["logged", "begun"],
        ]
        let flows = ["pair", "quick", "mean", "drops"] + more[others, default: []]
        let thresholds: [Others: [String]] = [
            .counterThresholds: ["octets", "level"], .flowThresholds: ["pairs", "top", "mean"],
        ]
        shard.setThresholds(shard.thresholds.filter { thresholds[others, default: []].contains($0.name) })
        shard.setFlows(shard.flows.filter { flows.contains($0.name) })
        return shard
    }

    @Test(arguments: seeds(4), Others.allCases) func batchingChangesNothing(seed: UInt64, others: Others) throws {
        let note = Comment(rawValue: "seed \(seed), \(others)")
        var random = SeededGenerator(seed: seed)
        var stream = MixedStream(seed: seed)
        let (single, queued) = (try shard(with: others), try shard(with: others))
        var now: Int64 = 0
        for count in [1, 3, 70, 600, 12, 1500] {
            var arrivals = stream.arrivals(count)
            // More IPv4 agents than lanes, and datagrams that are refused.
            for index in arrivals.indices where arrivals[index].bytes[7] == 1 {
                var bytes = arrivals[index].bytes
                bytes[10] = random.chance(2) ? 0 : .random(in: 1...6, using: &random)
                arrivals[index] = MixedStream.Arrival(
                    bytes: random.chance(50) ? Array(bytes.prefix(9)) : bytes, time: arrivals[index].time)
            }
            now = max(now, arrivals.last?.time ?? 0)
            single.ingest(arrivals)
            ingestTogether(arrivals.map { ($0, queued) }, queued.memory)
            try #require(difference(queued.contents(at: now), single.contents(at: now)) == nil, note)
            #expect(reportsByAgent(queued) == reportsByAgent(single), note)
        }
        #expect(queued.memory.flows.spansDatagrams == [.nothing, .counterThresholds].contains(others), note)
        for shard in [single, queued] { shard.settle(advanced: now, swept: now) }
        #expect(queued.stateHash == single.stateHash, note)
    }

    @Test func datagramsWithMoreSamplesThanABatch() throws {
        let (single, queued) = (try Shard.underTest(processSeed: 1), try Shard.underTest(processSeed: 1))
        let arrivals = zip(1...8 as ClosedRange<UInt32>, [3, 64, 65, 2, 300, 61, 5, 128] as [UInt32]).map {
            number, count in
            let samples = (1...count).map { Framed.packet(number * 1000 + $0, .port($0 % 3 + 1), from: $0 % 23, to: 2) }
            let datagram = Datagram(
                agent: IPAddress(v4: 0xAC10_0000 + number % 3), sequence: number, uptime: 1_000 * number, samples)
            return MixedStream.Arrival(bytes: datagram.bytes, time: Int64(number) * second)
        }
        single.ingest(arrivals)
        ingestTogether(arrivals.map { ($0, queued) }, queued.memory)
        #expect(queued.counters.flowSamples == 628)
        #expect(queued.stateHash == single.stateHash)
    }

    @Test func shardsWithOtherDefinitionsShareTheQueue() throws {
        let memory = IngestMemory()
        let flows = try Shard.underTest(processSeed: 1).flows
        let (queued, single) = ([Shard(memory: memory), Shard(memory: memory)], [Shard(), Shard()])
        for shards in [queued, single] {
            shards[0].setFlows(Array(flows.prefix(2)))
            shards[1].setFlows(Array(flows.suffix(3)))
        }
        var stream = MixedStream(seed: 1)
        let arrivals = stream.arrivals(200)
        for shard in single { shard.ingest(arrivals) }
        ingestTogether(arrivals.flatMap { [($0, queued[0]), ($0, queued[1])] }, memory)
        #expect(queued.map(\.stateHash) == single.map(\.stateHash))
    }

    private func ingestTogether(_ arrivals: [(MixedStream.Arrival, Shard)], _ memory: IngestMemory) {
        let queue = DatagramQueue(memory)
        for (arrival, shard) in arrivals {
            queue.append(arrival.bytes.span.bytes, for: shard, udpSource: udpSource, arrival: arrival.time)
        }
        withExtendedLifetime(arrivals) { queue.ingestAll() }
    }

    /// Only the order of an agent's own reports is defined.
    private func reportsByAgent(_ shard: Shard) -> [IPAddress: [String]] {
        let outbox = shard.takeOutbox()
        let lines = outbox.events.map { ($0.agent, "\($0)") } + outbox.flows.map { ($0.agent, "\($0)") }
        return Dictionary(grouping: lines, by: \.0).mapValues { $0.map(\.1) }
    }
}
