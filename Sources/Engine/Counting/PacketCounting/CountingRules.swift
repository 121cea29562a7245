// The rules that decide for each sample whether it counts. None counts at a transit port. Elsewhere the most specific
// rule applies: that for its source at its port, for its port, for its agent, or for its class. An ordinary routed
// fabric of any size needs only the last kind.

package import Bytes
package import Wire

package struct CountingRules: Equatable, Sendable {
    package struct Selector: Hashable, Comparable, Sendable {
        package let classNumber: Int
        /// nil for any.
        package var port: UInt64?
        package var source: UInt32?

        package init(classNumber: Int, port: UInt64? = nil, source: UInt32? = nil) {
            self.classNumber = classNumber
            self.port = port
            self.source = source
        }

        /// One word takes a third of the time of five values.
        package func hash(into hasher: inout Hasher) {
            hasher.combine((port ?? 0) ^ UInt64(source ?? 0) << 32 ^ UInt64(classNumber) << 27)
        }

        package static func < (a: Selector, b: Selector) -> Bool {
            func key(_ one: Selector) -> (Int, Int, UInt64, Int) {
                (one.classNumber, one.port == nil ? 0 : 1, one.port ?? 0, one.source.map(Int.init) ?? -1)
            }
            return key(a) < key(b)
        }
    }

    /// The rules that are specific to one agent. Scans use ``AgentRules``.
    package struct Exceptions: Sendable {
        var verdicts: [Selector: CountingVerdict] = [:]
        var doubledHairpins: [UInt64] = []
        var transitPorts: [UInt32] = []

        package func isSampledTwice(at ingressPort: IngressPort, output: UInt32) -> Bool {
            ingressPort.isHairpin(output: output) && doubledHairpins.contains(ingressPort.port)
        }
    }

    /// See ``TransitPorts``.
    package var transitPorts = PortsByAgent()
    /// Whether some packets seem to have other addresses after the port at which they count.
    package var hasAddressTranslation = false
    /// Whether some packets count inside a tunnel, and others before it, so that outer addresses depend on the port.
    package var hasPartialTunnels = false
    package var egressOnlyPorts = EgressOnlyPorts()
    package var localNetworks: Set<UInt32> = []
    /// The subnets of `localNetworks` that are not local. The size of the evidence bounds their number.
    package var foreignSubnets: Set<UInt32> = []
    package var byClass = TrafficClass.all.map(\.presumedVerdict)
    package var byAgent: [IPAddress: [Selector: CountingVerdict]] = [:]
    /// The ports that sample in both directions, and return packets to where they came from.
    package var doubledHairpins: [IPAddress: [UInt64]] = [:]

    /// These bound the encoded rules at about 800 kB, and a few bytes for each port with hairpins and foreign subnet.
    package static let exceptionsMax = 30_000
    package static let localNetworksMax = 32_768
    /// A smaller share of uncertain packets gets no rule of its own.
    package static let resolution = 0.015

    package init() {}

    package var hasTransitPorts: Bool { !transitPorts.ifIndexes.isEmpty }

    /// Every sample counts, as for drop notifications.
    package static var countingAll: CountingRules {
        var rules = CountingRules()
        rules.byClass = TrafficClass.all.map { _ in .first }
        return rules
    }

    /// For samples of which nothing is known.
    package static var unknown: CountingRules {
        var rules = CountingRules()
        rules.byClass = TrafficClass.all.map { $0.origin == .attached ? .probablyFirst : .probablyRepeated }
        return rules
    }

    package func exceptions(of agent: IPAddress) -> Exceptions {
        var exceptions = Exceptions()
        exceptions.verdicts = byAgent[agent] ?? [:]
        exceptions.doubledHairpins = doubledHairpins[agent] ?? []
        exceptions.transitPorts = transitPorts[agent]
        return exceptions
    }

    package func verdict(for packet: PacketIdentity, at ingressPort: IngressPort, _ exceptions: Exceptions)
        -> CountingVerdict
    {
        if let input = ingressPort.input, exceptions.transitPorts.includes(input) { return .repeated }
        let verdict = mostSpecificRule(for: packet, at: ingressPort, exceptions)
        return packet.isMulticast ? verdict.forMulticast(at: ingressPort) : verdict
    }

    package func trafficClass(of packet: PacketIdentity, _ sampling: IngressPort.Sampling) -> TrafficClass {
        TrafficClass(of: packet, sampling, localNetworks: localNetworks, foreignSubnets: foreignSubnets)
    }

    private func mostSpecificRule(for packet: PacketIdentity, at ingressPort: IngressPort, _ exceptions: Exceptions)
        -> CountingVerdict
    {
        let number = trafficClass(of: packet, ingressPort.sampling).number
        guard !exceptions.verdicts.isEmpty else { return byClass[number] }
        return exceptions.verdicts[Selector(classNumber: number, port: ingressPort.port, source: packet.source)]
            ?? exceptions.verdicts[Selector(classNumber: number, port: ingressPort.port)]
            ?? exceptions.verdicts[Selector(classNumber: number)]
            ?? byClass[number]
    }
}

extension CountingRules.Selector: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(classNumber)
        writer.write(port)
        writer.write(source)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(classNumber: try reader.value(), port: try reader.value(), source: try reader.value())
        guard TrafficClass.all.indices.contains(classNumber) else { throw reader.fault(.badValue) }
    }
}

// This encoding is stored, with its tags.
extension CountingRules: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(localNetworks.ordered())
        writer.write(byClass)
        writer.write(byAgent)
        writer.write(doubledHairpins)
        writer.write(foreignSubnets.ordered())
        if hasTransitPorts { writer.write(transitPorts, tag: .transitPorts) }
        writer.write(flag: hasAddressTranslation, tag: .hasAddressTranslation)
        if !egressOnlyPorts.isEmpty { writer.write(egressOnlyPorts, tag: .egressOnlyPorts) }
        writer.write(flag: hasPartialTunnels, tag: .hasPartialTunnels)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        localNetworks = Set(try reader.value([UInt32].self))
        byClass = try reader.value()
        byAgent = try reader.value()
        doubledHairpins = try reader.value()
        foreignSubnets = Set(try reader.value([UInt32].self))
        transitPorts = try reader.value(PortsByAgent.self, tag: .transitPorts) ?? PortsByAgent()
        hasAddressTranslation = try reader.flag(tag: .hasAddressTranslation)
        egressOnlyPorts = try reader.value(EgressOnlyPorts.self, tag: .egressOnlyPorts) ?? EgressOnlyPorts()
        hasPartialTunnels = try reader.flag(tag: .hasPartialTunnels)
        guard byClass.count == TrafficClass.all.count else { throw reader.fault(.badValue) }
    }
}

extension CountingRules {
    /// - Parameter moves: the new address for each old one.
    func readdressed(_ moves: [IPAddress: IPAddress]) -> CountingRules {
        var rules = self
        for old in moves.keys {
            rules.transitPorts.ifIndexes[old] = nil
            rules.egressOnlyPorts.inputs.ifIndexes[old] = nil
            rules.egressOnlyPorts.outputs.ifIndexes[old] = nil
            rules.byAgent[old] = nil
            rules.doubledHairpins[old] = nil
        }
        for (old, new) in moves {
            rules.transitPorts.ifIndexes[new] = transitPorts.ifIndexes[old]
            rules.egressOnlyPorts.inputs.ifIndexes[new] = egressOnlyPorts.inputs.ifIndexes[old]
            rules.egressOnlyPorts.outputs.ifIndexes[new] = egressOnlyPorts.outputs.ifIndexes[old]
            rules.byAgent[new] = byAgent[old]
            rules.doubledHairpins[new] = doubledHairpins[old]
        }
        return rules
    }
}
