// Reads all rows of a query whose number grows with the agents, such as one for each port.

internal import AgentRecords
internal import Bytes
internal import History
internal import QueryScope

extension HistoryCoordinator {
    /// With a row for each of 64 ports, the rows of this many switches fit into one result.
    private static let denseBatchSize = 128

    /// Divides the agents until each result fits. Empty without the history.
    /// - Parameters:
    ///   - query: each of its rows must belong to one agent. Its `agents` and `count` are replaced.
    ///   - isIncluded: is applied to each partial result, so that the other rows never accumulate.
    func allFlows(
        _ query: HistoryFlowsQuery, at agents: [IPAddress], where isIncluded: (HistoryFlow) -> Bool = { _ in true }
    ) async throws -> [HistoryFlow] {
        var query = query
        query.count = HistoryFlowsQuery.countMax
        query.needsOther = false
        query.refinesDistinctCounts = false
        var remaining = Set(agents).ordered()[...]
        var batchSize = QueryLimits.agentsMax
        var found: [HistoryFlow] = []
        while !remaining.isEmpty {
            let batch = remaining.prefix(batchSize)
            query.agents = .listed(addresses: Set(batch), names: [])
            let rows: [HistoryFlow]
            do { rows = try await flows(query).flows } catch HistoryError.disabled { return [] }
            if rows.count == query.count, batch.count > 1 {
                batchSize = min(batch.count / 2, Self.denseBatchSize)
                continue
            }
            found += rows.filter(isIncluded)
            remaining.removeFirst(batch.count)
        }
        return found
    }
}

extension [HistoryFlow] {
    /// For keys that begin with an agent and an ifIndex.
    var byPort: [SwitchPort: [HistoryFlow]] {
        var found: [SwitchPort: [HistoryFlow]] = [:]
        for flow in self {
            let fields = flow.keyFields
            guard fields.count > 1, let agent = IPAddress(fields[0]), let ifIndex = UInt32(fields[1]) else { continue }
            found[SwitchPort(agent, ifIndex), default: []].append(flow)
        }
        return found
    }
}

extension HistoryFlow {
    /// The fields of a key that consists of addresses and numbers.
    var keyFields: [String] {
        Array(key.utf8).split(separator: UInt8(ascii: ",")).map { String(decoding: $0, as: UTF8.self) }
    }
}
