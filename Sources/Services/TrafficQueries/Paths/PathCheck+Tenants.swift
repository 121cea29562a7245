// Limits a verdict to one tenant if several use its addresses, so that it never blames the link of another.

internal import Bytes
internal import FabricHealth
internal import FlowLanguage
internal import History
internal import HostLocation
internal import Labels
internal import QueryScope

extension PathCheck {
    /// - Parameters source, destination: with their locations.
    mutating func checkOneTenant(from source: PathEnd, to destination: PathEnd, _ filter: String?) async throws
        -> (forward: Outcome, reverse: Outcome)
    {
        var (forward, reverse) = try await checkBothDirections(from: source, to: destination, filter)
        var ends: [PacketEnd: PathEnd] = [.source: source, .destination: destination]
        let choice = ends.compactMapValues(\.segment)
        let isPair = source.onlyAddress != nil && destination.onlyAddress != nil
        let hasSeveralVNIs =
            isPair
            && (forward.path.hasSeveralVNIs(from: source.addresses[0])
                || reverse.path.hasSeveralVNIs(from: destination.addresses[0]))
        let mayBeShared = hasSeveralVNIs || ends.values.contains { $0.locations.areInSeveralVLANs }
        guard mayBeShared || !choice.isEmpty, !traffic.isDisabled else { return (forward, reverse) }

        let found = try await traffic.tenants(between: ends, filters: (forward.filter, reverse.filter), survey)
        tenants = found.choices.map { (source.text(in: $0[.source]), destination.text(in: $0[.destination])) }
        guard let selection = found.selection(choice) else {
            let reason = choice.isEmpty ? ambiguity : "No such host was sampled in \(Self.list(choice))"
            forward.verdict.withhold(because: reason)
            reverse.verdict.withhold(because: reason)
            return (forward, reverse)
        }
        for end in PacketEnd.allCases {
            ends[end]?.locations = selection.locations[end] ?? []
            ends[end]?.tenantFilter = selection.filter
        }
        (forward, reverse) = try await checkBothDirections(
            from: ends[.source] ?? source, to: ends[.destination] ?? destination, filter)
        let reason = "Several tenants use these addresses, and the samples on part of the path do not tell them apart"
        if selection.inseparableSenders.contains(.source) { forward.verdict.withhold(because: reason) }
        if selection.inseparableSenders.contains(.destination) { reverse.verdict.withhold(because: reason) }
        return (forward, reverse)
    }

    private var ambiguity: String {
        let example = [tenants.first?.source, tenants.first?.destination].compactMap(\.self).first { $0.contains("@") }
        return "The addresses are ambiguous: \(tenants.count) tenants use them in different VLANs or VNIs; select one"
            + (example.map { ", as in \($0)" } ?? "")
    }

    private static func list(_ choice: PathTenants.Choice) -> String {
        Set(choice.values).ordered().map(\.description).joined(separator: " and ")
    }
}

extension PathEnd {
    fileprivate var onlyAddress: IPAddress? { addresses.count == 1 ? IPAddress(addresses[0]) : nil }

    /// The end as a parameter of a request.
    fileprivate func text(in segment: NetworkSegment?) -> String {
        let shared = onlyAddress ?? locations.first { $0.observation.vlan == segment }?.observation.key.address
        guard let segment, let shared else { return addresses.joined(separator: ",") }
        return QualifiedAddress(shared, in: segment).description
    }
}

extension RecordedTraffic {
    fileprivate mutating func tenants(
        between ends: [PacketEnd: PathEnd], filters: (forward: String, reverse: String), _ survey: FabricSurvey
    ) async throws -> PathTenants {
        var samples: [TenantSamples] = []
        var deliveries: [TenantSamples] = []
        for (sender, receiver, filter) in [
            (PacketEnd.source, PacketEnd.destination, filters.forward), (.destination, .source, filters.reverse),
        ] {
            samples += try await tenantSamples(from: sender, ends[sender]?.addresses ?? [], matching: filter, at: .all)
            let switches = Set(ends[receiver]?.locations.filter(\.isDirect).map(\.port.agent) ?? [])
            guard !switches.isEmpty, let toReceiver = ends[receiver]?.filter(as: .destination) else { continue }
            deliveries += try await tenantSamples(
                from: sender, [], matching: "\(toReceiver)&\(PacketKey.vni.required(readsTunnels: true))!=null",
                at: .listed(addresses: switches, names: []))
        }
        return PathTenants(ends.mapValues(\.locations), samples: samples, deliveries: deliveries, survey)
    }

    /// - Parameter addresses: those of the sender. Its own tunnels are its payload, and say nothing about its tenant.
    private mutating func tenantSamples(
        from sender: PacketEnd, _ addresses: [String], matching filter: String, at agents: AgentSelector
    ) async throws -> [TenantSamples] {
        let readsTunnels = await history.readsTunnels
        let frames = ["macsource", "vlan", "macsource.1"].map { "null:\($0):\(PacketKey.absent)" }
        let tunnel = [PacketKey.vni, .ttl, .tunnelSource].map { $0.optional(readsTunnels: readsTunnels) }
        func mac(_ text: String) -> MACAddress? { UInt64(text, radix: 16).map { MACAddress($0) } }
        let rows = try await rows(Self.ports + frames + tunnel, value: "frames", filter: filter, agents: agents)
        return rows.map { fields, place, _ in
            var samples = TenantSamples(sender: sender, agent: place.agent)
            samples.input = UInt32(fields[0]) ?? 0
            samples.output = UInt32(fields[1]) ?? 0
            samples.mac = mac(fields[2])
            samples.tag = UInt32(fields[3]).flatMap { NetworkSegment(.vlan, $0) }
            guard !addresses.contains(fields[7]) else { return samples }
            samples.innerMAC = mac(fields[4])
            samples.vni = UInt32(fields[5]).flatMap { NetworkSegment(.vni, $0) }
            samples.ttl = Int(fields[6])
            return samples
        }
    }
}
