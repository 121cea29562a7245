// The query for the packet counts of single ports: the far ends of the links whose counters are compared next.

internal import AgentRecords
package import Bytes
package import ShardEngine
package import Wire

package struct PortSeriesQuery: GatheredQuery {
    package typealias Answer = FabricQuery.Answer

    /// The ifIndexes of each agent.
    private let ports: [IPAddress: [UInt32]]

    package init(ports: [IPAddress: [UInt32]]) { self.ports = ports }

    package static let number: UInt8 = 80

    package func part(forAgents isIncluded: (IPAddress) -> Bool) -> PortSeriesQuery {
        PortSeriesQuery(ports: ports.filter { isIncluded($0.key) })
    }

    package func answer(of shards: [Shard], at instant: Instant) -> Answer {
        var answer = Answer(shardCount: shards.beginningInSlice.count)
        shards.forEachView(of: ports, at: instant) { view, ifIndexes in
            answer.devices.append(view.deviceState(allPorts: true, among: Set(ifIndexes)))
        }
        return answer
    }

    package func merge(_ answers: [Answer]) -> Answer { FabricQuery(allPorts: true).merge(answers) }
    package func sorted(_ answer: Answer) -> Answer { answer }

    package func encode(into writer: inout WireWriter) { writer.write(ports) }
    package init(from reader: inout WireReader) throws(WireError) { self.init(ports: try reader.value()) }
}
