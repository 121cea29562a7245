// A snapshot has the time of an agent's names, because the worker that restores it may have recorded earlier ones.

import DatagramBuilding
import Testing

@testable import ShardEngine

@Suite struct SnapshotNamesTests {
    private let sender = Sender()

    private func restored(_ form: SnapshotForm) throws -> Agent {
        let pieces = ShardSnapshot(of: sender.shard, form).pieces
        let shard = Shard()
        var restoration = ShardRestoration(into: shard, form)
        for piece in pieces { try restoration.take(piece) }
        let hash = restoration.hash
        #expect(hash == ShardSnapshot.hash(of: pieces))
        return try #require(shard.agents[sender.agent])
    }

    @Test func aRenamingHasItsTime() throws {
        for name in [String](repeating: "a", count: 10) + ["b"] {
            sender.send(after: 20)
            sender.counters(of: .port(1), .portName(name))
        }
        let renaming = sender.now
        sender.send(after: 20)
        let agent = try restored(.fifth)
        #expect(agent.namesSince == renaming && agent.nameChanges.isPending)
    }

    @Test func earlierReleasesSendOnlyTheRestart() throws {
        for _ in 0..<10 { sender.send(after: 20) }
        sender.send(after: 1, uptime: 1000, sequence: 1)
        let restart = sender.now
        sender.send(after: 20)
        #expect(try restored(.fourth).namesSince == restart)
    }
}
