// Prefers the replicas of a primary that lacks an ingest node's datagrams. Such a primary retains its shards for some
// seconds, and during an outage of the cluster store until that ends.

internal import Queries
internal import QueryScope

extension QueryCoordinator {
    /// The host's response, or those of its replicas if only they have all datagrams.
    func fullestAnswers<Answer: Sendable>(
        for host: any ShardHost, _ question: @escaping @Sendable (any ShardHost) async throws -> Answer
    ) async throws -> [Answer] {
        let replicas: [any ShardHost] = host.alternatives
        let replicatedCount: Int = replicas.reduce(0) { $0 + $1.shardCount }
        guard replicatedCount > 0, replicatedCount == host.shardCount else {
            return [try await question(host.reporting(to: completeness))]
        }
        var (answers, observed): ([Answer], Completeness) = try await observe([host], question)
        if observed.missingIngestNodes > 0, let other = try? await observe(replicas, question) {
            if other.completeness.missingIngestNodes == 0 { (answers, observed) = other }
        }
        completeness?.include(observed)
        return answers
    }

    private func observe<Answer: Sendable>(
        _ hosts: [any ShardHost], _ question: @escaping @Sendable (any ShardHost) async throws -> Answer
    ) async throws -> (answers: [Answer], completeness: Completeness) {
        let completeness: Completeness = Completeness()
        let answers: [Answer] = try await askAll(hosts.map { $0.reporting(to: completeness) }, question)
        return (answers, completeness)
    }
}
