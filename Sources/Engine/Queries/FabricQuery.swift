// The query for what agents have observed about their ports and neighbors.

package import AgentRecords
internal import Bytes
package import ShardEngine
package import Wire

package struct FabricQuery: GatheredQuery {
    package struct Answer: Sendable {
        package var devices: [DeviceState] = []
        /// Number of shards that responded.
        package var shardCount = 0
        /// Number of data sources of these devices.
        package var sourceCount = 0
    }

    /// false: only the ports with faults, which is cheap enough to poll.
    package let allPorts: Bool

    package init(allPorts: Bool) { self.allPorts = allPorts }

    package static let number: UInt8 = 40

    package func answer(of shards: [Shard], at instant: Instant) -> Answer {
        var answer = Answer(shardCount: shards.beginningInSlice.count)
        answer.devices.reserveCapacity(shards.queriedAgentCount)
        shards.forEachView(at: instant, reading: .fabric) { view in
            answer.sourceCount += view.agent.sources.count
            answer.devices.append(view.deviceState(allPorts: allPorts))
        }
        return answer
    }

    package func merge(_ answers: [Answer]) -> Answer {
        if answers.count == 1 { return answers[0] }
        var devices: [DeviceState] = []
        devices.reserveCapacity(answers.reduce(0) { $0 + $1.devices.count })
        for answer in answers { devices += answer.devices }
        return Answer(
            devices: devices, shardCount: answers.reduce(0) { $0 + $1.shardCount },
            sourceCount: answers.reduce(0) { $0 + $1.sourceCount })
    }

    /// Sorted by agent.
    package func sorted(_ answer: Answer) -> Answer {
        var sorted = answer
        let agents = answer.devices.map(\.agent)
        sorted.devices = agents.indices.sorted { agents[$0] < agents[$1] }.map { answer.devices[$0] }
        return sorted
    }
}

extension FabricQuery: WireCodable {
    package func encode(into writer: inout WireWriter) { writer.write(allPorts) }
    package init(from reader: inout WireReader) throws(WireError) { self.init(allPorts: try reader.value()) }
}

extension FabricQuery.Answer: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(devices)
        writer.write(unsigned: UInt64(shardCount))
        writer.write(unsigned: UInt64(sourceCount))
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(devices: try reader.value(), shardCount: try reader.quantity(), sourceCount: try reader.quantity())
    }
}
