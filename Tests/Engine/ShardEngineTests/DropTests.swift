// What goes first when memory is short, and what a full process does with new agents.

import Bytes
import DatagramBuilding
import FlowLanguage
import SFlow
import Testing

@testable import QueryScope
@testable import ShardEngine

@Suite struct DropTests {
    private let sender = Sender()

    private func send(from agent: UInt32, _ count: Int = 1, bytes: UInt32 = 100) {
        sender.agent = IPAddress(v4: 0x0A00_0000 + agent)
        for _ in 0..<count { sender.send(after: 0.01, .packet(sender.sequence + 1, from: agent, bytes: bytes)) }
    }

    private var agents: [UInt32] {
        sender.shard.agents.keys.map { UInt32(truncatingIfNeeded: $0.low) - 0x0A00_0000 }.sorted()
    }

    private func drop(_ what: Droppable) -> Dropped { [sender.shard].drop(what, at: sender.now) }

    @Test func theLeastUsefulGoesFirst() throws {
        sender.shard.setFlows([try .named("f", FlowDefinition(keys: ["ipsource"], value: "bytes", t: 600))])
        send(from: 1, 3)
        sender.wait(250)
        send(from: 2, 3)
        sender.wait(100)
        send(from: 3, 3, bytes: 1_000)
        send(from: 4, 3, bytes: 50)
        send(from: 5)
        sender.wait(3)
        send(from: 6)
        #expect(agents == [1, 2, 3, 4, 5, 6])
        #expect(drop(.agentsHeardOnce) == Dropped(agents: 1), "the other one may go on yet")
        #expect(agents == [1, 2, 3, 4, 6])
        #expect(drop(.agentsSilentForMinutes) == Dropped(agents: 1))
        #expect(drop(.agentsSilentForAMinute) == Dropped(agents: 1))
        #expect(agents == [3, 4, 6])
        #expect(drop(.smallFlows) == Dropped(flows: 2))
        #expect(sender.shard.agents[IPAddress(v4: 0x0A00_0003)]?.flow(0) != nil, "the largest stays")
        // Whose flows were dropped goes on counting.
        send(from: 4, 2)
        #expect(drop(.newestAgents) == Dropped(agents: 1))
        #expect(agents == [3, 4])
        #expect(sender.shard.dropped == Dropped(agents: 4, flows: 2))
    }

    @Test func allShardsShareTheRoom() {
        let room = AgentQuota(agentsMax: 5)
        let shards = (0..<3).map { _ in Shard(room: room) }
        func send(_ agent: UInt32, _ number: UInt32) {
            let address = IPAddress(v4: agent)
            let datagram = Datagram(agent: address, sequence: number, uptime: number * 1_000)
            shards[Int(agent) % 3].ingest(
                datagram.bytes.span.bytes, udpSource: address, arrival: Int64(number) * second)
        }
        for agent: UInt32 in 1...8 { send(agent, 1) }
        #expect(shards.reduce(0) { $0 + $1.agents.count } == 5)
        for agent: UInt32 in 1...8 { send(agent, 2) }
        #expect(shards.reduce(0) { $0 + $1.counters.agentsRefused } == 6)
        shards[1].forgetAgents()
        send(6, 3)
        #expect(shards[0].agents.count == 2, "there is room again")
        shards[0].forgetAgents()
        room.admit(1)
        send(7, 3)
        send(8, 3)
        #expect(shards[1].agents.count == 1 && shards[2].agents.count == 2, "no more than there is memory for")
        room.admit(0)
        send(6, 4)
        #expect(shards[0].agents.isEmpty, "nobody new while memory is short")
    }
}
