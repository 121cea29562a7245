// The store for clusters outside Kubernetes: etcd 3.4 and later, through its JSON gateway.

package import Clocks
internal import JSON

package final class EtcdStore: ClusterStore {
    /// By default etcd accepts requests of up to 1.5 MiB, measured without Base64.
    private static let valueBytesMax = 1 << 20

    /// Far more than a cluster has, and few enough for one response.
    private static let listedKeysMax = 10_000

    /// Long enough for etcd to notice the loss of its leader and elect another: 1 to 2 s with its default settings.
    private static let patience = Duration.seconds(5)

    package let title: String
    package var valueBytesMax: Int { EtcdStore.valueBytesMax }
    package var validatesValues: Bool { false }
    private let prefix: String
    private let compaction: EtcdAddress.Compaction
    private let web: StoreClient
    private let login: EtcdLogin?
    private let lastCampaign = LastCampaign()
    private let endpoints: Endpoints
    private let time: JobClock

    /// - Parameter prefix: prefix of all keys, `/weir/CLUSTER/`.
    package init(_ address: EtcdAddress, prefix: String, time: JobClock = .machine) throws(StoreFault) {
        guard !address.endpoints.isEmpty else { throw StoreFault(.rejected, "an etcd store needs at least one endpoint") }
        web = try StoreClient(
            authoritiesFile: address.authoritiesFile, certificate: address.certificate.map { ($0.path, $0.keyPath) }, time: time)
        if let user = address.user { login = try EtcdLogin(user, web: web, time: time) } else { login = nil }
        title = "the cluster store \(address.endpoints.joined(separator: ","))\(prefix)"
        endpoints = Endpoints(address.endpoints)
        compaction = address.compaction
        self.prefix = prefix
        self.time = time
    }

    package func close() async {
        await lastCampaign.end()
        web.close()
    }

    package func read(_ key: String) async throws(StoreFault) -> StoredValue? {
        try StoreKey.check(key)
        return try await gateway(patience: EtcdStore.patience).range(prefix + key).entry?.value
    }

    package func write(
        _ key: String, _ value: [UInt8], expecting expected: Revision?
    ) async throws(StoreFault) -> Revision {
        try StoreKey.check(key)
        guard value.count <= EtcdStore.valueBytesMax else {
            throw StoreFault(.tooLarge, "\(key) is \(value.count) bytes; the limit for etcd is \(EtcdStore.valueBytesMax)")
        }
        guard let modRevision = Int64(expected?.text ?? "0") else {
            throw StoreFault(.rejected, "\(shown(expected?.text ?? "")) is not a valid etcd revision")
        }
        let revision = try await gateway(patience: EtcdStore.patience).put(prefix + key, value, expecting: modRevision)
        return Revision(String(revision))
    }

    package func delete(_ key: String) async throws(StoreFault) {
        try StoreKey.check(key)
        try await gateway(patience: EtcdStore.patience).delete(prefix + key)
    }

    package func keys(withPrefix keyPrefix: String) async throws(StoreFault) -> [String] {
        let start = prefix + keyPrefix
        return try await gateway(patience: EtcdStore.patience)
            .keys(from: Array(start.utf8), to: EtcdGateway.end(ofPrefix: start), limit: EtcdStore.listedKeysMax)
            .map { String(decoding: $0.dropFirst(prefix.utf8.count), as: UTF8.self) }
    }

    package func usage() async throws(StoreFault) -> StoreUsage? { try await gateway(patience: .zero).usage() }

    /// The keys of all clusters begin with this. None of them needs old revisions, so each may compact those of the others.
    static let rootPrefix = "/weir/"

    package func compact() async throws(StoreFault) -> CompactionResult {
        guard compaction != .off else { return .skipped(reason: "compact=off") }
        let gateway = gateway(patience: .zero, deadline: EtcdStore.patience)
        if compaction == .auto, try await !gateway.hasOnlyKeys(withPrefix: EtcdStore.rootPrefix) {
            return .skipped(reason: "it has other keys, or Weir may not read them; compact=on overrides this")
        }
        let marker = prefix + "compaction", (entry, revision) = try await gateway.range(marker)
        try await gateway.compact(before: revision)
        // etcd counts the pages as free only after a later commit. A compaction commits at once, but needs a new revision.
        try await gateway.compact(before: try await gateway.put(marker, [], expecting: entry?.modRevision ?? 0))
        return .compacted
    }

    package func watch(_ key: String) -> AsyncStream<StoreUpdate> {
        let (gateway, fullKey) = (gateway(patience: .seconds(1)), prefix + key)
        return Following(
            recheckInterval: .seconds(5), vainPause: .milliseconds(200), time: time,
            read: { () throws(StoreFault) in
                try StoreKey.check(key)
                let (entry, revision) = try await gateway.range(fullKey)
                return Sighting(value: entry?.value, position: String(revision))
            },
            change: { sighting throws(StoreFault) in
                try await gateway.awaitChange(fullKey, after: Int64(sighting.position) ?? 0)
            }
        ).updates()
    }

    package func campaign(_ candidate: Candidate, lease: LeaderLease) -> AsyncStream<Leadership> {
        // Short limits, so that a second request fits into the rest of the lease when one endpoint hangs; the next turn tries
        // again anyway.
        let gateway = gateway(patience: .milliseconds(750), deadline: .milliseconds(700))
        return EtcdElection(candidate, key: prefix + "leader", gateway: gateway, time: time)
            .leadership(time: time, lease: lease, last: lastCampaign)
    }

    private func gateway(patience: Duration, deadline: Duration = .seconds(1)) -> EtcdGateway {
        EtcdGateway(
            web: web, login: login, endpoints: endpoints, deadline: deadline,
            repeated: Persistence(patience: patience, pause: .milliseconds(100), time: time))
    }
}

/// The leader is whoever created the key `leader`, which exists as long as its lease. The term is the revision at which the key
/// was created; etcd increases it with every change.
actor EtcdElection: Election {
    /// etcd's minimum with its default settings is 2 s. It looks for expired leases each 0.5 s.
    private static let leaseSeconds = 3
    /// A leader stops this long after it sent the last successful renewal: before the lease ends.
    private static let beliefTime = Duration.milliseconds(2500)
    private static let leaderPause = Duration.seconds(1)
    /// Together with lease and expiry this limits a failover to 4.5 s.
    private static let followerPause = Duration.milliseconds(500)

    private let candidate: Candidate
    private let key: String
    private let gateway: EtcdGateway
    private let time: JobClock
    private var lease: Int64?

    init(_ candidate: Candidate, key: String, gateway: EtcdGateway, time: JobClock) {
        (self.candidate, self.key, self.gateway, self.time) = (candidate, key, gateway, time)
    }

    func turn() async throws(StoreFault) -> ElectionTurn {
        var sentAt = time.elapsed()
        if let held = lease, try await !gateway.keepAlive(held) { lease = nil }
        if let entry = try await gateway.range(key).entry { return standing(entry, sentAt) }
        let held: Int64
        if let lease {
            held = lease
        } else {
            sentAt = time.elapsed()
            held = try await gateway.grant(time: EtcdElection.leaseSeconds)
            // Store the lease before using it: a write that seems to fail may still create the key with it.
            lease = held
        }
        do throws(StoreFault) {
            let term = try await gateway.put(key, candidate.json.bytes(indent: 0), lease: held, expecting: 0)
            return mine(term, sentAt)
        } catch let error where error.reason == .conflict {
            guard let entry = try await gateway.range(key).entry else { throw error }
            return standing(entry, sentAt)
        }
    }

    func resign() async {
        guard let lease else { return }
        self.lease = nil
        // Without an answer the lease expires by itself.
        try? await gateway.revoke(lease)
    }

    private func standing(_ entry: EtcdEntry, _ sentAt: Duration) -> ElectionTurn {
        if let lease, entry.lease == lease { return mine(entry.createRevision, sentAt) }
        // The key exists, so somebody leads, even if its value cannot be decoded.
        let leader = try? Candidate(AnswerReader(entry.value.bytes, source: key))
        return ElectionTurn(
            standing: .others(leader: leader, term: entry.createRevision), pause: EtcdElection.followerPause)
    }

    private func mine(_ term: Int64, _ sentAt: Duration) -> ElectionTurn {
        ElectionTurn(
            standing: .mine(term: term, until: sentAt + EtcdElection.beliefTime), pause: EtcdElection.leaderPause)
    }
}
