// What agents did not deliver, in responses.

internal import Bytes
internal import JSON
internal import NetworkModel

extension JSONWriter {
    mutating func member(agentGaps: [CoverageGap]) {
        member("agentGaps", objects: agentGaps) { json, gap in
            json.members(interval: gap.interval)
            json.member("agent", gap.subAgentID.agent.description)
            json.member("subAgent", Int(gap.subAgentID.subAgent))
            json.member("cause", gap.cause.rawValue)
        }
    }
}
