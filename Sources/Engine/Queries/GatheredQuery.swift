// Queries with a single round: each thread of each host answers for its shards, and the answers are merged. Queries
// with several rounds, or with pages, have their own functions in `ShardHost`.
//
// To add a query, define a type that conforms to this protocol, add it to `Question.gathered`, and write its route.

package import Bytes
package import ShardEngine
package import Wire

package protocol GatheredQuery: WireCodable, Hashable, Sendable {
    /// The answer of some shards, or of all of them.
    associatedtype Answer: WireCodable & Sendable

    /// Identifies the query in messages. Clusters are upgraded node by node, so it must never change or be reused.
    static var number: UInt8 { get }

    /// A query that does not read agents must be `undivided`.
    var sliceSize: SliceSize { get }

    /// What a worker with only these agents needs of the query, so that requests do not grow with the cluster.
    func part(forAgents isIncluded: (IPAddress) -> Bool) -> Self

    /// The answer of a slice of one thread's shards; see ``ShardSlices``.
    func answer(of shards: [Shard], at instant: Instant) -> Answer

    /// Merges answers; the result must not depend on their order.
    func merge(_ answers: [Answer]) -> Answer

    /// The complete answer, in an order that does not depend on the distribution of shards.
    func sorted(_ answer: Answer) -> Answer
}

extension GatheredQuery {
    package var sliceSize: SliceSize { .small }
    package func part(forAgents isIncluded: (IPAddress) -> Bool) -> Self { self }
    package func sorted(_ answer: Answer) -> Answer { answer }
}

extension GatheredQuery where Answer: RangeReplaceableCollection {
    package func merge(_ answers: [Answer]) -> Answer { answers.reduce(into: Answer()) { $0 += $1 } }
}
