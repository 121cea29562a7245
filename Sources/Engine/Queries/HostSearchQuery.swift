// The query for the first hosts that match a search, and the number of all that do.

package import AgentRecords
internal import Bytes
package import ShardEngine
package import Wire

package struct HostSearchQuery: GatheredQuery {
    package struct Answer: Sendable {
        package let first: [HostLocation]
        package let count: Int
    }

    private let hosts: HostQuery
    private let words: SearchWords

    package init(_ hosts: HostQuery, matching words: SearchWords) {
        self.hosts = hosts
        self.words = words
    }

    package static let number: UInt8 = 74

    package func answer(of shards: [Shard], at instant: Instant) -> Answer {
        let matching = hosts.locations(in: shards, at: instant).filter { words.match($0.searchedTexts) }
        return Answer(first: hosts.merge([matching]), count: matching.count)
    }

    package func merge(_ answers: [Answer]) -> Answer {
        Answer(first: hosts.merge(answers.map(\.first)), count: answers.reduce(0) { $0 + $1.count })
    }

    package func encode(into writer: inout WireWriter) {
        writer.write(hosts)
        writer.write(words)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(try reader.value(), matching: try reader.value())
    }
}

extension HostSearchQuery.Answer: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(first)
        writer.write(unsigned: UInt64(count))
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(first: try reader.value(), count: try reader.quantity())
    }
}

extension HostLocation {
    fileprivate var searchedTexts: [String?] {
        [host.mac.description, host.ipv4?.description, host.ipv6?.description, node, port, agent.description]
    }
}
