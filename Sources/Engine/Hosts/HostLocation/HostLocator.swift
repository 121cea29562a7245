// Picks a host's switch port among all ports that have received its packets. Links are only one clue, so no topology is
// needed.
//
// Without links, a trunk that receives only this host cannot be ruled out, and a hypervisor's port is omitted if most
// of its VMs use other trunks than this one.

package import AgentRecords
package import Bytes

package struct HostPort: Hashable, Sendable {
    package let agent: IPAddress
    package let ifIndex: UInt32
    let leadsToSwitch: Bool

    package init(agent: IPAddress, ifIndex: UInt32, leadsToSwitch: Bool) {
        self.agent = agent
        self.ifIndex = ifIndex
        self.leadsToSwitch = leadsToSwitch
    }
}

package struct HostAttachment: Sendable {
    package let observation: HostObservation
    package let port: HostPort
    /// Whether the MAC address is that of a router in front of the host.
    package let isBehindRouter: Bool

    /// Whether the host may be cabled to the port.
    package var isDirect: Bool { distance == 0 }

    fileprivate var distance: Int { (isBehindRouter ? 2 : 0) + (port.leadsToSwitch ? 1 : 0) }
    fileprivate var mac: MACAddress { observation.key.mac }
    fileprivate var last: Int64 { observation.last }
}

extension HostAttachment {
    /// For a host that is known only by the packets that a port has delivered to it. Its MAC address is 0.
    package init(of address: IPAddress, deliveredAt output: SwitchPort, time: Int64) {
        var key = HostObservation.Key(mac: MACAddress(0), agent: output.agent, source: output.ifIndex)
        key.address = address
        key.evidence = .destination
        self.init(
            observation: HostObservation(key, at: time),
            port: HostPort(agent: output.agent, ifIndex: output.ifIndex, leadsToSwitch: false), isBehindRouter: false)
    }
}

package struct HostLocator: Sendable {
    package typealias Reader = (ObservationFilter, Range<Int64>) async throws -> [HostObservation]

    private let host: ObservationFilter
    private let port: @Sendable (HostObservation.Key) -> HostPort?

    /// Bounds the reads for one host.
    private static let movesMax = 3
    /// If the former port had received the same packets, it would have sampled none of them with a probability of
    /// 0.4 %.
    private static let samplesAfterMove = 8.0
    /// The numbers of other MAC addresses that are followed, of one port and of all.
    private static let witnessesPerPort = 8, witnessesMax = 256
    /// A gateway sends from at least this many times as many addresses as a host behind it.
    private static let gatewayFactor = 4
    /// Samples within this time are simultaneous. Unit: nanoseconds.
    fileprivate static let simultaneity: Int64 = 60_000_000_000
    /// The age added to a tagged observation. Of ports that receive the host within this time, one with tagged frames
    /// is more likely a trunk.
    private static let tagPenalty: Int64 = 20_000_000_000

    /// - Parameter port: the switch port of an observation; nil at a server.
    package init(_ host: ObservationFilter, port: @escaping @Sendable (HostObservation.Key) -> HostPort?) {
        self.host = host
        self.port = port
    }

    /// The host's ports in the interval, and those to which it has moved since it was last seen there. The latest is
    /// first.
    package func locate(in interval: Range<Int64>, reading read: Reader) async throws -> [HostAttachment] {
        var candidates = nearest(try await read(host, interval))
        var gateways: Set<MACAddress> = []
        if let macs = rivalMACs(of: candidates) {
            gateways = self.gateways(among: candidates, try await read(.macs(macs), interval), in: interval)
            candidates.removeAll { gateways.contains($0.mac) }
        }
        var found = try await withoutTrunks(candidates, in: interval, read)
        for _ in 0..<Self.movesMax {
            guard let last = found.map(\.last).max(), last + 1 < interval.upperBound,
                candidates.contains(where: { $0.isDirect && $0.last > last })
            else { break }
            let later = last + 1..<interval.upperBound
            candidates = nearest(try await read(host, later)).filter { $0.isDirect && !gateways.contains($0.mac) }
            let formerRate = found.map(\.observation.samplingRate).max() ?? 1
            let moves = try await withoutTrunks(candidates, in: later, read).filter {
                let rate = Double($0.observation.samplingRate)
                return Double($0.observation.samples) * rate >= Self.samplesAfterMove * max(Double(formerRate), rate)
            }
            guard !moves.isEmpty else { break }
            found += moves
        }
        return latestFirst(found)
    }

    /// The attachments that are closest to the host, the latest first.
    package func nearest(_ observations: [HostObservation]) -> [HostAttachment] {
        let all = attachments(observations)
        let least = all.map(\.distance).min()
        return latestFirst(all.filter { $0.distance == least })
    }

    /// The access port of an IP address that has only one observation, as most have.
    package static func accessPort(ofOnly observation: HostObservation, at port: HostPort) -> HostPort? {
        let isRouted = observation.key.evidence == .routed
        return HostAttachment(observation: observation, port: port, isBehindRouter: isRouted).isDirect ? port : nil
    }

    /// The closest attachments in the directory, without gateways.
    package func nearest(in index: ObservationIndex, during interval: Range<Int64>) -> [HostAttachment] {
        let candidates = nearest(index.matching(host, in: interval))
        guard let macs = rivalMACs(of: candidates) else { return candidates }
        let gateways = gateways(among: candidates, index.matching(.macs(macs), in: interval), in: interval)
        return candidates.filter { !gateways.contains($0.mac) }
    }

    /// nil unless several MAC addresses seem to own the host's IP address.
    private func rivalMACs(of candidates: [HostAttachment]) -> Set<MACAddress>? {
        guard case .address = host, candidates.count > 1 else { return nil }
        let macs = Set(candidates.filter(\.isDirect).map(\.mac))
        return (2...Self.witnessesMax).contains(macs.count) ? macs : nil
    }

    /// A firewall that routes without decrementing the TTL sends from many addresses while their owners do so too.
    /// - Parameter sent: all that the candidates' MAC addresses have sent.
    private func gateways(among candidates: [HostAttachment], _ sent: [HostObservation], in interval: Range<Int64>)
        -> Set<MACAddress>
    {
        let originated = Dictionary(grouping: sent.filter { $0.key.evidence == .initialTTL }, by: \.key.mac)
        let addressCounts = originated.mapValues { Set($0.compactMap(\.key.address)).count }
        func forwards(_ gateway: HostAttachment, for owner: HostAttachment) -> Bool {
            // The history has only the time of the last sample, so a pause of the usual length is no move.
            let isFromHistory = gateway.observation.resumed == gateway.last
            let usualPause = Int64(interval.count) / Int64(max(1, owner.observation.samples))
            let tolerance =
                isFromHistory ? Int64(min(Self.samplesAfterMove * Double(usualPause), Double(Self.simultaneity))) : 0
            let areSimultaneous = owner.last + tolerance >= gateway.observation.resumed
            return areSimultaneous
                && addressCounts[gateway.mac, default: 0] >= Self.gatewayFactor
                    * max(1, addressCounts[owner.mac, default: 0])
        }
        let owners = candidates.prefix(Self.witnessesMax)
        return Set(candidates.filter { one in owners.contains { forwards(one, for: $0) } }.map(\.mac))
    }

    private func attachments(_ observations: [HostObservation]) -> [HostAttachment] {
        // In a search for a MAC address, routed packets show a router's own port.
        let isByIP = if case .address = host { true } else { false }
        return observations.compactMap { observation in
            port(observation.key).map {
                HostAttachment(
                    observation: observation, port: $0, isBehindRouter: isByIP && observation.key.evidence == .routed)
            }
        }
    }

    private func latestFirst(_ attachments: [HostAttachment]) -> [HostAttachment] {
        func rank(_ one: HostAttachment) -> (Int64, IPAddress, UInt32, MACAddress, IPAddress) {
            let key = one.observation.key
            let age = (key.isTagged ? Self.tagPenalty : 0) - one.last
            return (age, one.port.agent, one.port.ifIndex, key.mac, key.address ?? IPAddress(v4: .max))
        }
        return attachments.ordered { rank($0) < rank($1) }
    }

    /// A trunk receives the frames of other ports. Most addresses of a hypervisor with local traffic are at no other
    /// port.
    private func withoutTrunks(
        _ candidates: [HostAttachment], in interval: Range<Int64>, _ read: Reader
    ) async throws -> [HostAttachment] {
        guard Set(candidates.filter(\.isDirect).map(\.port)).count > 1 else { return candidates }
        let ports = ObservationFilter.ports(
            agents: Set(candidates.map(\.port.agent)), inputs: Set(candidates.map(\.observation.key.input)))
        let crowded = crowdedPorts(of: candidates, among: attachments(try await read(ports, interval)))
        let witnesses = Set(Set(crowded.values.joined()).ordered().prefix(Self.witnessesMax))
        guard !witnesses.isEmpty else { return candidates }
        let receivers = Dictionary(grouping: attachments(try await read(.macs(witnesses), interval)), by: \.mac)
        let trunks = crowded.filter { port, macs in
            let elsewhere = macs.count { receivers[$0, default: []].contains { $0.port != port } }
            return elsewhere > 0 && 2 * elsewhere >= macs.count
        }
        return candidates.filter { trunks[$0.port] == nil }
    }

    /// For each port with many more source MAC addresses than another of the host's ports, some of those addresses.
    private func crowdedPorts(of candidates: [HostAttachment], among all: [HostAttachment]) -> [HostPort: [MACAddress]]
    {
        let own = Set(candidates.map(\.mac))
        let neighbors = Dictionary(grouping: all.filter { !own.contains($0.mac) }, by: \.port)
        var others: [HostPort: Set<MACAddress>] = [:]
        for (port, last) in Dictionary(candidates.map { ($0.port, $0.last) }, uniquingKeysWith: max) {
            let here = neighbors[port] ?? []
            let macs = Set(here.map(\.mac))
            // A single host that has long been quiet was plugged in before this one.
            let isPredecessor = macs.count == 1 && here.allSatisfy { $0.last < last - Self.simultaneity }
            others[port] = isPredecessor ? [] : macs
        }
        // The ports of a multihomed hypervisor have about the same number.
        let fewest = 1 + (others.values.map(\.count).min() ?? 0)
        return others.filter { 1 + $0.value.count >= 2 * fewest }
            .mapValues { Array($0.ordered().prefix(Self.witnessesPerPort)) }
    }
}

extension [HostAttachment] {
    /// The ports to which the host was cabled most recently.
    package var accessPorts: Set<HostPort> {
        let direct = filter(\.isDirect)
        let last = direct.map(\.last).max() ?? 0
        return Set(direct.filter { last - $0.last < HostLocator.simultaneity }.map(\.port))
    }
}
