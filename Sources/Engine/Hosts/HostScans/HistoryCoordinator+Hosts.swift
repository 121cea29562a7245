// Reads observations of hosts: all new ones for the directory, or selected ones for what the directory does not cover.

package import Bytes
internal import FlowLanguage
package import History
package import HostLocation
internal import QueryScope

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
        switch filter {
        case .address(let address):
            return try await observations(ofSource: address, in: interval)
        case .macs(let macs):
            return try await observations(
                where: SampleKey.mac(of: .source).isIn(Array(macs)).and(.isIngress), in: interval)
        case .ports(let agents, let inputs):
            let isAtInput: SampleFilter? = inputs.contains(0) ? nil : SampleKey.inputPort.isIn(ifIndexes: Array(inputs))
            return try await observations(
                where: SampleFilter.isIngress.and(isAtInput), address: .withoutAddress,
                at: .listed(addresses: agents, names: []), in: interval)
        case .adapters(let macs):
            return try await observations(ofAdapters: macs.ordered(), in: interval)
        }
    }

    private func observations(ofSource address: IPAddress, in interval: Range<Int64>) async throws
        -> RecordedObservations
    {
        var key: SampleKey<IPAddress> = .address(of: .source, IPVersion(of: address))
        var isSender: SampleFilter = key.equals(address)
        if !address.isIPv6 {
            // ARP fields have no columns, so the cheaper comparisons come first.
            isSender = isSender.or(SampleKey.ttl(in: .first).isMissing.and(SampleKey.arpSender.equals(address)))
            key = .first(of: [key, .arpSender])
        }
        let found = try await observations(where: isSender.and(.isIngress), address: key, in: interval)
        guard found.all.isEmpty else { return found }
        // A guest whose hypervisor adds the tunnel.
        let inner: SampleKey<IPAddress> = .address(of: .source, in: .inner)
        return try await observations(where: inner.equals(address).and(.isIngress), address: inner, in: interval)
    }

    private func observations(ofAdapters macs: [MACAddress], in interval: Range<Int64>) async throws
        -> RecordedObservations
    {
        var result = RecordedObservations()
        for first in stride(from: 0, to: macs.count, by: Self.macsPerQuery) {
            let batch: [MACAddress] = Array(macs[first...].prefix(Self.macsPerQuery))
            for end in PacketEnd.allCases {
                let outermost: SampleKey<IPAddress> = .byOutermostVersion { .address(of: end, $0) }
                let isAdapter: SampleFilter = SampleKey.mac(of: end).isIn(batch)
                result.merge(try await observations(of: end, where: isAdapter, address: outermost, in: interval))
            }
        }
        return result
    }

    private func observations(
        of end: PacketEnd = .source, where filter: SampleFilter, address: SampleKey<IPAddress> = .sender,
        at agents: AgentSelector = .all, in interval: Range<Int64>
    ) async throws -> RecordedObservations {
        let grouping = SampledHost.grouping(of: end, address: address)
        var query = GroupedQuery(by: grouping, where: filter, at: agents, in: interval)
        query.usesCurrentPorts = true
        query.mode = .ports
        query.countMax = Self.observationsPerQuery
        query.count = Self.observationsPerQuery
        let result = try await flows(query)
        return RecordedObservations(
            all: query.rows(in: result).compactMap { $0.key.observation(in: $0.flow) }, gaps: result.gaps,
            seconds: result.seconds, oneIn: result.oneIn,
            isTruncated: result.isTruncated || result.flows.count == query.count)
    }
}

extension SampleKey<IPAddress> {
    fileprivate static var sender: Self {
        .first(of: [.address(of: .source, .v4), .address(of: .source, .v6), .arpSender])
    }

    /// For a query without IP addresses, of which a router has any number. It adds no rows, and is read as nil.
    fileprivate static var withoutAddress: Self { SampleKey<MACAddress>.mac(of: .source).reading(as: IPAddress.self) }
}
