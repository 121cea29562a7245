// Last values of counters whose rows expired before a second report. An agent that reports every quarter of an hour
// would never have a rate if its second report could not be compared with the first. The values wait here for that
// report, invisible to queries; the agent itself may be removed meanwhile.

internal import AgentRecords
internal import Bytes

struct RestingCounters: Sendable {
    struct Key: Hashable, Comparable, Sendable {
        let table: StructureTable.Key
        let source: SourceName

        static func < (a: Key, b: Key) -> Bool { a.table != b.table ? a.table < b.table : a.source < b.source }
    }

    /// The data that a row needs to continue its rates.
    struct Start: Hashable, Sendable {
        let words: [UInt32]
        let uptimeMilliseconds: UInt32
        let slowSeconds: UInt32
        /// Unit: nanoseconds since the Unix epoch.
        let arrival: Int64
    }

    private(set) var agents: [IPAddress: [Key: Start]] = [:]

    /// Limit for agents, against forged addresses. Each has at most as many entries here as it had rows.
    private static let agentsMax = 65_536

    mutating func add(_ start: Start, _ key: Key, of agent: IPAddress) {
        guard agents[agent] != nil || agents.count < RestingCounters.agentsMax else { return }
        agents[agent, default: [:]][key] = start
    }

    /// Removes and returns the values for a row that has come back; nil when there are none or they are too old.
    mutating func take(_ key: Key, of agent: IPAddress, at arrival: Int64) -> Start? {
        guard !agents.isEmpty, let start = agents[agent]?.removeValue(forKey: key) else { return nil }
        if agents[agent]?.isEmpty == true { agents[agent] = nil }
        return RestingCounters.isOfUse(start.arrival, at: arrival) ? start : nil
    }

    /// Called when the counters of a data source restart.
    mutating func remove(_ source: SourceName, of agent: IPAddress) {
        guard !agents.isEmpty, let rows = agents[agent] else { return }
        let left = rows.filter { $0.key.source != source }
        agents[agent] = left.isEmpty ? nil : left
    }

    mutating func removeExpired(asOf: Int64) {
        guard !agents.isEmpty else { return }
        agents = agents.compactMapValues { rows in
            let left = rows.filter { RestingCounters.isOfUse($0.value.arrival, at: asOf) }
            return left.isEmpty ? nil : left
        }
    }

    static func isOfUse(_ arrival: Int64, at instant: Int64) -> Bool {
        instant - arrival <= Expiry.slowRhythms.upperBound
    }
}

extension StructureTable {
    /// The values that an expiring row leaves here; nil once its reporting interval is known.
    func start(of row: Int) -> RestingCounters.Start? {
        guard counterWordCount > 0, rows[row].hasBaseline, rows[row].interval == 0 else { return nil }
        return RestingCounters.Start(
            words: counterWords(of: row),
            uptimeMilliseconds: rows[row].uptimeMilliseconds, slowSeconds: rows[row].slowSeconds,
            arrival: rows[row].arrival)
    }

    /// Continues the counters of a new row from these values.
    mutating func resume(_ row: Int, from start: RestingCounters.Start) {
        for index in 0..<counterWordCount { counterWords[row, index] = start.words[index] }
        (rows[row].hasBaseline, rows[row].hasRested) = (true, true)
        rows[row].uptimeMilliseconds = start.uptimeMilliseconds
        rows[row].slowSeconds = start.slowSeconds
        rows[row].arrival = start.arrival
    }
}

extension Shard {
    /// Stores the counters of an agent's expired rows.
    func rest(_ agent: Agent, asOf: Int64) {
        guard expiry.followsSlowRhythms else { return }
        for table in agent.tables.indices where agent.tables[table].counterWordCount > 0 {
            for row in agent.tables[table].rows.indices
            where !agent.tables[table].isVisible(row, asOf: asOf, expiry: expiry) {
                rest(agent, table, row)
            }
        }
    }

    /// The row of a data source, added if there is none or if it has expired. Its counters continue from their resting
    /// values.
    func openRow(_ agent: Agent, _ table: Int, source: Int, arrival: Int64) -> Int {
        if let row = agent.tables[table].row(ofSource: source),
            !agent.tables[table].isVisible(row, asOf: arrival, expiry: expiry)
        {
            rest(agent, table, row)
        }
        let row = agent.tables[table].openRow(source: source, arrival: arrival, expiry: expiry)
        guard !resting.agents.isEmpty, agent.tables[table].rows[row].arrival == 0 else { return row }
        let key = RestingCounters.Key(table: agent.tables[table].key, source: agent.sources[source])
        if let start = resting.take(key, of: agent.address, at: arrival) {
            agent.tables[table].resume(row, from: start)
        }
        return row
    }

    /// Called when the counters of a data source restart.
    func dropBaselines(of agent: Agent, source: Int) {
        agent.dropBaselines(source: source)
        resting.remove(agent.sources[source], of: agent.address)
    }

    private func rest(_ agent: Agent, _ table: Int, _ row: Int) {
        guard expiry.followsSlowRhythms, let start = agent.tables[table].start(of: row) else { return }
        let source = agent.sources[Int(agent.tables[table].rows[row].source)]
        resting.add(start, RestingCounters.Key(table: agent.tables[table].key, source: source), of: agent.address)
    }
}
