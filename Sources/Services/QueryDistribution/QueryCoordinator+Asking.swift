// Sends a question to all hosts and handles hosts that do not answer: the part of a query that does not depend on the question.

internal import Clocks
internal import Queries
internal import QueryScope

extension QueryCoordinator {
    /// Number of attempts for a query. It is repeated with the remaining hosts if one disappears between its rounds.
    private static let attemptsMax = 3

    func attempt<Result>(_ body: () async throws -> Result) async throws -> Result {
        for _ in 1..<QueryCoordinator.attemptsMax {
            do { return try await body() } catch is HostUnavailable { continue }
        }
        return try await body()
    }

    /// Asks all hosts, and the replicas of those that do not answer. If hosts already use a newer map, waits for that map and
    /// asks all of them again. Shards without any answer are recorded as missing.
    func askAll<Answer: Sendable>(
        _ question: @escaping @Sendable (any ShardHost) async throws -> Answer
    ) async throws -> [Answer] {
        var hosts = self.hosts()
        var found: Found<Answer> = try await ask(hosts, question)
        for _ in 1..<QueryCoordinator.attemptsMax {
            guard found.shardCount < hosts.shardCount, let epoch = found.newerEpoch, let newer = await newerHosts(epoch)
            else { break }
            hosts = newer
            found = try await ask(hosts, question)
        }
        completeness?.note(
            answered: found.shardCount, of: hosts.shardCount, warming: hosts.warmingCount, wrongClocks: hosts.wrongClockCount)
        return found.answers
    }

    private struct Found<Answer> {
        var answers: [Answer] = []
        /// Number of shards that the answers cover.
        var shardCount = 0
        /// The newest epoch for which a host has refused to answer.
        var newerEpoch: UInt64?
    }

    private func ask<Answer: Sendable>(
        _ hosts: HostSet, _ question: @escaping @Sendable (any ShardHost) async throws -> Answer
    ) async throws -> Found<Answer> {
        var found = Found<Answer>()
        var asked = hosts.hosts
        while !asked.isEmpty {
            let results = try await askAll(asked) { host -> (any ShardHost, Result<[Answer], HostUnavailable>) in
                do {
                    return (host, .success(try await self.fullestAnswers(for: host, question)))
                } catch let error as HostUnavailable {
                    return (host, .failure(error))
                }
            }
            asked = []
            for (host, result) in results {
                switch result {
                case .success(let answers):
                    if let dropped = host.recentlyDropped { completeness?.note(dropped, by: "") }
                    found.answers += answers
                    found.shardCount += host.shardCount
                case .failure(let error):
                    asked += host.alternatives
                    if let epoch = error.newerEpoch { found.newerEpoch = max(found.newerEpoch ?? 0, epoch) }
                }
            }
        }
        return found
    }

    /// The hosts of a map that workers already use; nil if it does not arrive in time.
    private func newerHosts(_ epoch: UInt64) async -> HostSet? {
        await hostChanges.wait(atMost: mapWait) { hosts().epoch >= epoch } ? hosts() : nil
    }

    /// Asks concurrently; the answers have the order of `asked`.
    func askAll<Asked: Sendable, Answer: Sendable>(
        _ asked: [Asked], _ question: @escaping @Sendable (Asked) async throws -> Answer
    ) async throws -> [Answer] {
        // A single server needs no further task.
        if asked.count == 1 { return [try await question(asked[0])] }
        return try await withThrowingTaskGroup(of: (Int, Answer).self) { group in
            for (place, one) in asked.enumerated() {
                group.addTask { (place, try await question(one)) }
            }
            var answers: [Answer?] = Array(repeating: nil, count: asked.count)
            for try await (place, answer) in group { answers[place] = answer }
            return answers.compactMap { $0 }
        }
    }
}
