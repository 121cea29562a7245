// The warnings that queries get until a setting changes. They are those of a real query, so that the set-up check and
// `weir doctor` cannot disagree with a total.

internal import AgentCoverage
internal import AgentRecords
internal import Bytes
internal import FabricHealth
internal import FlowLanguage
internal import History
package import JSON
internal import Monitors
internal import PacketCounting
internal import QueryDistribution
internal import QueryScope
internal import ResponseCodes

extension TrafficReader {
    /// Several polls, and short enough for a finding to end soon after its cause. Unit: nanoseconds.
    private static let lastingLength: Int64 = 120_000_000_000
    private static let listedAgentsMax = 1_000
    private static let listedPortsMax: Int = 2

    /// The member `sampling.warnings` of `/setup/json`; nil if there are none.
    package func lastingWarnings() async -> JSONValue? {
        var query = HistoryFlowsQuery(
            FlowDefinition(counting: .bytes), agents: .all, last: Self.lastingLength, at: queries.now)
        query.mode = .dedup
        query.isProbe = true
        // Without the history there are no totals to warn about.
        let total = try? await ignoringGaps.flows(query)
        var caveats = total?.caveats ?? samplingCaveats(at: .all)
        caveats += await missingOutputs(at: .all) + partialTopology() + staleRoutes()
        let lossy = total?.result.coverage.notableShares.keys.ordered() ?? []
        let mismatched = await fabric.report.mismatchStarts.keys.ordered()
        var warnings = caveats.compactMap { Self.json($0, lossy: lossy, mismatched: mismatched) }
        warnings += Self.correctedRates(in: await fabric.report)
        return warnings.isEmpty ? nil : .array(warnings)
    }

    /// Queries have no warning for these ports, but the device still needs a fix. One element names those of each
    /// agent.
    private static func correctedRates(in report: FabricReport) -> [JSONValue] {
        let byAgent: [IPAddress: [RateCorrection]] = Dictionary(grouping: report.correctedRates, by: \.port.agent)
        return byAgent.ordered { $0.key < $1.key }.prefix(listedAgentsMax).map { agent, corrections in
            let ports: [String] = corrections.prefix(listedPortsMax).map {
                "\(report.location(agent: agent, ifIndex: $0.port.ifIndex)) \($0.isEgress ? "output" : "input") "
                    + "(1 in \($0.reportedRate) instead of about \($0.trueRate))"
            }
            let rest: String = corrections.count > ports.count ? " and \(corrections.count - ports.count) more" : ""
            let example: String = ports.joined(separator: ", ") + rest
            return .members([
                "kind": .string(WarningCode.samplingMismatch.rawValue), "agents": .array([.string(agent.description)]),
                "example": .string(example),
                "text": .string("sampling rates are corrected from the counters at \(example)"),
            ])
        }
    }

    /// nil for a caveat that passes, or that has a finding of its own.
    private static func json(_ caveat: Caveat, lossy: [IPAddress], mismatched: [IPAddress]) -> JSONValue? {
        func warning(at agents: [IPAddress] = [], example: String? = nil) -> JSONValue {
            .members([
                "kind": .string(caveat.warning.code.rawValue),
                "agents": .array(agents.prefix(listedAgentsMax).map { .string($0.description) }),
                "example": example.map(JSONValue.string), "text": .string(caveat.text),
            ])
        }
        switch caveat {
        case .lostSamples: return warning(at: lossy)
        case .unsampled(.switches(let agents)): return warning(at: agents)
        case .unsampled(.ports(let agents, let port)):
            return warning(at: agents, example: port.description)
        case .unsampled(.imbalance(let imbalance)):
            return warning(at: [imbalance.agent], example: imbalance.example.description)
        case .samplingMismatch: return mismatched.isEmpty ? nil : warning(at: mismatched)
        case .missingOutputs(let agents): return warning(at: agents)
        case .unknownRoles, .repeatedPackets, .translatedPackets, .partialTopology: return warning()
        case .staleRoutes(let neighbor): return warning(example: neighbor)
        default: return nil
        }
    }
}
