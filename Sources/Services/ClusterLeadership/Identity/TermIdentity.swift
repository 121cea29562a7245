// The leader's decisions about the cluster's identity: which ID a new cluster gets, and which members belong to it.

internal import ClusterRPC
internal import Membership

struct TermIdentity: Sendable {
    private let registry: ClusterRegistry
    private let peers: PeerDialer
    private let sequencer: EventSequencer
    /// The cluster's ID, if it turns out to have none.
    private let newID = ClusterID.random()
    /// Whether this coordinator has neither led nor followed before, so that no worker knows its tokens yet.
    let isColdStart: Bool

    init(registry: ClusterRegistry, peers: PeerDialer, sequencer: EventSequencer) {
        self.registry = registry
        self.peers = peers
        self.sequencer = sequencer
        isColdStart = !peers.identity.hasKnownLeader
    }

    /// Called when the takeover has succeeded. Failed attempts would displace the tokens that workers know.
    func begin() {
        peers.identity.update { $0.beginTerm() }
        noteInheritedID()
    }

    /// An ID that this term has not drawn proves that there were earlier leaders, even if the store was empty.
    func noteInheritedID() {
        if let id = cluster.id, id != newID { sequencer.noteEarlierLeaders() }
    }

    var cluster: ClusterIdentity { peers.identity.cluster }

    /// A cluster without an ID takes that of the first member that has one: its store is new or has lost its data.
    /// - Returns: why the member is refused; nil if it is admitted.
    func admit(_ member: NodeIdentity) async -> String? {
        defer { noteInheritedID() }
        guard let id = member.cluster.id else { return nil }
        if id == registry.adoptedID { return "\(member) belongs to the cluster of which this one is a copy" }
        if cluster.id == nil {
            do { try await registry.establish(id) } catch { return "cannot store the cluster ID: \(error)" }
        }
        guard cluster.id == id else { return "\(member) belongs to another cluster than \(peers.identity.node)" }
        return nil
    }

    /// Gives the cluster a new ID unless it has one.
    func drawID() async throws {
        if cluster.id == nil { try await registry.establish(newID) }
    }
}
