// The leaf–spine fabric on a usual day: its permanent flows, and a steady mesh in place of those that come and go.

extension DemandSimulator {
    /// By the position of a host in its rack.
    private static let services: [(port: UInt16, profile: LoadProfile)] = [
        (443, .office), (443, .office), (2049, .nightly), (5001, .nightly),
    ]
    private static let peersPerHost = 2

    /// - Parameter epoch: the time of the start. Unit: nanoseconds since the Unix epoch.
    package static func fabric(_ configuration: FabricConfiguration, epoch: Int64) throws(FabricConfigurationError)
        -> DemandSimulator
    {
        var fabric = try FabricSimulator(configuration)
        let (nodes, ports, layout) = (fabric.nodes, fabric.ports, fabric.layout)
        func demand(_ flow: SimulatedFlow, bitsPerSecond: Int, _ profile: LoadProfile) -> Demand {
            Demand(
                flow: flow, peakBitsPerSecond: Double(bitsPerSecond), profile: profile,
                hostPorts: (layout.hostPort(flow.sourceHost), layout.hostPort(flow.destinationHost)))
        }

        // The permanent flows begin in the first tick.
        fabric.nextTick()
        var demands = fabric.flows.filter { $0.endTick == .max && !$0.isDenied }.map { flow in
            let milliBitsPerTick = flow.milliPacketsPerTick * flow.frameOctets * 8
            return demand(flow, bitsPerSecond: milliBitsPerTick * FabricSimulator.ticksPerSecond / 1000, .constant)
        }

        // A daily mean is about half of the peak.
        let meshPeak = 2 * configuration.elephants * configuration.elephantBitsPerSecond
        for host in 0..<layout.hostCount {
            let service = services[host % layout.hostsPerLeaf % services.count]
            for peer in 0..<peersPerHost {
                let destination = (host + (peer + 1) * layout.hostsPerLeaf + peer) % layout.hostCount
                var plan = Traffic.Plan(host, destination, Transport.tcp, packetOctets: 1500)
                (plan.sourcePort, plan.destinationPort) = (fabric.traffic.ephemeralPort(), service.port)
                plan.isIPv6 = (host + peer) % 3 == 2
                var flow = fabric.traffic.flow(of: plan)
                flow.hops = layout.hops(of: flow, seed: configuration.seed, avoiding: [])
                let peak = meshPeak / (layout.hostCount * peersPerHost)
                demands.append(demand(flow, bitsPerSecond: peak, service.profile))
            }
        }
        return DemandSimulator(
            nodes: nodes, ports: ports, links: fabric.topology().links, demands: demands, epoch: epoch)
    }
}
