// Pages of lists that are ordered by agent. Workers count the matches of each agent, so that the coordinator has to
// request only the agents of one page.

package import AgentRecords
package import Bytes
package import QueryScope
package import ShardEngine
package import Wire

package protocol AgentListItem: Sendable {
    var agent: IPAddress { get }
    var searchedTexts: [String?] { get }
}

package protocol AgentListQuery: GatheredQuery where Answer == [Item] {
    associatedtype Item: AgentListItem

    /// The number of its ``MatchCountQuery``.
    static var countingNumber: UInt8 { get }

    init(agents: AgentSelector)
}

package struct MatchCountQuery<List: AgentListQuery>: GatheredQuery {
    private let list: List
    private let words: SearchWords

    package init(_ list: List, matching words: SearchWords) {
        self.list = list
        self.words = words
    }

    package static var number: UInt8 { List.countingNumber }

    package func answer(of shards: [Shard], at instant: Instant) -> [IPAddress: UInt64] {
        var counts: [IPAddress: UInt64] = [:]
        // One at a time, which bounds the memory.
        for shard in shards where !shard.agents.isEmpty {
            for item in list.answer(of: [shard], at: instant) where words.match(item.searchedTexts) {
                counts[item.agent, default: 0] += 1
            }
        }
        return counts
    }

    package func merge(_ answers: [[IPAddress: UInt64]]) -> [IPAddress: UInt64] {
        answers.reduce(into: [:]) { $0.merge($1, uniquingKeysWith: max) }
    }

    package func encode(into writer: inout WireWriter) {
        writer.write(list)
        writer.write(words)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(try reader.value(), matching: try reader.value())
    }
}

extension DataSourceQuery: AgentListQuery {
    package typealias Item = DataSourceSummary
    package static let countingNumber: UInt8 = 72
}

extension DataSourceSummary: AgentListItem {
    package var searchedTexts: [String?] { [agent.description, interfaceName] }
}

extension PortQuery: AgentListQuery {
    package typealias Item = PortSummary
    package static let countingNumber: UInt8 = 73
}

extension PortSummary: AgentListItem {
    package var searchedTexts: [String?] { [node, agent.description, port, link] }
}
