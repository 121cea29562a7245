// Decides whether a device's ingress samples account for its egress samples that name no input port. Then those add
// nothing, even if a NAT has given them other addresses. A server also sends about as many packets as it receives, but
// they have neither the sources nor the destinations of the received ones.

internal import PacketCounting

struct EgressBalance {
    private struct Conversation: Hashable {
        let source: UInt32
        let destination: UInt32
        /// Only the packets of nearby hosts get another source address here.
        let mayBeTranslated: Bool
    }

    /// Downloads must not account for uploads, so the packets of nearby hosts are also compared apart.
    private struct Direction {
        var all = Volume(), fromNearby = Volume()

        mutating func add(_ row: SampledTraffic.Row) {
            all += row.volume
            if row.packet.isFromNearby { fromNearby += row.volume }
        }
    }

    private var received = Direction()
    private var sent = Direction()
    private var receivedSources: Set<UInt32> = []
    private var receivedDestinations: Set<UInt32> = []
    /// The egress samples of each conversation.
    private var conversations: [Conversation: Int] = [:]

    /// Unit: standard deviations.
    private static let deviationsMax = 3.0
    /// The device's own packets, such as those of its routing protocols.
    private static let ownShareMax = 0.05

    /// The indices of the agents for which they do.
    static func agents(in traffic: SampledTraffic) -> Set<Int> {
        var balances: [Int: EgressBalance] = [:]
        for port in traffic.ports where port.ingressPort.sampling == .egress { balances[port.agent] = EgressBalance() }
        guard !balances.isEmpty else { return [] }
        for row in traffic.rows where row.packet.hasHeader {
            balances[traffic.agent(of: row)]?.add(row, traffic.port(of: row).ingressPort.sampling)
        }
        return Set(balances.filter(\.value.isAccountedFor).keys)
    }

    private mutating func add(_ row: SampledTraffic.Row, _ sampling: IngressPort.Sampling) {
        switch sampling {
        case .ingress:
            received.add(row)
            receivedSources.insert(row.packet.source)
            receivedDestinations.insert(row.packet.destination)
        case .egress:
            sent.add(row)
            let conversation = Conversation(
                source: row.packet.source, destination: row.packet.destination,
                mayBeTranslated: row.packet.isFromNearby)
            conversations[conversation, default: 0] += row.volume.samples
        case .forwarded: break
        }
    }

    private var isAccountedFor: Bool {
        guard !sent.all.exceeds(received.all, deviations: Self.deviationsMax) else { return false }
        guard !sent.fromNearby.exceeds(received.fromNearby, deviations: Self.deviationsMax) else { return false }
        var forwarded = 0
        var own = 0
        for (conversation, samples) in conversations {
            let isTranslated = conversation.mayBeTranslated && receivedDestinations.contains(conversation.destination)
            if isTranslated || receivedSources.contains(conversation.source) {
                forwarded += samples
            } else if samples >= SampledTraffic.conclusiveSamples {
                own += samples
            }
        }
        // A rare conversation may have no ingress sample by chance, so it shows neither.
        let isMostlyForwarded = 3 * forwarded >= sent.all.samples && forwarded >= 2 * SampledTraffic.conclusiveSamples
        return isMostlyForwarded && Double(own) <= Self.ownShareMax * Double(sent.all.samples)
    }
}

extension PacketIdentity {
    var isFromNearby: Bool { position.routersPassed <= PathJudge.nearbyRoutersMax }
}
