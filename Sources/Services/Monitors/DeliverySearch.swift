// Locates hosts by the packets that they receive, for those that send too little to be sampled.

internal import AgentRecords
internal import Bytes
internal import FabricHealth
internal import FlowLanguage
internal import History
internal import HostLocation
internal import PacketCounting
internal import QueryScope

struct DeliverySearch {
    private struct Delivery {
        let address: IPAddress
        let port: SwitchPort
        let time: Int64
    }

    let history: HistoryCoordinator
    let survey: FabricSurvey

    /// A port delivers to the end of a tunnel, so this is the outer address.
    static let addressKey = PacketKey.destination.required(readsTunnels: false)
    private static let rowsMax = 64_000
    /// A port with more leads to a network.
    private static let addressesPerPortMax = 8
    /// In this time. Unit: nanoseconds.
    private static let window: Int64 = 300_000_000_000
    /// Those of an MLAG.
    private static let portsPerAddressMax = 2

    /// The latest first.
    func attachments(where filter: String, in interval: Range<Int64>) async throws -> [HostAttachment] {
        let byPort = Dictionary(grouping: try await deliveries(where: filter, in: interval), by: \.port)
        let ports = try await withFewDestinations(byPort.keys.filter(survey.deliversToHost), until: interval.upperBound)
        let toHosts = byPort.filter { ports.contains($0.key) && $0.value.count <= Self.addressesPerPortMax }
        let byAddress = Dictionary(grouping: toHosts.values.joined(), by: \.address)
        return byAddress.values.filter { $0.count <= Self.portsPerAddressMax }.flatMap(\.self)
            .ordered { ($1.time, $0.port) < ($0.time, $1.port) }
            .map { HostAttachment(of: $0.address, deliveredAt: $0.port, time: $0.time) }
    }

    private func withFewDestinations(_ ports: [SwitchPort], until end: Int64) async throws -> Set<SwitchPort> {
        let definition = FlowDefinition(
            keys: ["agent", "outputifindex"], value: "count:[\(Self.addressKey)]",
            filter: "outputifindex=" + Set(ports.map { String($0.ifIndex) }).ordered().joined(separator: ","))
        var query = HistoryFlowsQuery(definition, agents: .all, interval: max(0, end - Self.window)..<end)
        query.usesCurrentPorts = true
        query.mode = .sum
        let counts = try await history.allFlows(query, at: ports.map(\.agent)).byPort
        return Set(ports.filter { counts[$0]?[0].total ?? 0 <= Double(Self.addressesPerPortMax) })
    }

    private func deliveries(where filter: String, in interval: Range<Int64>) async throws -> [Delivery] {
        let definition = FlowDefinition(
            keys: [Self.addressKey, "agent", "outputifindex"], value: "frames", filter: filter)
        var query = HistoryFlowsQuery(definition, agents: .all, interval: interval)
        query.usesCurrentPorts = true
        query.mode = .sum
        query.countMax = Self.rowsMax
        query.count = Self.rowsMax
        query.needsOther = false
        return try await history.flows(query).flows.compactMap { flow in
            let values = flow.key.split(separator: ",").map(String.init)
            guard values.count == 3, let address = IPAddress(values[0]), !PacketIdentity.isMulticast(address) else {
                return nil
            }
            guard let agent = IPAddress(values[1]), let ifIndex = UInt32(values[2]) else { return nil }
            return Delivery(address: address, port: SwitchPort(agent, ifIndex), time: flow.lastArrival)
        }
    }
}
