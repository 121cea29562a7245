// Recognizes shared storage, which would otherwise join all jobs that use it. The ranks of a job are alike: each has
// about as many peers as the others, exchanges as much with them, and receives as much as it sends. A storage server
// differs in one of these.

internal import Bytes
internal import RDMAScans

struct StorageNodes {
    private struct Node {
        let hasGPUs: Bool
        let peers: [IPAddress: Peers.Exchange], listsAllPeers: Bool
        /// By its list, which may be a sample, and at one switch, which may carry only some of its traffic.
        let peerCount: Double, peersAtOneSwitch: Double
        let largestBytes: Double
        let total: Peers.Exchange
    }

    private(set) var addresses: Set<IPAddress> = []
    private var nodes: [IPAddress: Node] = [:]

    /// All-to-all traffic has more pairs. Only addresses without GPUs are then listed, with a sample of their peers.
    private static let peersMax = 100_000, sampledPeersMin = 16
    /// With the listed peers, and with all if the list is a sample. Fewer can be one-way by chance.
    private static let oneWaySamplesMin = (listed: 12, all: 40)
    /// A rank of a ring only sends to one of them, and only receives from the other.
    private static let ringPeerCount = 2

    /// - Parameter gpuNICs: those of the hosts with GPU counters.
    init(_ scan: RDMAScan, _ roles: HopRoles, gpuNICs: Set<IPAddress>) async throws {
        let candidates = scan.addresses.filter { !gpuNICs.contains($0.key) && $0.value.peerCount > 0 }
        guard !candidates.isEmpty else { return }
        let isComplete = scan.addresses.values.reduce(0) { $0 + $1.peerCount } <= Self.peersMax
        let listedMax = max(Self.sampledPeersMin, Self.peersMax / candidates.count)
        func level(_ summary: AddressSummary) -> Int { (0...).first { summary.peerCount >> $0 <= listedMax } ?? 0 }
        let levels = isComplete ? scan.addresses.mapValues { _ in 0 } : candidates.mapValues(level)
        let found = try await scan.peers(levels: levels, firstHops: roles.firstHops)
        for (nic, summary) in scan.addresses {
            let peers = found[nic] ?? Peers()
            nodes[nic] = Node(
                hasGPUs: gpuNICs.contains(nic), peers: peers.listed, listsAllPeers: levels[nic] == 0,
                peerCount: Double(levels[nic].map { peers.listed.count << $0 } ?? summary.peerCount),
                peersAtOneSwitch: Double(summary.peerCount),
                largestBytes: peers.listed.values.reduce(peers.largestBytes) { max($0, $1.bytes) }, total: peers.total)
        }
        addresses = Set(candidates.keys.filter(differsFromPeers))
        // A rank is not one-way because of its checkpoints, so this comes after the other tests.
        addresses.formUnion(candidates.keys.filter(isOneWay))
    }

    private func differsFromPeers(_ nic: IPAddress) -> Bool {
        guard let node = nodes[nic] else { return false }
        let peers = node.peers.keys.compactMap { nodes[$0] }
        // With few samples for each peer, the number of peers that were seen is random.
        let isSparse = node.peers.values.reduce(0) { $0 + $1.samples } < 4 * peers.count
        func exceedsPeers(in count: (Node) -> Double, by factor: Double) -> Bool {
            let usual = peers.map(count).median ?? .infinity
            return count(node) >= max(5, factor * usual + (isSparse ? 3 * usual.squareRoot() : 0))
        }
        let isExact = node.listsAllPeers && 2 * peers.count(where: \.listsAllPeers) > peers.count
        func hasMorePeers(by factor: Double) -> Bool {
            exceedsPeers(in: \.peerCount, by: factor) && (isExact || exceedsPeers(in: \.peersAtOneSwitch, by: factor))
        }
        let isMinor = 8 * node.largestBytes < peers.map(\.largestBytes).median ?? 0
        // A rank of a ring whose host has no agent has only two such peers.
        let servesGPUs = Double(peers.count(where: \.hasGPUs)) >= max(3, 0.9 * Double(peers.count))
        return servesGPUs || isMinor || hasMorePeers(by: 1.5) || hasMorePeers(by: 1.1) && hasServerWithSameClients(nic)
    }

    /// The servers of a storage cluster have the same clients, and exchange nothing with each other.
    private func hasServerWithSameClients(_ nic: IPAddress) -> Bool {
        func peers(of nic: IPAddress) -> [IPAddress: Peers.Exchange] { nodes[nic]?.peers ?? [:] }
        let clients = peers(of: nic)
        guard let client = clients.keys.min() else { return false }
        let strangers = peers(of: client).keys.filter { $0 != nic && clients[$0] == nil }
        return strangers.ordered().prefix(4).map(peers).contains { others in
            10 * clients.keys.count { others[$0] != nil } >= 9 * max(clients.count, others.count)
        }
    }

    private func isOneWay(_ nic: IPAddress) -> Bool {
        guard let node = nodes[nic] else { return false }
        let others = node.peers.filter { !addresses.contains($0.key) }
        let total = others.values.reduce(into: Peers.Exchange()) { $0.merge($1) }
        let isBandwidthTest = others.keys.allSatisfy { nodes[$0]?.peerCount ?? 0 <= 1 }
        guard total.samples >= Self.oneWaySamplesMin.listed, total.isLopsided, !isBandwidthTest else { return false }
        if node.listsAllPeers { return true }
        guard others.count > Self.ringPeerCount else { return false }
        return node.total.isLopsided && node.total.samples >= Self.oneWaySamplesMin.all
    }
}

extension Peers.Exchange {
    fileprivate var isLopsided: Bool { 10 * min(sent, received) < max(sent, received) }
}
