// A snapshot has the time of an agent's names, because the worker that restores it may have recorded earlier ones.

import DatagramBuilding
import Testing

@testable import ShardEngine

@Suite struct SnapshotNamesTests {
    private let sender = Sender()

    private func restored() throws -> Agent {
        let pieces = ShardSnapshot(of: sender.shard).pieces
        let shard = Shard()
        var restoration = ShardRestoration(into: shard)
        for piece in pieces { try restoration.take(piece) }
        #expect(shard.stateHash == ShardSnapshot.hash(of: pieces))
        return try #require(shard.agents[sender.agent])
    }

    @Test func aRenamingHasItsTime() throws {
        for name in [String](repeating: "a", count: 10) + ["b"] {
            sender.send(after: 20)
            sender.counters(of: .port(1), .portName(name))
        }
        let renaming = sender.now
        sender.send(after: 20)
        let agent = try restored()
        #expect(agent.namesSince == renaming && agent.nameChanges.isPending)
    }

    @Test func aRestartHasItsTime() throws {
        for _ in 0..<10 { sender.send(after: 20) }
        sender.send(after: 1, uptime: 1000, sequence: 1)
        let restart = sender.now
        sender.send(after: 20)
        #expect(try restored().namesSince == restart)
    }
}
