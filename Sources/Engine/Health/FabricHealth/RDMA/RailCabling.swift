// Finds NICs that are cabled to another rail's leaf. In a rail-optimized fabric, all NICs of a leaf have the same
// position in their hosts, so the majority defines the leaf's rail. Other fabrics have no such majority.

internal import AgentRecords
internal import Bytes

struct RailCabling: Sendable {
    private struct Cable {
        /// The position is that among the host's adapters, by ifIndex.
        let nic: Endpoint, position: Int
        let port: Endpoint
    }

    /// The result of each switch port whose NIC and rail are known.
    private var results: [SwitchPort: CheckResult] = [:]

    var problems: [FabricProblem] { results.values.compactMap(\.problem) }

    func check(_ port: SwitchPort, since start: Int64) -> CheckResult {
        if case .healthy = results[port] { .healthy(since: start) } else { results[port] ?? .unknown }
    }

    init() {}

    init(_ survey: FabricSurvey) {
        let cables = RailCabling.cables(in: survey)
        let railOfLeaf = Dictionary(grouping: cables, by: \.port.device).compactMapValues { cables in
            Dictionary(grouping: cables, by: \.position).first {
                $0.value.count >= 2 && 5 * $0.value.count > 3 * cables.count
            }?.key
        }
        let rails = Set(railOfLeaf.values).ordered()
        for cables in Dictionary(grouping: cables.filter { railOfLeaf[$0.port.device] != nil }, by: \.nic.device).values
        {
            let ordered = cables.map { (position: $0.position, rail: railOfLeaf[$0.port.device] ?? 0) }.ordered {
                $0 < $1
            }
            // Another adapter in a host shifts the positions of its NICs, but does not change their order.
            let isInOrder = zip(ordered, ordered.dropFirst()).allSatisfy {
                $0.position == $1.position || $0.rail < $1.rail
            }
            let matching = Set(ordered.filter { $0.position == $0.rail }.map(\.position))
            for cable in cables {
                let key: SwitchPort = survey.inventory.switchPort(cable.port)
                guard !isInOrder, !matching.contains(cable.position), let own = rails.firstIndex(of: cable.position),
                    let other = railOfLeaf[cable.port.device].flatMap(rails.firstIndex)
                else {
                    results[key] = .healthy(since: survey.graph.time)
                    continue
                }
                let port = survey.inventory.location(cable.port)
                let nic = survey.inventory.location(cable.nic)
                var problem = FabricProblem(
                    .railMismatch, .warning, at: port, start: survey.graph.time,
                    "Interface \(nic.port ?? "") of \(nic.node) is cabled to \(port), a leaf of another rail",
                    evidence: ["rail": Double(own), "leafRail": Double(other)])
                problem.peer = nic
                problem.subjects = [Subject.cabling("of host \(nic.node)")]
                results[key] = .failing(problem).continuing(survey.rails.results[key])
            }
        }
    }

    private static func cables(in survey: FabricSurvey) -> [Cable] {
        let devices = survey.inventory.devices
        var nics: [MACAddress: (nic: Endpoint, position: Int)] = [:]
        var cables: [Cable] = []
        for (index, device) in devices.enumerated() where device.hasNICs {
            for (position, adapter) in device.adapters.ordered(by: { $0.ifIndex < $1.ifIndex }).enumerated().reversed()
            {
                nics[adapter.mac] = (Endpoint(device: index, ifIndex: adapter.ifIndex), position)
            }
        }
        for (index, device) in devices.enumerated() where !device.isHost {
            for port in device.ports where port.frames.traits.contains(.rdma) && port.counters.status == .up {
                let end = Endpoint(device: index, ifIndex: port.ifIndex)
                // A cable may have been moved while the port was down.
                guard port.frames.samples >= 2,
                    !port.counters.hasChanged || port.frames.seen > port.counters.statusSince,
                    survey.link(at: end)?.peer.map({ devices[$0.device].hasNICs }) ?? true,
                    let found = nics[port.frames.pair.remote]
                else { continue }
                cables.append(Cable(nic: found.nic, position: found.position, port: end))
            }
        }
        return cables
    }
}

extension DeviceState {
    /// Whether it may be a GPU server. Those have too many ports to be recognized as servers until they sample a
    /// packet.
    var hasNICs: Bool { isHost || !adapters.isEmpty && ports.allSatisfy { $0.frames.samples == 0 && !$0.isOutput } }
}
