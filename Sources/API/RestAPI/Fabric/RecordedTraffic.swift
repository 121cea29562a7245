// The history queries of one fabric health request, and how complete their results are.

internal import Bytes
internal import FabricHealth
internal import FlowLanguage
internal import History
internal import JSON
internal import Queries
internal import QueryDistribution
internal import SFlow
internal import ShardEngine

struct RecordedTraffic {
    private let history: HistoryCoordinator
    private let interval: Range<Int64>
    private var isDisabled = false, isTruncated = false
    /// nil before the first query.
    private var recorded: (seconds: Double, hasGaps: Bool, oneIn: Int)?

    private static let ports = ["null:inputifindex:0", "null:outputifindex:0"], ttl = "null:[or:ipttl:ip6ttl]:-"

    init(_ context: APIContext, _ interval: Range<Int64>) { (history, self.interval) = (context.queries.history, interval) }

    /// nil if the history was not needed.
    var status: JSONValue? {
        guard !isDisabled else {
            let warning = "the history is disabled, so flows, paths and drop reasons are not available: remove --history-memory 0"
            return .members(["enabled": .bool(false), "warning": .string(warning)])
        }
        return recorded.map {
            .members([
                "enabled": .bool(true), "from": .time(interval.lowerBound), "to": .time(interval.upperBound),
                "recordedSeconds": .number($0.seconds), "complete": .bool(!$0.hasGaps && !isTruncated), "oneIn": .count($0.oneIn),
            ])
        }
    }

    /// One row for each key and port, largest first.
    /// - Parameter count: nil for all.
    private mutating func rows(
        _ keys: [String], value: String, filter: String?, dropped: Bool = false, agents: AgentSelector = .all, count: Int? = nil
    ) async throws -> [(fields: [String], place: Place, flow: HistoryFlow)] {
        var query = HistoryFlowsQuery(
            FlowDefinition(keys: keys, value: value, filter: filter, dropped: dropped), agents: agents, interval: interval)
        (query.mode, query.count) = (.ports, count ?? HistoryFlowsQuery.countMax)
        let result: HistoryFlows? = try await readingHistory { [history, query] in
            do { return try await history.flows(query) } catch HistoryError.disabled { return nil }
        }
        guard let result else {
            isDisabled = true
            return []
        }
        if result.isTruncated || count == nil && result.flows.count == query.count { isTruncated = true }
        recorded = (result.seconds, !result.gaps.isEmpty, max(result.oneIn, recorded?.oneIn ?? 1))
        return result.flows.compactMap { flow in
            let fields = flow.key.split(separator: ",", omittingEmptySubsequences: false).map(String.init)
            return fields.count == keys.count ? flow.place.map { (fields, $0, flow) } : nil
        }
    }

    mutating func pathSamples(filter: String) async throws -> [PathSamples] {
        try await rows(RecordedTraffic.ports + ["null:direction:-", RecordedTraffic.ttl], value: "bytes", filter: filter).map {
            PathSamples(
                agent: $0.place.agent, input: UInt32($0.fields[0]) ?? 0, output: UInt32($0.fields[1]) ?? 0,
                isIngress: $0.fields[2] == "ingress",
                ttl: Int($0.fields[3]), bitsPerSecond: 8 * ($0.flow.rate ?? 0), samples: $0.flow.samples)
        }
    }

    mutating func drops(filter: String?) async throws -> [Drop] {
        var drops: [Drop] = []
        for isNotification in [true, false] {
            let keys = RecordedTraffic.ports + ["reason"] + FlowTuple.keys
            for (fields, place, flow) in try await rows(keys, value: "frames", filter: filter, dropped: isNotification) {
                var drop = Drop(
                    agent: place.agent, input: UInt32(fields[0]) ?? 0, output: UInt32(fields[1]) ?? 0, reason: fields[2],
                    flow: FlowTuple(fields.dropFirst(3)))
                if isNotification { drop.notifications = flow.samples } else { drop.packetsPerSecond = flow.rate ?? 0 }
                drops.append(drop)
            }
        }
        return drops
    }

    /// The flows that have at least a twentieth of a member's load; nil without the history.
    mutating func largeFlows(on member: LoadSharingGroup.Member) async throws -> JSONValue? {
        guard let agent = member.location.agent else { return nil }
        let filter = "outputifindex=" + member.ifIndexes.map(String.init).joined(separator: ",")
        let rows = try await rows(FlowTuple.keys, value: "bytes", filter: filter, agents: .listed(addresses: [agent], names: []), count: 40)
        // A flow that is sampled on ingress and on egress has two rows.
        var listed: Set<[String]> = []
        let flows = rows.filter { 8 * ($0.flow.rate ?? 0) >= member.rate / 20 && listed.insert($0.fields).inserted }.map { row in
            var object = FlowTuple(row.fields).json
            object.set("bitsPerSecond", .number(8 * (row.flow.rate ?? 0)))
            return JSONValue.object(object)
        }
        return isDisabled ? nil : .array(flows)
    }

    mutating func sightings(of address: HostAddress) async throws -> [HostObservation] {
        let filter: String
        var wanted: IPAddress?
        switch address {
        case .mac(let mac): filter = "macsource=\(mac)"
        case .ip(let ip): (filter, wanted) = (ip.isIPv6 ? "ip6source=\(ip)" : "(ipsource=\(ip)|arpipsender=\(ip))", ip)
        }
        let source = "null:[or:ipsource:[or:ip6source:arpipsender]]:-"
        let keys = ["macsource", "null:vlan:0", "null:vlansource:0", source, RecordedTraffic.ttl]
        return try await rows(keys, value: "frames", filter: filter + "&direction=ingress").compactMap { fields, place, flow in
            guard let ifIndex = place.ifIndex, let mac = UInt64(fields[0], radix: 16) else { return nil }
            return HostObservation(
                agent: place.agent, ifIndex: ifIndex, mac: MACAddress(mac),
                vlan: fields[1...2].compactMap { UInt16($0) }.first { (1...4094).contains($0) }, address: wanted ?? IPAddress(fields[3]),
                ttl: Int(fields[4]), seen: flow.lastArrival)
        }
    }
}

extension Place {
    /// nil unless the data source is an interface.
    var ifIndex: UInt32? { if case .numbered(let source) = source, source.isInterface { source.index } else { nil } }
}
