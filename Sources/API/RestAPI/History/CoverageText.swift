// What agents did not deliver, in responses and their warnings.

internal import Bytes
internal import JSON
internal import NetworkModel

extension CoverageSummary {
    /// nil if the loss is negligible.
    var lossText: String? {
        guard lostShare >= CoverageSummary.notableShare else { return nil }
        return "samples lack about \(Int((100 * lostShare).rounded())) % of the traffic"
    }

    var warning: String? {
        lossText.map { "values are lower bounds: the \($0) (\(gaps.text() ?? "datagrams or samples were lost"))" }
    }
}

extension [CoverageGap] {
    /// Names the agent of the first one; nil if there is none.
    func text(naming name: (IPAddress) -> String = \.description) -> String? {
        guard let first else { return nil }
        let others = contains { $0.stream.agent != first.stream.agent } ? " and others" : ""
        let what = first.cause == .unsampled ? "packet samples" : "sFlow"
        return "\(name(first.stream.agent))\(others) stopped sending \(what)"
    }
}

extension JSONWriter {
    mutating func member(agentGaps: [CoverageGap]) {
        member("agentGaps", objects: agentGaps) { json, gap in
            json.members(interval: gap.interval)
            json.member("agent", gap.stream.agent.description)
            json.member("subAgent", Int(gap.stream.subAgent))
            json.member("cause", gap.cause.rawValue)
        }
    }
}
