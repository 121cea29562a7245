// Checks the network between two hosts, in both directions.

internal import Bytes
package import FabricHealth
package import FlowLanguage
internal import History
internal import HostLocation
package import Labels
package import Monitors

package struct PathEnd: Sendable {
    package let name: String?
    /// Addresses or prefixes; none for any.
    package let addresses: [String]
    /// Selects one of the tenants that use the address.
    package var segment: NetworkSegment?
    var locations: [HostAttachment] = []
    /// Rejects the packets that other tenants send from the same address.
    var tenantFilter: SampleFilter?
    /// Says which addresses were not located.
    fileprivate var unchecked: [String] = []

    package init(name: String? = nil, addresses: [String] = []) {
        self.name = name
        self.addresses = addresses
    }

    func filter(as end: PacketEnd) -> SampleFilter? { addresses.isEmpty ? nil : .has(addresses, at: end) }
}

package struct PathCheck {
    package struct Outcome {
        package internal(set) var verdict: PathVerdict
        package let path: FlowPath
        package let filter: SampleFilter
    }

    private struct Direction {
        let from: PathEnd, to: PathEnd
        let condition: SampleFilter?

        var filter: SampleFilter {
            .all(
                [from.filter(as: .source), to.filter(as: .destination), from.tenantFilter, condition].compactMap(\.self)
            )
        }
    }

    package var traffic: RecordedTraffic
    /// The source and the destination of each tenant, if several use the addresses of the last run.
    package internal(set) var tenants: [(source: String, destination: String)] = []
    private let ports: PortCheck
    private let directory: HostMonitor

    /// Number of a host's addresses that a verdict locates: the NICs of a GPU server.
    private static let locatedMax = 8

    package init(_ ports: PortCheck, _ directory: HostMonitor) async {
        self.ports = ports
        self.directory = directory
        traffic = RecordedTraffic(ports.reader, ports.interval)
    }

    private var reader: TrafficReader { ports.reader }
    var survey: FabricSurvey { ports.survey }
    private var interval: Range<Int64> { traffic.interval }

    package mutating func run(from source: PathEnd, to destination: PathEnd, filter: SampleFilter?) async throws -> (
        forward: Outcome, reverse: Outcome
    ) {
        var filter = filter
        if let given = filter {
            filter = given.followingTunnels(between: [.source: source.addresses, .destination: destination.addresses])
        }
        return try await checkOneTenant(from: try await located(source), to: try await located(destination), filter)
    }

    mutating func checkBothDirections(from source: PathEnd, to destination: PathEnd, _ filter: SampleFilter?)
        async throws
        -> (forward: Outcome, reverse: Outcome)
    {
        let there = Direction(from: source, to: destination, condition: filter)
        let back = Direction(from: there.to, to: there.from, condition: filter?.mirrored)
        try await traffic.scanPaths(filters: [there.filter, back.filter])
        let forward = try await check(there)
        let reverse = try await check(back)
        // The responses of RoCE and VXLAN have the same destination port.
        let lacksResponses = filter != nil && forward.verdict.hasHops && !reverse.verdict.hasHops
        guard lacksResponses, !source.addresses.isEmpty, !destination.addresses.isEmpty else {
            return (forward, reverse)
        }
        let all = try await check(
            Direction(from: back.from, to: back.to, condition: nil),
            unchecked: ["No response matches the filter, so this is the path of all return traffic"])
        return (forward, all)
    }

    /// Includes the five minutes before the interval, in case the host has been cut off since.
    private func located(_ end: PathEnd) async throws -> PathEnd {
        var end = end
        var traffic = RecordedTraffic(
            reader, max(0, interval.lowerBound - 300_000_000_000)..<interval.upperBound)
        let addresses = end.addresses.compactMap { IPAddress($0) }
        let sampled = await directory.read { table in
            addresses.filter { table[$0]?.sampledAddresses.contains($0) == true }
        }
        // Other addresses take a scan each. The first may be that of a management interface.
        let located = sampled.isEmpty ? addresses.prefix(2) : sampled.prefix(Self.locatedMax)
        for address in located {
            end.locations += try await traffic.locations(of: .address(address), in: directory, survey)
        }
        // A named host has addresses that it never uses in the fabric.
        let relevantCount = end.name == nil ? addresses.count : sampled.count
        if located.count < relevantCount {
            end.unchecked = ["The ports of only \(located.count) of \(relevantCount) addresses were looked up"]
        }
        return end
    }

    private mutating func check(_ direction: Direction, unchecked: [String] = []) async throws -> Outcome {
        let ends = (direction.from.locations + direction.to.locations).map(\.port.agent)
        let filter = direction.filter
        let path = try await traffic.path(filter: filter, ends: ends, survey)
        var verdict = PathVerdict(
            path, source: direction.from.locations, destination: direction.to.locations, during: interval)
        if let agent = verdict.deadEnd { verdict.nestedTunnel = try await traffic.nestedTunnel(of: path, at: agent) }
        try await ports.run(on: &verdict, filter: filter)
        verdict.unchecked += unchecked + direction.from.unchecked + direction.to.unchecked
        if !traffic.isComplete, !path.isTruncated {
            verdict.unchecked.append("The history does not cover all traffic of this interval")
        }
        verdict.unchecked += traffic.recordingCaveats.compactMap { $0.text(about: "interval") }
        return Outcome(verdict: verdict, path: path, filter: filter)
    }

    package func conclusion(_ forward: PathVerdict, _ reverse: PathVerdict) -> (PathVerdict.Status, String) {
        if traffic.isDisabled { return (forward.status, "The history is disabled, so the path is unknown") }
        if reverse.isWorse(than: forward) {
            return (.problem, "\(reverse.summary) (return path)")
        }
        return switch (forward.status, reverse.status) {
        case (.ok, .unknown) where reverse.hasGap: (.unknown, "\(reverse.summary) (return path)")
        case (.ok, .unknown): (.ok, "\(forward.summary); the return path could not be checked")
        case (.unknown, .ok): (.unknown, "\(forward.summary); no loss or congestion found on the return path")
        default: (forward.status, forward.summary)
        }
    }
}
