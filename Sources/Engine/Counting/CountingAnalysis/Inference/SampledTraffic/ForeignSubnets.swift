// The uplinks of some leaves carry packets from each other's hosts, which have been counted, and from hosts at other
// leaves, which have not. Both are often in one network. Its subnets have enough samples to tell them apart long before
// single hosts do.

internal import Bytes
internal import PacketCounting

extension CountingEvidence {
    /// The subnets of local networks whose hosts are attached to none of the sampled ports.
    func foreignSubnets(of localNetworks: Set<UInt32>) -> Set<UInt32> {
        var subnets: [UInt32: (nearby: Volume, distant: Volume)] = [:]
        for (observation, amount) in observations where localNetworks.contains(observation.packet.sourceNetwork) {
            var own = subnets[observation.packet.sourceSubnet] ?? (Volume(), Volume())
            if isNearSource(observation) { own.nearby += Volume(amount) } else { own.distant += Volume(amount) }
            subnets[observation.packet.sourceSubnet] = own
        }
        let attached = subnets.values.filter { $0.nearby.samples > 0 }
        let nearby = attached.reduce(into: Volume()) { $0 += $1.nearby }
        let repetitions = max(1, attached.reduce(0) { $0 + $1.distant.packets } / max(1, nearby.packets))
        // An attached subnet lacks n samples with a probability of e^-n, so testing more subnets takes more samples.
        let log2Count = Int.bitWidth - subnets.count.leadingZeroBitCount
        let dueSamplesMin = max(SampledTraffic.conclusiveSamples, log2Count)
        let packetsMin = Double(dueSamplesMin) * nearby.weightedScale * repetitions
        let foreign = subnets.filter { _, own in
            own.nearby.samples == 0 && own.distant.samples >= dueSamplesMin && own.distant.packets >= packetsMin
        }
        return Set(foreign.keys)
    }

    private func isNearSource(_ observation: FlowObservation) -> Bool {
        let position = observation.packet.position
        // Across an overlay, only the outer TTL shows the distance.
        let tunnelRoutersMax = points[Int(observation.point)].id.isIngress ? 0 : 1
        // Some switches report the TTL after routing.
        return position.routersPassed <= 1 && position.tunnelRoutersPassed <= tunnelRoutersMax
    }
}
