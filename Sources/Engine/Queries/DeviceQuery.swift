// The query for all ports of some agents: those that have reported a change, or whose counters are compared next.

internal import AgentRecords
package import Bytes
internal import QueryScope
package import ShardEngine
package import Wire

package struct DeviceQuery: GatheredQuery {
    package typealias Answer = FabricQuery.Answer

    /// Each with the ifIndexes whose packet counts are not needed.
    private let agents: [IPAddress: [UInt32]]
    /// Packet counts are most of a port's state.
    private let includesSeries: Bool

    package init(agents: [IPAddress: [UInt32]], includesSeries: Bool) {
        self.agents = agents
        self.includesSeries = includesSeries
    }

    package static let number: UInt8 = 70

    package func part(forAgents isIncluded: (IPAddress) -> Bool) -> DeviceQuery {
        DeviceQuery(agents: agents.filter { isIncluded($0.key) }, includesSeries: includesSeries)
    }

    package func answer(of shards: [Shard], at instant: Instant) -> Answer {
        var answer = Answer(shardCount: shards.beginningInSlice.count)
        shards.forEachView(of: agents, at: instant) { view, omittedPorts in
            var device = view.deviceState(allPorts: true, withSeries: includesSeries)
            let omitted = Set(omittedPorts)
            for index in device.series.indices where omitted.contains(device.ports[index].ifIndex) {
                device.series[index] = .empty
            }
            answer.devices.append(device)
        }
        return answer
    }

    package func merge(_ answers: [Answer]) -> Answer { FabricQuery(allPorts: true).merge(answers) }
    package func sorted(_ answer: Answer) -> Answer { FabricQuery(allPorts: true).sorted(answer) }

    package func encode(into writer: inout WireWriter) {
        writer.write(agents)
        writer.write(includesSeries)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(agents: try reader.value(), includesSeries: try reader.value())
    }
}

extension [Shard] {
    /// For hundreds of agents, testing each one is faster than looking up each address in each shard.
    func forEachView<Value>(of agents: [IPAddress: Value], at instant: Instant, _ body: (AgentView, Value) -> Void) {
        forEachView(of: .all, at: instant) { view in
            if let value = agents[view.agent.address] { body(view, value) }
        }
    }
}
