// Keeps the hosts of different tenants apart in the results of queries.

internal import Bytes
internal import Definitions
internal import FlowLanguage
internal import History
internal import Labels
internal import Monitors

extension TrafficReader {
    /// Separating hosts reads a further column, so networks without shared addresses are spared it.
    func separatesSharedAddresses(during interval: Range<Int64>) async -> Bool {
        let table = await labels.table(withSharedAddressesDuring: interval)
        return table?.sharedAddresses.isEmpty == false
    }

    /// - Parameter keys: those that a response lists.
    func sharedAddressCaveats(in keys: [String], of query: HistoryFlowsQuery) async -> [Caveat] {
        let table = await labels.table(withSharedAddressesDuring: query.interval)
        let address = table?.mergedAddress(in: keys, of: query.definition)
        return address.map { [.sharedAddress(example: $0)] } ?? []
    }
}

extension HistoryFlowsQuery {
    /// The keys that stand for the sending host. A sample does not show which host receives it.
    private static let sendingHostKeys: [SampleKey<String>] = [.outer, .inner, .host].map { .end(.source, at: $0) }

    /// The query with a row for each host that shares its address with one in another VLAN.
    var separatingSharedAddresses: HistoryFlowsQuery {
        var query = self
        for key in Self.sendingHostKeys { query.definition.replace(key, with: key.qualifiedByVLAN.primaryAddress) }
        return query
    }
}
