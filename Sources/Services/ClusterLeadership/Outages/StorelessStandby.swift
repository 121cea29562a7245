// A standby while it cannot read the store. It finds the leader without the store, and gets from it the term's token,
// the shard map and the mitigations.

internal import ActiveDefinitions
internal import Clocks
internal import ClusterRPC
internal import ClusterStore
internal import Logging
internal import Membership
internal import Transport
internal import Wire

actor StorelessStandby {
    private let store: any ClusterStore
    private let definitions: DefinitionService
    private let view: ClusterView
    private let peers: PeerDialer
    private let logger: Logger
    /// The connection to the elected or acting leader.
    private(set) var leader: PeerClient?
    /// Where a member has found a leader, which may have registered after the store was lost.
    private var reportedAddress: PeerAddress?
    /// nil while the store cannot be read. A store that only rejects elections has never been lost.
    private var promisesEnd: ContinuousClock.Instant? = .now
    /// Until when the leader's mitigations count here.
    private var mitigationsEnd = ContinuousClock.now

    private static let searchPause = Duration.milliseconds(200)
    private static let connectTimeoutSeconds = 1.0
    /// A leader that sends no updates must not end the search for another one.
    private static let updateDeadline = Duration.seconds(10)
    /// Time for the acting leader to be elected when the store is back. Only it can store what it has found meanwhile.
    private static let precedenceTime = Duration.seconds(5)

    init(store: any ClusterStore, definitions: DefinitionService, view: ClusterView, peers: PeerDialer, logger: Logger)
    {
        self.store = store
        self.definitions = definitions
        self.view = view
        self.peers = peers
        self.logger = logger
    }

    func noteLeader(at address: PeerAddress) { reportedAddress = address }

    /// Runs until the task is cancelled.
    func run() async {
        await withTaskGroup(of: Void.self) { group in
            group.addTask { await self.watchStore() }
            group.addTask { await self.searchLeader() }
            group.addTask { await self.revertUnconfirmedMitigations() }
        }
    }

    private func watchStore() async {
        for await update in store.watch(ClusterLeader.mapKey) {
            switch update {
            case .unavailable: promisesEnd = nil
            case .value: promisesEnd = promisesEnd ?? .now + Self.precedenceTime
            }
        }
    }

    private func revertUnconfirmedMitigations() async {
        await JobClock.machine.every(StandbyUpdate.interval) {
            if mitigationsEnd <= .now { await definitions.revertMitigations() }
        }
    }

    private func searchLeader() async {
        await JobClock.machine.every(Self.searchPause) {
            for address in view.roster.others.compactMap({ PeerAddress($0.candidate.address) }) {
                await followReportedLeader()
                await follow(address)
            }
            await followReportedLeader()
        }
    }

    private func followReportedLeader() async {
        if let address = reportedAddress.take() { await follow(address) }
    }

    /// Only a leader accepts the stream, and only from a coordinator that has its token or is registered in its store.
    private func follow(_ address: PeerAddress) async {
        let client = peers.client(to: PeerTarget(address), connectTimeoutSeconds: Self.connectTimeoutSeconds)
        defer { Task { await client.close() } }
        guard let stream = try? await client.open(StandbyUpdate.path), let node = try? stream.peer else { return }
        peers.identity.update { $0.follow(node.cluster) }
        logger.notice("Following the leader without the cluster store", metadata: ["leader": "\(node.name)"])
        leader = client
        view.election.noteMonitoring(by: node.name)
        async let _: Void = LeaderTime.follow(client)
        try? await receiveUpdates(on: stream)
        leader = nil
        view.election.noteMonitoring(by: nil)
    }

    private func receiveUpdates(on stream: MessageStream) async throws {
        var mitigations: MitigationSet?
        while let update: StandbyUpdate = try await stream.receive(within: Self.updateDeadline) {
            if let map = update.map { view.adopt(map) }
            if !update.mitigations.isEmpty { mitigations = try MitigationSet(document: update.mitigations) }
            guard let mitigations else { return }
            let promises = update.isProvisional && promisesEnd.map { .now < $0 } ?? true
            let adoptsMitigations = promises || !update.isProvisional
            if adoptsMitigations {
                view.mandate.lease.abstain(for: promises ? Mandate.abstentionTime : .zero)
                mitigationsEnd = .now + Mandate.promiseTime
            }
            try await definitions.adopt(pendingStop: update.pendingStop)
            if adoptsMitigations { try await definitions.adopt(mitigations, areProvisional: update.isProvisional) }
            try await stream.send(promises)
        }
    }
}
