// The code and the parameters of each caveat.

internal import AgentCoverage
internal import AgentRecords
internal import Bytes
internal import PacketCounting
package import ResponseCodes

extension Caveat {
    package var warning: ResponseWarning {
        func coded(_ code: WarningCode, _ parameters: CodeParameters = [:]) -> ResponseWarning {
            ResponseWarning(code, text, parameters)
        }
        return switch self {
        case .lostSamples(let share, _): coded(.lostSamples, ["share": share])
        case .missingShards: coded(.missingShards)
        case .unsampled(.switches(let agents)): coded(.unsampledSwitches, ["agent": agents.first?.description])
        case .unsampled(.lateSwitches(let agents)): coded(.lateSampling, ["agent": agents.first?.description])
        case .unsampled(.ports(_, let port)): coded(.unsampledPorts, ["port": port.description])
        case .unsampled(.imbalance(let imbalance)):
            coded(imbalance.isInput ? .unsampledInput : .unsampledOutput, ["port": imbalance.example.description])
        case .samplingMismatch: coded(.samplingMismatch)
        case .missingOutputs(let agents): coded(.missingOutputs, ["agent": agents.first?.description])
        case .unobservedExit(let port): coded(.unobservedExit, ["port": port.description])
        case .coarseSteps(let period): coded(.coarseSteps, ["period": period])
        case .proratedSummary: coded(.proratedSummary)
        case .omittedFlows(let bound): coded(.omittedFlows, ["totalMax": bound])
        case .nothingFound(let bound): coded(.nothingFound, ["totalMax": bound])
        case .selectedByVolume: coded(.selectedByVolume)
        case .unsupportedStatistic: coded(.missingPercentiles)
        case .onlyRepeats, .busiestLocation: coded(.onlyRepeats)
        case .downsampledCounts: coded(.downsampledCounts)
        case .missingPayload: coded(.missingPayload)
        case .unknownRoles: coded(.unknownRoles)
        case .repeatedPackets: coded(.repeatedPackets)
        case .translatedPackets: coded(.translatedPackets)
        case .defaultTooHigh: coded(.defaultTooHigh)
        case .roughRows: coded(.roughRows)
        case .missingPorts: coded(.missingPorts)
        case .unreadData: coded(.unreadData)
        case .sharedAddress(let address): coded(.sharedAddress, ["address": address.description])
        case .gaps(let count, _): coded(.gaps, ["count": count])
        case .downsampled(let oneIn): coded(.downsampled, ["oneIn": oneIn])
        case .truncated: coded(.truncated)
        case .summaries(let period): coded(.summaries, ["period": period])
        case .unknownEdgePorts, .modeNeedsTopology: coded(.topologyRequired)
        case .flowNeedsTopology(let name): coded(.topologyRequired, ["flow": name])
        case .partialTopology: coded(.partialTopology)
        case .lagOverlap: coded(.lagOverlap)
        case .forwardingLoop: coded(.forwardingLoop)
        case .sharedHost: coded(.sharedWorkloadAddress)
        case .staleRoutes(let name): coded(.staleRoutes, ["neighbor": name])
        }
    }

    /// For one side of a comparison; nil if the margins of its changes allow for it.
    func warning(about side: String) -> ResponseWarning? {
        guard let text = text(about: side) else { return nil }
        var warning = warning
        warning.text = text
        return warning
    }
}
