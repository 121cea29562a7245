// The query for what agents have observed about their ports and neighbors.

package import AgentRecords
internal import Bytes
package import ShardEngine
package import Wire

package struct FabricQuery: GatheredQuery {
    package struct Answer: Sendable {
        package var devices: [DeviceState] = []
        /// Number of shards that responded. Workers of earlier releases do not know the query, and contribute none.
        package var shardCount = 0
        /// Number of data sources of these devices.
        package var sourceCount = 0
    }

    /// false: only the ports with faults, which is cheap enough to poll.
    package let allPorts: Bool
    /// Selects a part of the agents, which bounds the size of a response and the time that a shard spends on it.
    package let page: UInt32, pageCount: UInt32

    package init(allPorts: Bool, page: UInt32 = 0, pageCount: UInt32 = 1) {
        self.allPorts = allPorts
        self.page = page
        self.pageCount = pageCount
    }

    package static let number: UInt8 = 40
    package static let protocolVersion = 4

    package func answer(of shards: [Shard], at instant: Instant) -> Answer {
        var answer = Answer(shardCount: shards.count)
        answer.devices.reserveCapacity(shards.reduce(0) { $0 + $1.agents.count } / Int(pageCount))
        func add(_ view: AgentView) {
            answer.sourceCount += view.agent.sources.count
            answer.devices.append(view.deviceState(allPorts: allPorts))
        }
        guard pageCount > 1 else {
            shards.forEachView(at: instant, reading: .fabric, add)
            return answer
        }
        // Only the addresses of other pages' agents are read: the agents themselves are not in the cache.
        for shard in shards {
            for address in shard.agents.keys where (address.stableHash >> 32) % UInt64(pageCount) == page {
                if let view = shard.agents[address].map({ AgentView($0, at: instant, of: shard) }), view.isVisible {
                    add(view)
                }
            }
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
    package func encode(into writer: inout WireWriter) {
        writer.write(allPorts)
        writer.write(page)
        writer.write(pageCount)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(allPorts: try reader.value(), page: try reader.value(), pageCount: try reader.value())
        guard page < pageCount else { throw reader.fault(.badValue) }
    }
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
