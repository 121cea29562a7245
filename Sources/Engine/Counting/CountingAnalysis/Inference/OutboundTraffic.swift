// Follows the packets that leave the site. They show which ports are its borders, which inbound packets cannot: most
// of their sources are sampled only once.

internal import Bytes
internal import PacketCounting

struct OutboundTraffic {
    /// The outbound packets that a port sends.
    private struct Output {
        var volume = Volume()
        var sampledAgain = 0.0
        var gone = 0.0
    }

    private let traffic: SampledTraffic
    /// By observation: whether its source is in a network of the site.
    let isFromSite: [Bool]
    /// By row: whether its destination is in another network.
    let isOutbound: [Bool]
    /// By observation: its packets to other networks.
    let volumes: [Volume]

    private static let exitShareMin = 0.9

    init(_ traffic: SampledTraffic) {
        self.traffic = traffic
        let nearby = traffic.observations.lazy.filter { $0.position.routersPassed <= PathJudge.nearbyRoutersMax }
        let ownNetworks = Set(nearby.map { traffic.packet(of: $0).sourceNetwork })
        isFromSite = traffic.observations.map {
            !$0.isScattered && ownNetworks.contains(traffic.packet(of: $0).sourceNetwork)
        }
        let isOutbound = traffic.rows.map { !ownNetworks.contains($0.packet.destinationNetwork) }
        self.isOutbound = isOutbound
        volumes = traffic.observations.map { observation in
            observation.rows.reduce(into: Volume()) { sum, row in
                if isOutbound[row] { sum += traffic.rows[row].volume }
            }
        }
    }

    /// The destination of a row's conversation. Most outside the site have one sample, so they are taken together.
    func destination(ofRow row: Int) -> UInt32 { isOutbound[row] ? 0 : traffic.rows[row].packet.destination }

    func rows(of observations: [Int]) -> [SampledTraffic.Row] {
        observations.flatMap { traffic.observations[$0].rows }.filter { isOutbound[$0] }.map { traffic.rows[$0] }
    }

    /// Marks the ports after which outbound packets are sampled again, and those after which they are not.
    func markOutputs(in traits: inout PortTraits, _ translation: AddressTranslation) {
        var outputs: [Int: Output] = [:]
        for source in traffic.sources {
            let routers = traffic.observations[traits.order[source.lowerBound]].position.routersPassed
            guard routers <= (translation.exits == nil ? PathJudge.nearbyRoutersMax : TrafficClass.localRoutersMax)
            else { continue }
            let rows = rows(of: source.filter { volumes[$0].samples > 0 })
            let laterShares = sharesSampledAgain(rows, traits.segments)
            for row in rows {
                let agent = traffic.agent(of: row)
                guard let port = row.outputPort else { continue }
                let laterShare = laterShares[row.packet.position.depth] ?? 0
                outputs[port, default: Output()].volume += row.volume
                outputs[port]?.sampledAgain += (row.volume.packets * laterShare).rounded()
                // Packets also seem to end at a NAT.
                let isBeyondTranslation = translation.exits?.contains(traffic.output(of: row)) ?? true
                if laterShare == 0, isBeyondTranslation, traits.segments.isLastObserver(agent, of: row.packet) {
                    outputs[port]?.gone += row.volume.packets
                }
            }
        }
        for (port, output) in outputs where output.volume.samples >= SampledTraffic.conclusiveSamples {
            if 2 * output.sampledAgain > output.volume.packets { traits.ports[port].facesSampling = true }
            if output.gone >= Self.exitShareMin * output.volume.packets { traits.ports[port].isExit = true }
        }
    }

    /// By depth: the share of one source's packets that some greater depth has too.
    private func sharesSampledAgain(_ rows: [SampledTraffic.Row], _ segments: EthernetSegments) -> [Int: Double] {
        var byDepth: [Int: (all: Double, withoutBridges: Double)] = [:]
        for row in rows {
            let depth = row.packet.position.depth
            byDepth[depth, default: (0, 0)].all += row.volume.packets
            if segments.busiestObserver(of: row.packet) == traffic.agent(of: row) {
                byDepth[depth]?.withoutBridges += row.volume.packets
            }
        }
        var shares: [Int: Double] = [:]
        var later = 0.0
        for (depth, packets) in byDepth.ordered(by: { $0.key > $1.key }) {
            shares[depth] = min(1, later / max(1, packets.withoutBridges))
            later = max(later, packets.all)
        }
        return shares
    }
}
