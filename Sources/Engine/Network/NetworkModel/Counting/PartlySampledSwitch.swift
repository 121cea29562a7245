// Decides at which of a switch's ports without sampling packets may enter the network unseen.

internal import AgentRecords
internal import Bytes
internal import CountingAnalysis

struct PartlySampledSwitch {
    private let device: Int
    private let graph: NetworkGraph
    private let uplinks: UplinkEvidence

    private static let lagMembersMax = 8
    private static let lagTolerance: Float = 0.05

    init(_ device: Int, in graph: NetworkGraph, uplinks: UplinkEvidence) {
        self.device = device
        self.graph = graph
        self.uplinks = uplinks
    }

    private var inventory: Inventory { graph.inventory }
    var samplesIngress: Bool { inventory.devices[device].facts?.samplesOnlyEgress != true }

    /// - Parameter isSelected: whether the packets that an agent samples count.
    func entries(among ifIndexes: [UInt32], isSelected: (IPAddress) -> Bool) -> [Endpoint] {
        guard !hasSampledLAGWithoutMembers else { return [] }
        let cables = ifIndexes.map { Endpoint(device: device, ifIndex: $0) }.filter(isUnsampledCable)
        let hasSampledLink = graph.links.all(at: device).flatMap(\.ends).contains { end in
            end.device == device && withRelatives(end).contains(where: hasSamples)
        }
        return cables.filter { end in
            let isSampledLater = withRelatives(end).contains {
                uplinks.isSampledOnEgress(inventory.switchPort($0), isAlone: cables.count == 1)
            }
            guard !(samplesIngress && isSampledLater) else { return false }
            switch graph.kind(of: end) {
            case .host, .external: return true
            case .fabric:
                return graph.neighbor(of: inventory.devices[device].agent, end.ifIndex).map(isSelected) == false
            // A configured link may lead to a switch without an agent.
            default:
                guard graph.links[at: end] == nil else { return false }
                return !isUplink(end, hasSampledLink: hasSampledLink) && !mayBeUnreportedLAG(end)
            }
        }
    }

    /// Samples may name a LAG or its members, and counters have both.
    private func isUnsampledCable(_ end: Endpoint) -> Bool {
        guard inventory.lags[end] == nil, ![.lag, .virtual].contains(graph.kind(of: end)) else { return false }
        return !inventory.relatives(of: end).contains(where: hasSamples)
    }

    /// Where the evidence is too sparse, a switch that samples a link probably samples all of them.
    private func isUplink(_ end: Endpoint, hasSampledLink: Bool) -> Bool {
        guard let counters = inventory.counters(end) else { return false }
        return withRelatives(end).contains { one in
            let port = inventory.switchPort(one)
            let isOutput = inventory[one]?.isOutput ?? uplinks.isOutput(port)
            return uplinks.isUplink(port, counters: counters) ?? (isOutput && !hasSampledLink)
        }
    }

    /// Linux reports a bond as Ethernet, and its members only with LACP. No sample leaves through it, and it has the
    /// rates of several adjacent ports together.
    private func mayBeUnreportedLAG(_ end: Endpoint) -> Bool {
        guard let port = inventory[end], !port.isOutput, port.counters.outputRate > 0 else { return false }
        func rates(_ port: PortState) -> SIMD2<Float> { SIMD2(port.counters.inputRate, port.counters.outputRate) }
        let sampled = inventory.devices[device].ports.filter { $0.frames.samples > 0 }.map(rates)
        let least = (1 - Self.lagTolerance) * rates(port)
        let most = (1 + Self.lagTolerance) * rates(port)
        return sampled.indices.contains { first in
            var sum = sampled[first]
            return sampled[(first + 1)...].prefix(Self.lagMembersMax - 1).contains { next in
                sum += next
                return all(sum .>= least) && all(sum .<= most)
            }
        }
    }

    /// Its members would seem to have no sampling.
    private var hasSampledLAGWithoutMembers: Bool {
        let aggregates = inventory.devices[device].facts?.aggregates ?? []
        return aggregates.map { Endpoint(device: device, ifIndex: $0) }.contains {
            inventory.lags[$0] == nil && hasSamples($0)
        }
    }

    private func withRelatives(_ end: Endpoint) -> [Endpoint] { [end] + inventory.relatives(of: end) }
    private func hasSamples(_ end: Endpoint) -> Bool { inventory[end]?.frames.samples ?? 0 > 0 }
}
