// The query for the ports of some agents that have sampled other frames than the leader knows.

package import AgentRecords
package import Bytes
package import ShardEngine
package import Wire

package struct PortChangesQuery: GatheredQuery {
    package struct Answer: Sendable {
        package var changes: [PortChanges] = []
        /// The agents at which more has changed, with all their ports.
        package var devices: [DeviceState] = []
    }

    private let known: [IPAddress: PortDigests]

    package init(since known: [IPAddress: PortDigests]) { self.known = known }

    package static let number: UInt8 = 71

    package func part(forAgents isIncluded: (IPAddress) -> Bool) -> PortChangesQuery {
        PortChangesQuery(since: known.filter { isIncluded($0.key) })
    }

    package func answer(of shards: [Shard], at instant: Instant) -> Answer {
        var answer = Answer()
        shards.forEachView(of: known, at: instant) { view, digests in
            if let changes = view.changes(since: digests) { return answer.changes.append(changes) }
            answer.devices.append(view.deviceState(allPorts: true, withSeries: false))
        }
        return answer
    }

    package func merge(_ answers: [Answer]) -> Answer {
        Answer(changes: answers.flatMap(\.changes), devices: answers.flatMap(\.devices))
    }

    package func encode(into writer: inout WireWriter) { writer.write(known) }
    package init(from reader: inout WireReader) throws(WireError) { self.init(since: try reader.value()) }
}

extension PortChangesQuery.Answer: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(changes)
        writer.write(devices)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(changes: try reader.value(), devices: try reader.value())
    }
}
