// Recognizes shared storage, which would otherwise join all jobs that use it. The ranks of a job are alike: each has
// about as many peers as the others, exchanges as much with them, and receives as much as it sends. A storage server
// differs in one of these.

internal import Bytes

struct StorageNodes {
    private struct Peer {
        var sent = 0.0, received = 0.0, samples = 0

        var bytes: Double { sent + received }
    }

    /// By address.
    private(set) var isStorage: [Bool]
    private var peers: [[Int: Peer]]

    init(_ set: FlowSet, _ roles: HopRoles, _ hosts: GPUHosts) {
        isStorage = Array(repeating: false, count: set.nicCount)
        peers = Array(repeating: [:], count: set.nicCount)
        for (flow, isFirst) in zip(set.flows, roles.isFirst) where flow.key.isData {
            let (bytes, samples) = isFirst ? (flow.bytes, flow.samples) : (0, 0)
            peers[flow.source][flow.destination, default: Peer()].sent += bytes
            peers[flow.source][flow.destination]?.samples += samples
            peers[flow.destination][flow.source, default: Peer()].received += bytes
            peers[flow.destination][flow.source]?.samples += samples
        }
        let hasGPUs = set.hostOfNIC.map { $0.flatMap { hosts.byAgent[$0]?.readings.isEmpty } == false }
        let candidates = peers.indices.filter { !hasGPUs[$0] && !peers[$0].isEmpty }
        let largest = peers.map { $0.values.lazy.map(\.bytes).max() ?? 0 }
        for nic in candidates {
            let samples = peers[nic].values.reduce(0) { $0 + $1.samples }
            let count = Double(peers[nic].count)
            let usualCount = peers[nic].keys.map { Double(peers[$0].count) }.median ?? count
            // With few samples for each peer, the number of peers that were seen is random.
            let margin = Double(samples) < 4 * count ? 3 * usualCount.squareRoot() : 0
            let isHub = count >= max(5, 1.5 * usualCount + margin)
            let isMinor = 8 * largest[nic] < peers[nic].keys.map { largest[$0] }.median ?? 0
            // A rank of a ring whose host has no agent has only two such peers.
            let servesGPUs = Double(peers[nic].keys.count { hasGPUs[$0] }) >= max(3, 0.9 * count)
            isStorage[nic] =
                servesGPUs || isHub || isMinor || count >= max(5, 1.1 * usualCount + margin) && hasTwin(nic)
        }
        // A rank is not one-way because of its checkpoints, so this comes after the other tests.
        for nic in candidates.filter(isOneWay) { isStorage[nic] = true }
    }

    /// The servers of a storage cluster have the same clients, and exchange nothing with each other.
    private func hasTwin(_ nic: Int) -> Bool {
        guard let client = peers[nic].keys.min() else { return false }
        return peers[client].keys.filter { $0 != nic && peers[nic][$0] == nil }.ordered().prefix(4).contains { other in
            10 * peers[nic].keys.count { peers[other][$0] != nil } >= 9 * max(peers[nic].count, peers[other].count)
        }
    }

    private func isOneWay(_ nic: Int) -> Bool {
        let others = peers[nic].filter { !isStorage[$0.key] }
        let sent = others.values.reduce(0) { $0 + $1.sent }
        let received = others.values.reduce(0) { $0 + $1.received }
        // A pair without other peers is a bandwidth test.
        return others.values.reduce(0) { $0 + $1.samples } >= 12 && 10 * min(sent, received) < max(sent, received)
            && others.keys.contains { peers[$0].count > 1 }
    }
}
