import Membership
import Testing

@testable import ClusterRPC

@Suite struct HandshakeTests {
    private static let first = ClusterID("00000000000000a1"), second = ClusterID("ffffffffffffffff")

    private static func node(_ role: NodeIdentity.Role, id: ClusterID? = first, name: String? = "weir") -> NodeIdentity
    {
        var node = NodeIdentity(role: role, incarnation: 7, cluster: ClusterIdentity(id: id, name: name))
        node.name = "node-\(role.rawValue)"
        return node
    }

    private static func mismatch(_ client: NodeIdentity, _ server: NodeIdentity, target: UInt64? = nil)
        -> RefusedPeer.Reason?
    {
        Handshake(client: client, server: server, target: target).mismatch
    }

    @Test func onlyKnownDifferencesAreMismatches() {
        let server = Self.node(.coordinator)
        #expect(Self.mismatch(Self.node(.worker), server, target: 7) == nil)
        #expect(Self.mismatch(Self.node(.worker, id: nil, name: nil), server) == nil)
        #expect(Self.mismatch(Self.node(.worker, id: Self.second), server, target: 8) == .otherCluster)
        #expect(Self.mismatch(Self.node(.worker, id: nil, name: "staging"), server) == .otherCluster)
        #expect(Self.mismatch(Self.node(.worker), server, target: 8) == .otherNode)
    }

    @Test func onlyAWorkerWithAnotherIDIsAdvisedToAdopt() {
        func message(_ client: NodeIdentity) -> String {
            Handshake(client: client, server: Self.node(.coordinator), target: nil).message(for: .otherCluster)
        }
        #expect(message(Self.node(.worker, id: Self.second)).hasSuffix("--cluster-adopt ffffffffffffffff`"))
        #expect(message(Self.node(.worker, name: "staging")).hasSuffix("--cluster-name"))
        #expect(message(Self.node(.ingest, id: Self.second)).hasSuffix("restart the ingest node"))
    }

    @Test func aCopySharesNoLeaderWithTheOriginal() {
        var leader = ClusterIdentity(id: Self.first)
        var copy = leader
        var member = ClusterIdentity()
        leader.beginTerm()
        copy.beginTerm()
        member.follow(leader)
        #expect(member.id == Self.first && member.sharesLeader(with: leader))
        #expect(!member.differs(from: copy) && !member.sharesLeader(with: copy))
        member.join(copy)
        #expect(member.sharesLeader(with: copy) && !member.sharesLeader(with: leader))
    }

    @Test func aNodeWithoutALeaderIsKnownForALimitedNumberOfTerms() {
        var leader = ClusterIdentity()
        var isolated = ClusterIdentity()
        var worker = ClusterIdentity()
        leader.beginTerm()
        isolated.follow(leader)
        for term in 2...ClusterIdentity.tokensMax + 1 {
            leader.beginTerm()
            worker.follow(leader)
            #expect(worker.sharesLeader(with: isolated) == (term <= ClusterIdentity.tokensMax))
        }
    }

    @Test(arguments: ["", "a1", "+00000000000000a", "00000000000000a1 ", "0x000000000000a1", "000000000000000a1"])
    func malformedIDsAreRejected(text: String) { #expect(ClusterID(text) == nil) }

    @Test func theHeaderFieldSurvivesAnyDamage() {
        var node = Self.node(.worker)
        node.name = "wörker\n1"
        node.cluster.beginTerm()
        let text = Array(node.fieldValue.utf8)
        #expect(NodeIdentity(fieldValue: node.fieldValue) == node)
        for count in 0..<text.count {
            #expect(NodeIdentity(fieldValue: String(decoding: text.prefix(count), as: UTF8.self)) == nil)
        }
        for index in text.indices {
            for byte in "0f9Gé".utf8 where byte != text[index] {
                var damaged = text
                damaged[index] = byte
                #expect(NodeIdentity(fieldValue: String(decoding: damaged, as: UTF8.self)) != node)
            }
        }
    }
}
