// Turns the lasting warnings of queries into findings that name the setting to change. A finding is a fault if totals
// lack traffic, or a port reports a wrong sampling rate.

package import JSON
internal import ResponseCodes

/// An element of the member `sampling.warnings` of `/setup/json`.
struct LastingWarning: Sendable {
    let kind: WarningCode
    /// Empty for a warning about the entire network.
    let agents: [String]
    /// Some ports, or a BGP neighbor.
    let example: String

    /// nil for a kind of a later release.
    init?(_ json: JSONValue) {
        guard let kind = json["kind"]?.text.flatMap(WarningCode.init(rawValue:)) else { return nil }
        self.kind = kind
        agents = (json["agents"]?.list ?? []).compactMap { $0.text.map(harmless) }
        example = harmless(json["example"]?.text ?? "", lengthMax: 400)
    }
}

extension WarningCode {
    fileprivate var lacksTraffic: Bool {
        [.lostSamples, .unsampledSwitches, .unsampledPorts, .unsampledInput, .unsampledOutput].contains(self)
    }
}

extension ServerLook {
    /// - Parameter sampling: that member of `/setup/json`.
    package mutating func readWarnings(sampling: JSONValue?) {
        lastingWarnings = (sampling?["warnings"]?.list ?? []).compactMap(LastingWarning.init)
    }

    func forwardsWithoutSampling(_ agent: Agent) -> Bool {
        lastingWarnings.contains { $0.kind == .unsampledSwitches && $0.agents.contains(agent.address) }
    }
}

package enum WarningDiagnosis {
    /// - Parameter agents: the addresses of interest; nil for all.
    package static func findings(of look: ServerLook, agents: Set<String>?) -> [Finding] {
        let lacksTraffic = look.lastingWarnings.contains(where: \.kind.lacksTraffic)
        let explained = AgentJudgement(before: look, now: look).agentsWithLoss
        return look.lastingWarnings.compactMap { warning in
            if warning.kind.lacksTraffic, look.dataPath.lacksDatagrams { return nil }
            guard !warning.agents.isEmpty else {
                // Missing traffic is part of the unknown share.
                let isConsequence = warning.kind == .unknownRoles && lacksTraffic
                return agents == nil && !isConsequence ? finding(warning, who: "") : nil
            }
            var concerned = warning.agents.filter { agents?.contains($0) ?? true }
            if warning.kind == .lostSamples { concerned.removeAll(where: explained.contains) }
            return concerned.isEmpty ? nil : finding(warning, who: listed(concerned))
        }
    }

    private static func finding(_ warning: LastingWarning, who: String) -> Finding? {
        if warning.kind == .samplingMismatch, !warning.example.isEmpty {
            return .fault(
                "Ports report a wrong sampling rate: \(warning.example). Their samples stand for more packets than they have "
                    + "counted, so Weir estimates the rate from the counters.",
                advice:
                    "Fix the sampling rate on \(who), or state the true one in the label `sampling_rate` of these ports. "
                    + "DDoS detection ignores that label, so this fault remains if it contradicts the counters. "
                    + "/fabric/problems/json?kind=sampling_mismatch lists them.")
        }
        guard let (what, advice) = wording(of: warning.kind, who: who, example: warning.example) else { return nil }
        return Finding(weight: warning.kind.lacksTraffic ? .fault : .hint, what: what, advice: advice)
    }

    /// nil for a warning that does not last.
    private static func wording(of kind: WarningCode, who: String, example: String) -> (String, String)? {
        switch kind {
        case .lostSamples:
            (
                "The samples of \(who) lack a part of the traffic, so totals are too low.",
                "Check that sFlow is still enabled on all ports and line cards. If the device limits its rate of "
                    + "samples, raise that limit or sample less often."
            )
        case .unsampledSwitches:
            (
                "\(who) sends no flow samples, so totals lack traffic that its counters show.",
                "For flows, set a sampling rate on the device's ports."
            )
        case .unsampledPorts:
            (
                "Ports of \(who) forward traffic without sampling it, so totals are too low. The busiest of all such "
                    + "ports is \(example).",
                "Set a sampling rate on all edge ports. If they lead to switches that sample, add their links to the "
                    + "topology, or give them the kind `fabric`."
            )
        case .unsampledOutput:
            (
                "\(example) sends traffic that has arrived at ports without sampling, so totals are too low.",
                "Enable sFlow sampling on the other ports of \(who), or sample this port on egress too."
            )
        case .unsampledInput:
            (
                "\(example) receives traffic that leaves through ports without sampling, so totals are too low.",
                "Enable sFlow sampling on the other ports of \(who), or sample this port on ingress too."
            )
        case .samplingMismatch:
            (
                "The samples of some ports of \(who) disagree with their counters.",
                "Check their sampling rate and direction, and the agent's rate limit. "
                    + "/fabric/problems/json?kind=sampling_mismatch lists the ports."
            )
        case .missingOutputs:
            (
                "The samples of \(who) have no output port, so queries by output port lack their traffic.",
                "Enable egress sampling on the device, or use the port counters."
            )
        case .unknownRoles:
            (
                "Some traffic is at ports of unknown role, so totals may be too low.",
                "State the links or kinds of the ports in /fabric/roles/json?role=unknown in the topology."
            )
        case .repeatedPackets:
            (
                "Some packets may count at two ports, so totals may be too high.",
                "State the links or kinds of the ports in /fabric/roles/json?role=unknown in the topology."
            )
        case .translatedPackets:
            (
                "Some packets may count before and after a NAT, so totals may be too high.",
                "In the topology, give the kind `fabric` to the ports that receive from the NAT."
            )
        case .partialTopology:
            (
                "The topology is partial, so aggMode=edge may count packets twice.",
                "Add the missing links to the topology, or use aggMode=dedup. /fabric/roles/json lists the ports."
            )
        case .staleRoutes:
            (
                "The BGP session with \(example) is down, so the routes in flow keys may be stale or missing.",
                "Check the neighbor's address, ASN and password here and on the router."
            )
        default: nil
        }
    }
}
