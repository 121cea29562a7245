// Restores a snapshot piece by piece as it arrives.

internal import AgentRecords
internal import Bytes
internal import FlowLanguage
package import Wire

/// Fills an empty shard whose definitions and topology are active already. Its flow definitions and thresholds must equal those
/// of the snapshot, which is refused otherwise and taken again once all workers have the same. If the topology differs, the
/// agents' places in it are looked up again.
package struct ShardRestoration {
    private let shard: Shard
    private let definitions: SnapshotDefinitions
    /// Number of agents still to come; nil before the header.
    private var agentsLeft: Int?
    private var restingLeft = 0
    private var last: IPAddress?, lastResting: IPAddress?
    /// Working memory for hashing the flows' keys.
    private let match = FlowMatch()

    /// - Parameter shard: an empty shard that nobody else changes before the snapshot is complete.
    package init(into shard: Shard) {
        precondition(shard.agents.isEmpty, "BUG: a snapshot is restored into an empty shard")
        self.shard = shard
        definitions = SnapshotDefinitions(shard)
    }

    /// Whether all pieces have been restored.
    package var isComplete: Bool { agentsLeft == 0 && restingLeft == 0 }

    /// Restores the next piece.
    /// - Throws: when the piece is invalid. The shard is then empty again and accepts no further pieces.
    package mutating func take(_ piece: [UInt8]) throws(WireError) {
        do {
            var reader = try WireReader(piece, .tagged)
            switch try reader.value(SnapshotPiece.self) {
            case .header: try takeHeader(&reader)
            case .agent: try takeAgent(&reader)
            case .resting: try takeResting(&reader)
            }
            try reader.finish()
        } catch {
            shard.clear()
            (agentsLeft, restingLeft) = (0, 0)
            throw error
        }
    }

    private mutating func takeHeader(_ reader: inout WireReader) throws(WireError) {
        guard agentsLeft == nil else { throw reader.fault(.badValue) }
        let count = try reader.count(minimumBytes: 8)
        guard count == definitions.digests.count else { throw reader.fault(.badValue) }
        for digest in definitions.digests where try reader.word() != digest { throw reader.fault(.badValue) }
        shard.counters = try reader.value()
        try takeKeyArrivals(&reader)
        let agents = try reader.unsigned()
        let resting = try reader.unsigned()
        guard max(agents, resting) <= UInt64(AgentQuota.largest) else { throw reader.fault(.badValue) }
        agentsLeft = Int(agents)
        restingLeft = Int(resting)
    }

    private func takeKeyArrivals(_ reader: inout WireReader) throws(WireError) {
        var standard = try reader.value([String: Int64].self)
        guard standard.values.allSatisfy({ $0 > 0 }) else { throw reader.fault(.badValue) }
        shard.keyArrivals = FlowKeys.all.map { standard.removeValue(forKey: $0.name) ?? 0 }
        guard standard.isEmpty else { throw reader.fault(.badValue) }
        let custom = try reader.value([String: Int64].self)
        guard custom.count <= Limits.customKeys, custom.values.allSatisfy({ $0 > 0 }) else { throw reader.fault(.badValue) }
        shard.customKeyArrivals = custom
    }

    private mutating func takeResting(_ reader: inout WireReader) throws(WireError) {
        guard agentsLeft == 0, restingLeft > 0 else { throw reader.fault(.badValue) }
        let address = try shard.resting.read(&reader, shard.catalogue)
        if let lastResting, lastResting >= address { throw reader.fault(.badValue) }
        (restingLeft, lastResting) = (restingLeft - 1, address)
    }

    private mutating func takeAgent(_ reader: inout WireReader) throws(WireError) {
        guard let left = agentsLeft, left > 0 else { throw reader.fault(.badValue) }
        let address = try reader.value(IPAddress.self)
        if let last, last >= address { throw reader.fault(.badValue) }
        let agent = try Agent(address: address, from: &reader, of: shard, definitions, match)
        try reader.finish()
        shard.agents[address] = agent
        (agentsLeft, last) = (left - 1, address)
    }
}

extension Shard {
    /// Removes all state except definitions, thresholds and topology.
    fileprivate func clear() {
        forgetAgents()
        counters = ShardCounters()
    }

    /// Removes all agents but keeps the counts, which belong to this process. For a shard that another worker has taken over:
    /// if it returned, old values must not appear beside new ones.
    package func forgetAgents() {
        agents = [:]
        resting = RestingCounters()
        swept = 0
        keyArrivals = Array(repeating: 0, count: FlowKeys.all.count)
        customKeyArrivals = [:]
    }
}
