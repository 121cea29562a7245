// Reads observations of hosts: all new ones for the directory, or selected ones for what the directory does not cover.

internal import AgentRecords
package import Bytes
internal import FlowLanguage
package import History
package import HostLocation
internal import Packets
internal import QueryScope
internal import SFlow

package struct RecordedObservations: Sendable {
    package var all: [HostObservation] = []
    package var gaps: [HistoryGap] = []
    /// The part of the interval for which anything was recorded.
    package var seconds = 0.0
    /// The coarsest downsampling.
    package var oneIn = 1
    package var isTruncated = false
    /// Whether a worker had more observations than fit into a response. A shorter interval may be complete.
    package var hasFullResponse = false

    /// - Parameter other: of the same interval.
    fileprivate mutating func merge(_ other: RecordedObservations) {
        all += other.all
        if gaps.isEmpty { gaps = other.gaps }
        seconds = max(seconds, other.seconds)
        oneIn = max(oneIn, other.oneIn)
        isTruncated = isTruncated || other.isTruncated
    }
}

extension HistoryCoordinator {
    /// Keeps a filter below its size limit.
    private static let macsPerQuery = 4_000
    private static let observationsPerQuery = 64_000

    /// The sources of all packets that no router has forwarded, and all addresses that go with the NICs of servers.
    /// - Parameters:
    ///   - counted: other samples contribute only their times.
    ///   - bytesMax: a coarser tier is read if the interval has more bytes of datagrams. At least the usual budget.
    package func hostObservations(
        in interval: Range<Int64>, counted: Range<Int64>, serverMACs: Set<MACAddress>, bytesMax: Int
    ) async throws -> RecordedObservations {
        let survey = SurveyRequest(agents: .all, interval: interval, reading: .datagrams)
        let macs = serverMACs.map(\.bits)
        do {
            // The directory runs one scan at a time, and must neither take the slot of a user's query nor wait for one.
            let plan = try await plan(survey, isExact: false, costMax: max(bytesMax, ScanPlan.costMax))
            var result = RecordedObservations()
            let report = try await plan.scan {
                HostObservationsRequest(selection: $0, counted: counted, serverMACs: macs)
            } merge: {
                result.all += $0
                if $0.count == HostObservationsRequest.countMax { result.hasFullResponse = true }
            }
            result.gaps = plan.unrecorded(in: interval, unreadable: report.unreadable)
            result.oneIn = max(1, report.coarsest)
            result.isTruncated = report.isTruncated
            return result
        } catch HistoryError.unsupported {
            // Earlier releases have only queries for flows.
            let ttls = InitialTTL.values.map(String.init).joined(separator: ",")
            var result = try await observations(where: "or:ipttl:ip6ttl=\(ttls)", in: interval)
            result.merge(try await hostObservations(.adapters(serverMACs), in: interval))
            return result
        }
    }

    /// Only what is known about the interval, without a scan.
    package func recording(of interval: Range<Int64>) async throws -> RecordedObservations {
        let plan = try await plan(SurveyRequest(agents: .all, interval: interval, reading: .datagrams), isExact: true)
        let coverage = plan.coverage(try Steps(interval, step: nil), unreadable: Intervals())
        return RecordedObservations(gaps: coverage.gaps, seconds: coverage.seconds)
    }

    /// Includes routed packets. A long interval is downsampled.
    package func hostObservations(
        _ filter: ObservationFilter, in interval: Range<Int64>
    ) async throws -> RecordedObservations {
        func list(_ values: some Sequence<some CustomStringConvertible>) -> String {
            values.map { $0.description }.joined(separator: ",")
        }
        switch filter {
        case .address(let ip):
            // ARP fields have no columns, so the cheaper comparisons come first.
            let arp = "or:ipttl:ip6ttl=null&arpipsender=\(ip)"
            let condition = ip.isIPv6 ? "ip6source=\(ip)" : "(ipsource=\(ip)|\(arp))"
            let key = ip.isIPv6 ? "ip6source" : "or:ipsource:arpipsender"
            let found = try await observations(where: "\(condition)&direction=ingress", addressKey: key, in: interval)
            guard found.all.isEmpty, await readsTunnels else { return found }
            // A guest whose hypervisor adds the tunnel.
            let inner = PacketKey.source.required(readsTunnels: true)
            return try await observations(where: "\(inner)=\(ip)&direction=ingress", addressKey: inner, in: interval)
        case .macs(let macs):
            return try await observations(where: "macsource=\(list(macs))&direction=ingress", in: interval)
        case .ports(let agents, let inputs):
            let condition = "direction=ingress" + (inputs.contains(0) ? "" : "&inputifindex=\(list(inputs))")
            // Without IP addresses, of which a router has any number.
            return try await observations(
                where: condition, addressKey: "macsource", at: .listed(addresses: agents, names: []), in: interval)
        case .adapters(let macs):
            let macs = macs.ordered()
            var result = RecordedObservations()
            for first in stride(from: 0, to: macs.count, by: Self.macsPerQuery) {
                for side in PacketEnd.allCases {
                    let condition = "mac\(side.rawValue)=\(list(macs[first...].prefix(Self.macsPerQuery)))"
                    let outermost = "if:[first:stack:.:ip:ip6]:ip:ip\(side.rawValue):ip6\(side.rawValue)"
                    result.merge(
                        try await observations(of: side, where: condition, addressKey: outermost, in: interval))
                }
            }
            return result
        }
    }

    private func observations(
        of side: PacketEnd = .source, where filter: String, addressKey: String = "or:ipsource:ip6source:arpipsender",
        at agents: AgentSelector = .all, in interval: Range<Int64>
    ) async throws -> RecordedObservations {
        let tunnelSource = PacketKey.tunnelSource.required(readsTunnels: await readsTunnels)
        let details = ["or:ipttl:ip6ttl", "direction", "inputifindex", "vlan", "vlansource", tunnelSource]
        let optionalKeys = [addressKey] + (side == .source ? details : [])
        let keys = ["mac\(side.rawValue)"] + optionalKeys.map { "null:[\($0)]:-" }
        let definition = FlowDefinition(keys: keys, value: "frames", filter: filter, dropped: false)
        var query = HistoryFlowsQuery(definition, agents: agents, interval: interval)
        query.usesCurrentPorts = true
        query.mode = .ports
        query.countMax = Self.observationsPerQuery
        query.count = Self.observationsPerQuery
        let result = try await flows(query)
        return RecordedObservations(
            all: result.flows.compactMap { observation(in: $0, of: side, keyCount: keys.count) }, gaps: result.gaps,
            seconds: result.seconds, oneIn: result.oneIn,
            isTruncated: result.isTruncated || result.flows.count == query.count)
    }

    private func observation(in flow: HistoryFlow, of side: PacketEnd, keyCount: Int) -> HostObservation? {
        let fields = flow.key.split(separator: ",").map(String.init)
        guard fields.count == keyCount, let place = flow.place, let mac = UInt64(fields[0], radix: 16) else {
            return nil
        }
        var key = HostObservation.Key(mac: MACAddress(mac), agent: place.agent, source: 0)
        key.address = IPAddress(fields[1]).flatMap(FrameAddresses.specified)
        key.evidence = .destination
        if side == .source {
            let vlans = fields[5...6].map { UInt32($0).flatMap(FrameAddresses.vlan(_:)) }
            let isEncapsulated = key.address != nil && IPAddress(fields[7]) ?? key.address != key.address
            key.evidence = isEncapsulated ? .routed : HostObservation.Evidence(ttl: UInt8(fields[2]))
            key.isIngress = fields[3] == "ingress"
            key.input = UInt32(fields[4]) ?? 0
            key.isTagged = vlans[0] != nil
            key.vlan = vlans[0] ?? vlans[1]
            if case .numbered(let source) = place.source, source.isInterface { key.source = source.index }
        }
        let rate = UInt32(exactly: (flow.total / Double(max(1, flow.samples))).rounded()) ?? .max
        return HostObservation(key, at: flow.lastArrival, samples: UInt32(clamping: flow.samples), samplingRate: rate)
    }
}
