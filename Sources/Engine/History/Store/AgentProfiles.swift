// The last known names of the agents in the history.

internal import Bytes
internal import ShardEngine
package import Wire

package struct AgentProfiles: Sendable {
    private(set) var byAgent: [IPAddress: AgentProfile] = [:]
    private var updated: [IPAddress: Int64] = [:]
    /// Incremented by each change.
    package private(set) var version = 0
    /// An estimate of the memory.
    private(set) var byteCount = 0

    /// Beyond this number, the agents that have been gone longest are forgotten.
    private static let countMax = 32_768

    package init() {}

    mutating func update(_ agent: IPAddress, _ profile: AgentProfile, at time: Int64) {
        let known = byAgent[agent]
        guard known != nil || profile != AgentProfile() else { return }
        updated[agent] = time
        guard profile != known else { return }
        let completed = known.map(profile.completed) ?? profile
        guard completed != known else { return }
        byAgent[agent] = completed
        version = version + 1
        byteCount = byteCount + completed.byteCount - (known?.byteCount ?? 0)
        guard byAgent.count > AgentProfiles.countMax else { return }
        for old in byAgent.keys.ordered(by: { updated[$0] ?? 0 < updated[$1] ?? 0 }).prefix(AgentProfiles.countMax / 4)
        {
            byteCount -= byAgent.removeValue(forKey: old)?.byteCount ?? 0
            updated[old] = nil
        }
    }
}

extension AgentProfiles: WireCodable {
    package func encode(into writer: inout WireWriter) { writer.write(byAgent) }

    package init(from reader: inout WireReader) throws(WireError) {
        byAgent = try reader.value()
        byteCount = byAgent.values.reduce(0) { $0 + $1.byteCount }
    }
}
