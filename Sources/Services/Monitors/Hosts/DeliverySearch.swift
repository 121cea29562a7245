// Locates hosts by the packets that they receive, for those that send too little to be sampled.

internal import AgentRecords
internal import Bytes
internal import FabricHealth
internal import FlowLanguage
internal import History
internal import HostLocation
internal import HostScans
internal import Labels
internal import PacketCounting
internal import QueryScope

struct DeliverySearch {
    let history: HistoryCoordinator
    /// A survey that is retained during a long scan becomes a second copy of all ports, so it is fetched when needed.
    let survey: @Sendable () async -> FabricSurvey

    /// A port delivers to the end of a tunnel, so this is the outer address.
    private static let address: SampleKey<IPAddress> = .address(of: .destination, in: .first)
    private static let rowsMax = 64_000
    /// The time in which the destinations of a port are counted. Unit: nanoseconds.
    private static let window: Int64 = 300_000_000_000
    /// Those of an MLAG.
    private static let portsPerAddressMax = 2

    /// The latest first.
    func attachments(of address: IPAddress, in interval: Range<Int64>) async throws -> [HostAttachment] {
        let found: [Delivery] = try await deliveries(to: address, in: interval)
        return try await attachments(among: found, until: interval.upperBound)
    }

    /// The attachments of the hosts without labels, the latest first.
    /// - Parameter located: the hosts that have a port, whose labels may not have reached the workers yet.
    func unlabeledAttachments(in interval: Range<Int64>, except located: AccessPorts) async throws -> [HostAttachment] {
        let found: [Delivery] = try await history.unlabeledDeliveries(in: interval)
        return try await attachments(among: found.filter { located[$0.address] == nil }, until: interval.upperBound)
    }

    private func attachments(among deliveries: [Delivery], until end: Int64) async throws -> [HostAttachment] {
        let byPort = Dictionary(grouping: deliveries.filter { !PacketIdentity.isMulticast($0.address) }, by: \.port)
        let hostPorts: [SwitchPort] = byPort.keys.filter(await survey().deliversToHost)
        let ports = try await withFewDestinations(hostPorts, until: end)
        let toHosts = byPort.filter { ports.contains($0.key) && $0.value.count <= Delivery.addressesPerPortMax }
        let byAddress = Dictionary(grouping: toHosts.values.joined(), by: \.address)
        return byAddress.values.filter { $0.count <= Self.portsPerAddressMax }.flatMap(\.self)
            .ordered { ($1.time, $0.port) < ($0.time, $1.port) }
            .map { HostAttachment(of: $0.address, deliveredAt: $0.port, time: $0.time) }
    }

    private func withFewDestinations(_ ports: [SwitchPort], until end: Int64) async throws -> Set<SwitchPort> {
        var query = GroupedQuery(
            by: .switchPort(.outputPort), counting: .distinct(Self.address),
            where: SampleKey.outputPort.isIn(ifIndexes: Set(ports.map(\.ifIndex)).ordered()),
            in: max(0, end - Self.window)..<end)
        query.usesCurrentPorts = true
        query.mode = .sum
        let crowded: [FlowRow<SwitchPort>] = try await history.allRows(of: query, at: ports.map(\.agent)) {
            $0.total > Double(Delivery.addressesPerPortMax)
        }
        return Set(ports).subtracting(crowded.map(\.key))
    }

    private func deliveries(to address: IPAddress, in interval: Range<Int64>) async throws -> [Delivery] {
        let grouping = Grouping(Self.address).followed(by: .switchPort(.outputPort)) { (address: $0, port: $1) }
        var query = GroupedQuery(by: grouping, where: Self.address.equals(address), in: interval)
        query.usesCurrentPorts = true
        query.mode = .sum
        query.countMax = Self.rowsMax
        query.count = Self.rowsMax
        query.needsOther = false
        return try await history.rows(of: query).map { key, flow in
            Delivery(address: key.address, port: key.port, time: flow.lastArrival)
        }
    }
}
