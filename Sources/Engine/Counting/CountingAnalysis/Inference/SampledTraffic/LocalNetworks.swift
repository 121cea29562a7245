// Finds the networks whose hosts are attached to sampled ports. A routed packet from such a network has probably been
// counted at its first hop, whereas one from another network may be entering.

internal import Bytes
internal import PacketCounting

extension CountingEvidence {
    /// The largest number of times that a packet of a local network is sampled after its first hop.
    private static let laterHopsMax = 32.0
    /// A single sample may have a forged source address or an unusual initial TTL.
    private static let firstHopSamplesMin = 2

    /// The hashes of the local networks. If there are more than the rules can hold, the busiest are chosen.
    func localNetworks() -> Set<UInt32> {
        var atFirstHop: [UInt32: Volume] = [:]
        var packetsAtLaterHops: [UInt32: Double] = [:]
        for (observation, amount) in observations where observation.packet.hasIPSource {
            let network: UInt32 = observation.packet.sourceNetwork
            if observation.packet.position.isInitial {
                atFirstHop[network, default: Volume()] += Volume(amount)
            } else {
                packetsAtLaterHops[network, default: 0] += Double(amount.packets)
            }
        }
        let local: [UInt32: Volume] = atFirstHop.filter { network, volume in
            guard volume.samples >= Self.firstHopSamplesMin else { return false }
            guard let laterPackets = packetsAtLaterHops[network] else { return true }
            // A few forged source addresses cannot account for the traffic of a remote network.
            return laterPackets <= volume.packets * Self.laterHopsMax
        }
        // The hash breaks ties, so that the choice does not depend on the order of the dictionary.
        let busiestFirst = local.ordered { ($1.value.packets, $0.key) < ($0.value.packets, $1.key) }
        return Set(busiestFirst.prefix(CountingRules.localNetworksMax).map(\.key))
    }
}

extension PacketIdentity {
    /// The hash of a network is never 0.
    fileprivate var hasIPSource: Bool { sourceNetwork != 0 }
}
