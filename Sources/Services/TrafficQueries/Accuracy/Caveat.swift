// Why a result about traffic may be too low or too high. Every route states the same ones.

package import AgentCoverage
package import AgentRecords
package import Bytes
internal import FlowLanguage
package import History
package import PacketCounting
package import QueryScope

package enum Caveat: Sendable {
    case lostSamples(share: Double, [CoverageGap])
    case missingShards
    case unsampled(UnsampledTraffic.Cause)
    case samplingMismatch
    /// The agents whose samples have no output port, by which the query selects.
    case missingOutputs([IPAddress])
    case unobservedExit(NetworkLocation)
    case coarseSteps(period: String)
    case proratedSummary
    case omittedFlows(below: Double)
    case nothingFound(below: Double?)
    case selectedByVolume
    case unsupportedStatistic
    case onlyRepeats
    /// The default mode has replaced `dedup`, which would miss the packets.
    case busiestLocation
    case downsampledCounts
    case missingPayload
    case unknownRoles
    case repeatedPackets
    case translatedPackets
    case defaultTooHigh
    case roughRows
    case missingPorts(cause: String)
    case unreadData(reason: String)
    case sharedAddress(example: IPAddress)

    // JSON responses have members for these.
    case gaps(count: Int, last: String)
    case downsampled(oneIn: Int)
    case truncated
    case summaries(period: String)

    // These follow from the query and the configuration.
    case unknownEdgePorts
    case flowNeedsTopology(String)
    case modeNeedsTopology(HistoryFlowsQuery.Mode)
    case partialTopology
    case lagOverlap
    case forwardingLoop
    case sharedHost
    case staleRoutes(neighbor: String)

    package var text: String {
        switch self {
        case .lostSamples(let share, let gaps):
            "values are lower bounds: the \(Self.lossText(share)) (\(gaps.text() ?? "datagrams or samples were lost"))"
        case .missingShards: "values may be too low: the history of some shards is missing; see gaps"
        case .unsampled(.switches(let agents)):
            "values may be too low: \(Self.list(agents)) forwarded traffic but sent no packet samples"
        case .unsampled(.lateSwitches(let agents)):
            "values may be too low: \(Self.list(agents)) forwarded traffic before sampling began"
        case .unsampled(.ports(_, let port)):
            "values may be too low: ports without sampling, such as \(port), forwarded traffic; "
                + "enable sampling there, or add their links to the topology"
        case .unsampled(.imbalance(let imbalance)):
            "values may be too low: \(imbalance.example) exchanged traffic with ports without sampling; "
                + "sample all ports of that switch, or both directions"
        case .samplingMismatch:
            "values may be wrong at ports whose samples disagree with their counters; "
                + "see /fabric/problems/json?kind=sampling_mismatch"
        case .missingOutputs(let agents):
            "values may be too low: the samples of \(Self.list(agents)) have no output port; "
                + "enable egress sampling, or use the port counters"
        case .unobservedExit(let port):
            "values may be too low: no sample shows the packets that \(port) sends; "
                + "sample that port on egress, or all ports of its switch"
        case .coarseSteps(let period):
            "the step cannot be honored: some points are means of \(period) summaries, so peaks are too low"
        case .proratedSummary: "a part of a summary's period is estimated, at an end of the interval or a shard's move"
        case .omittedFlows(let bound): "summaries may omit flows with a total below \(Self.integer(bound))"
        case .nothingFound(let bound):
            "nothing was found, but the data is incomplete: the total "
                + (bound.map { "is below \(Self.integer($0)) with 95 % confidence" } ?? "is unknown")
        case .selectedByVolume:
            "there are too many flows to compute this value for all, so a smaller flow with a larger value may be missing"
        case .unsupportedStatistic: "some values are unknown: the samples are too sparse for this statistic"
        case .onlyRepeats: "samples match only after the port at which their packets count"
        case .busiestLocation:
            "values may be too low: packets match only after the port at which they count, "
                + "so each flow is measured where it is largest"
        case .downsampledCounts: "counts of distinct values may be too low: the samples are downsampled; see oneIn"
        case .missingPayload:
            "the query reads packet payload, which the history lacks in some gaps; see payloadTiers in /history/json"
        case .unknownRoles:
            "some traffic is unsampled or at ports of unknown role, so the values may be too low; "
                + "see /fabric/roles/json"
        case .repeatedPackets: "some packets may count twice, so the values may be too high; see /fabric/roles/json"
        case .translatedPackets:
            "some packets may count twice, as after NAT, so the values may be too high; see /fabric/roles/json"
        case .defaultTooHigh:
            "values for a default such as - may be too high: they include packets that get a value at a later port"
        case .roughRows:
            "values may be too low or too high: sources are too rarely sampled to follow a value along their paths"
        case .missingPorts(let cause): "aggregations may lack some ports: \(cause)"
        case .unreadData(let reason): "a part of the history was not read: \(reason)"
        case .sharedAddress(let address):
            "hosts in several VLANs use the same address, such as \(address), so values may combine their traffic"
        case .gaps(let count, let last):
            "the history has gaps in this interval: \(count > 1 ? "\(count), the last one " : "")\(last)"
        case .downsampled(let oneIn): "the result is based on downsampled datagrams, down to 1 in \(oneIn)"
        case .truncated: "there were too many keys or ports to rank them all; use a filter or a shorter interval"
        case .summaries(let period): "the result is based on summaries of up to \(period)"
        case .unknownEdgePorts: "edge ports are unknown without a topology; use aggMode=dedup, or see /topology/json"
        case .flowNeedsTopology(let name): "flow '\(name)' has aggMode edge, which needs a topology; see /topology/json"
        case .modeNeedsTopology(let mode): "aggMode \(mode.rawValue) needs a topology; see /topology/json"
        case .partialTopology:
            "the topology is partial, so a sum over its edge ports may count packets twice; see /fabric/roles/json"
        case .lagOverlap: "the sum has all selected data sources, so it may count packets at a LAG and at its members"
        case .forwardingLoop: "forwarded datagrams have looped, so some samples may count twice; run weir doctor"
        case .sharedHost:
            "some workloads share a host, whose traffic counts for the one that started last; see /workloads/owners/json"
        case .staleRoutes(let name): "the BGP session with \(name) is down, so its routes may be stale or missing"
        }
    }

    /// For one side of a comparison; nil if the margins of its changes allow for it.
    func text(about side: String) -> String? {
        switch self {
        case .omittedFlows, .coarseSteps: nil
        case .lostSamples(let share, _): "The \(Self.lossText(share)) in the \(side), so its rates are lower bounds"
        case .proratedSummary: "The \(side) includes only a part of a summary's period, which may hide changes"
        case .nothingFound:
            "Nothing was found in the \(side), but its data is incomplete, so its rates are lower bounds"
        case .unknownRoles: "Some traffic in the \(side) is at ports of unknown role, so its rates are lower bounds"
        case .repeatedPackets, .translatedPackets:
            "Some packets in the \(side) may count twice, so its rates may be too high"
        default: "In the \(side), \(text)"
        }
    }

    private static func lossText(_ share: Double) -> String {
        "samples lack about \(Int((100 * share).rounded())) % of the traffic"
    }

    private static func list(_ agents: [IPAddress]) -> String {
        (agents.first?.description ?? "") + (agents.count > 1 ? " and others" : "")
    }

    private static func integer(_ bound: Double) -> Int { Int(min(bound, 9e18)) }
}

extension HistoryFlows {
    /// What the recorded samples lack, however they are aggregated.
    var recordingCaveats: [Caveat] {
        var found: [Caveat] = []
        if coverage.lostShare >= CoverageSummary.notableShare {
            found.append(.lostSamples(share: coverage.lostShare, coverage.gaps))
        }
        if lacksPayload { found.append(.missingPayload) }
        return found
    }

    func caveats(for query: HistoryFlowsQuery) -> [Caveat] {
        var found = recordingCaveats
        if lacksShards { found.append(.missingShards) }
        found += unsampled.map(Caveat.unsampled)
        if sources.hasSummaries, query.isStepFixed, !query.hasSteps(resolvedBy: sources.resolution) {
            found.append(.coarseSteps(period: sources.periodText))
        }
        if sources.isProrated { found.append(.proratedSummary) }
        if let bound = omittedTotalMax(for: query) { found.append(.omittedFlows(below: bound)) }
        if isInconclusive { found.append(.nothingFound(below: upperBound)) }
        if matchesOnlyRepeats { found.append(.onlyRepeats) }
        if oneIn > 1, query.definition.value.hasPrefix("count:") { found.append(.downsampledCounts) }
        return found + (uncertainty?.caveats(hasNAT: query.hasAddressTranslation) ?? [])
    }
}

extension CountingUncertainty {
    /// A smaller share is less than the usual sampling error.
    private static let notableShare = 0.05

    package var caveats: [Caveat] { caveats(hasNAT: false) }

    fileprivate func caveats(hasNAT: Bool) -> [Caveat] {
        var found: [Caveat] = []
        if unknownShare >= Self.notableShare { found.append(.unknownRoles) }
        if repeatedShare >= Self.notableShare { found.append(hasNAT ? .translatedPackets : .repeatedPackets) }
        return found
    }
}

extension FlowSources {
    /// Such as "1h".
    package var periodText: String { "\(resolution / 3_600_000_000_000)h" }
}

extension [CoverageGap] {
    /// Names the agent of the first one; nil if there is none.
    package func text(naming name: (IPAddress) -> String = \.description) -> String? {
        guard let first else { return nil }
        let others = contains { $0.subAgentID.agent != first.subAgentID.agent } ? " and others" : ""
        let what = first.cause == .unsampled ? "packet samples" : "sFlow"
        return "\(name(first.subAgentID.agent))\(others) stopped sending \(what)"
    }
}
