// The last known names of the agents in the history, those that their ifIndexes had before, and their
// latest changes of LAGs.

internal import AgentCoverage
internal import AgentRecords
internal import Bytes
package import Wire

package struct AgentProfiles: Sendable {
    private(set) var byAgent: [IPAddress: AgentProfile] = [:]
    /// Oldest first.
    private var numberings: [IPAddress: [FormerNumbering]] = [:]
    private var updated: [IPAddress: Int64] = [:]
    private(set) var lagChanges = LAGChangeLog()
    /// Incremented by each change.
    package private(set) var version = 0
    /// An estimate of the memory.
    private(set) var byteCount = 0
    /// The evictions of agents that were still reporting.
    package private(set) var activeEvictions = 0

    /// The limit is one agent for so many bytes of the history's memory.
    private static let memoryPerAgent = 8 << 10
    private static let lowestLimit = 32_768
    private static let switchPortsMin = 16
    /// All profiles are updated twice in this time.
    private static let activeTime = 60 * second
    private static let numberingsMax = 16

    package init() {}

    /// The only way to read former numberings.
    var ports: DatedPorts { DatedPorts(profiles: byAgent, numberings: numberings) }

    mutating func update(_ agent: IPAddress, _ profile: AgentProfile, since: Int64, at time: Int64) {
        let known = byAgent[agent]
        guard known != nil || profile != AgentProfile() else { return }
        updated[agent] = time
        guard profile != known else { return }
        let completed = known.map(profile.completed) ?? profile
        guard completed != known else { return }
        byAgent[agent] = completed
        if let known, let former = FormerNumbering(known, replacedBy: completed, at: min(since, historyTimeMax)) {
            add(former, of: agent)
        }
        version = version + 1
        byteCount = byteCount + completed.byteCount - (known?.byteCount ?? 0)
    }

    mutating func add(_ change: LAGChange) {
        lagChanges.append(change)
        version += 1
    }

    /// Servers can far outnumber switches, so they go first. Among equals, those that have been gone longest do.
    mutating func evictExcess(historyBytes: Int, at time: Int64) {
        let limit = max(Self.lowestLimit, historyBytes / Self.memoryPerAgent)
        guard byAgent.count > limit else { return }
        let ranked = byAgent.map { (agent: $0.key, rank: evictionRank(of: $0.key, $0.value)) }
        for (old, rank) in ranked.ordered(by: { $0.rank < $1.rank }).dropLast(limit / 4 * 3) {
            if time - rank.updated < Self.activeTime { activeEvictions += 1 }
            byteCount -= byAgent.removeValue(forKey: old)?.byteCount ?? 0
            updated[old] = nil
            setNumberings(nil, of: old)
        }
    }

    private func evictionRank(of agent: IPAddress, _ profile: AgentProfile) -> (kind: Int, updated: Int64) {
        let isSwitch = profile.interfacesByType.values.joined().count >= Self.switchPortsMin
        return (isSwitch ? 1 : 0, updated[agent] ?? 0)
    }

    private mutating func add(_ former: FormerNumbering, of agent: IPAddress) {
        let earlier = numberings[agent] ?? []
        // One change shows in several profiles, as the ports are polled.
        guard former.until > earlier.last?.until ?? 0 else { return }
        var all = earlier + [former]
        if all.count > AgentProfiles.numberingsMax {
            // Where ports were only renamed, the next numbering has the same ifIndexes.
            let renamed = earlier.indices.first {
                PortRenumbering(from: all[$0].profile.interfaceNames, to: all[$0 + 1].profile.interfaceNames) == nil
            }
            all.remove(at: renamed ?? 0)
        }
        setNumberings(all, of: agent)
    }

    private mutating func setNumberings(_ new: [FormerNumbering]?, of agent: IPAddress) {
        for old in numberings[agent] ?? [] { byteCount -= old.profile.byteCount }
        for added in new ?? [] { byteCount += added.profile.byteCount }
        numberings[agent] = new
    }

    /// The types, former numberings and LAG changes of ports. They are stored apart from the names.
    package var storedPorts: [UInt8] {
        var writer = WireWriter()
        writer.write(byAgent.mapValues(\.interfacesByType))
        writer.write(numberings)
        // The files of release 0.6 end here.
        if !lagChanges.changes.isEmpty { writer.write(lagChanges.changes) }
        return writer.bytes
    }

    package mutating func restore(ports bytes: [UInt8]) throws(WireError) {
        var reader = WireReader(bytes)
        let types: [IPAddress: [String: [UInt32]]] = try reader.value()
        let former: [IPAddress: [FormerNumbering]] = try reader.value()
        for (agent, interfaces) in types { byAgent[agent]?.interfacesByType = interfaces }
        byteCount = byAgent.values.reduce(0) { $0 + $1.byteCount }
        for agent in byAgent.keys { setNumberings(former[agent], of: agent) }
        if reader.remainingCount > 0 { lagChanges = LAGChangeLog(try reader.value()) }
    }
}

extension AgentProfiles: WireCodable {
    package func encode(into writer: inout WireWriter) { writer.write(byAgent) }

    package init(from reader: inout WireReader) throws(WireError) {
        byAgent = try reader.value()
        byteCount = byAgent.values.reduce(0) { $0 + $1.byteCount }
    }
}
