// TLS between nodes with a pre-shared key: its failures, and keys that change while streams are open.

import NIOCore
import Synchronization
import Testing
@testable import Transport

private func keys(_ secrets: String...) -> [PreSharedKey] { secrets.compactMap(PreSharedKey.init(secret:)) }

private func failure(of client: PeerClient) async -> PeerError? {
    await peerError { () async throws(PeerError) in try await client.open("/test/echo") }
}

@Suite(.timeLimit(.minutes(15))) struct PreSharedKeyTests {
    @Test(
        arguments: [
            ("one", "other", "the cluster secret is wrong"), ("one", nil, "the cluster secret is missing"),
            (nil, "one", "the peer has no cluster secret"),
        ] as [(String?, String?, String)])
    func theClientLearnsTheCause(server: String?, client: String?, cause: String) async throws {
        try await withPeers {
            if let server { $0.preSharedKeys = { keys(server) } }
        } client: {
            if let client { $0.preSharedKeys = { keys(client) } }
        } _: { peers in
            let error: PeerError? = await failure(of: peers.client)
            #expect(error?.message.contains(cause) == true, "\(error as Any)")
        }
    }

    @Test func aRemovedKeyOpensNoFurtherStream() async throws {
        let accepted = Box(Mutex(keys("new", "old")))
        let offered = Box(Mutex(keys("old")))
        try await withPeers {
            $0.preSharedKeys = { accepted.value.withLock { $0 } }
        } client: {
            $0.preSharedKeys = { offered.value.withLock { $0 } }
        } _: { peers in
            let stream: MessageStream = try await peers.client.open("/test/echo")
            let stale: PeerClient = peers.makeClient { $0.preSharedKeys = { keys("old") } }
            #expect(await failure(of: stale) == nil)

            offered.value.withLock { $0 = keys("new") }
            accepted.value.withLock { $0 = keys("new") }
            #expect(await failure(of: stale)?.reason == .tls)
            #expect(await failure(of: peers.client) == nil)
            try await stream.send(ByteBuffer(string: "still here"))
            #expect(try await stream.receive() == ByteBuffer(string: "still here"))
            await stale.close()
        }
    }
}
