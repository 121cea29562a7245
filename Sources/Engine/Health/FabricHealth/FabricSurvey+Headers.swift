// The agents whose sampled headers do not show whose packets they are.

internal import AgentRecords
internal import Bytes
package import JSON
internal import NetworkModel

extension FabricSurvey {
    /// One element for each defect, with the addresses of its agents; nil if there is none.
    package var headerDefectsJSON: JSONValue? {
        let defects = inventory.devices.compactMap { device in
            device.facts?.headerDefect.map { (defect: $0, agent: device.agent) }
        }
        guard !defects.isEmpty else { return nil }
        return .array(
            Dictionary(grouping: defects) { $0.defect }.values.ordered { $0[0].agent < $1[0].agent }.map { group in
                var bytes: JSONValue?
                if case .short(let length) = group[0].defect { bytes = .count(Int(length)) }
                return .members([
                    "defect": .string(bytes == nil ? "unreadable" : "short"), "bytes": bytes,
                    "agents": .array(group.map { .string($0.agent.description) }),
                ])
            })
    }
}
