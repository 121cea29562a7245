// The current value of one metric at some data sources, with their names.

internal import Alerts
internal import Bytes
internal import MetricCatalogue
internal import Queries
internal import QueryDistribution
internal import QueryScope
internal import ShardEngine

struct MetricRows {
    private let names: [String]
    private var rows: [String: Row] = [:]

    /// nil if the query has failed or is needed in full and lacks shards.
    init?(
        _ metric: String, at locations: [AlertLocation], _ queries: QueryCoordinator, at instant: Instant,
        allowsPartial: Bool = false
    )
        async
    {
        names = [metric, MetricName(metric, in: queries.catalogue).name]
        let agents = Set(locations.compactMap(\.agent))
        let keys = Set(locations.map(MetricRows.key))
        let completeness = Completeness()
        guard !agents.isEmpty else { return }
        func read() async throws -> [String: Row] {
            let columns = try [metric, "ifindex"].map { try MetricReference($0, in: queries.catalogue) }
            let query = RowQuery(
                agents: .listed(addresses: agents, names: []), columns: .anyOf(columns), filter: .none,
                wantsLabels: true)
            var merged = try await queries.reporting(to: completeness).rows(query, at: instant)
            var found: [String: Row] = [:]
            while let row = try await merged.next() {
                let key = "\(row.place.agent) \(row.place.source)"
                if keys.contains(key) { found[key] = row }
            }
            return found
        }
        guard let found = try? await read(), allowsPartial || completeness.share?.isComplete ?? true else { return nil }
        rows = found
    }

    private static func key(_ location: AlertLocation) -> String {
        "\(location.agent?.description ?? "") \(location.dataSource?.description ?? "")"
    }

    func row(at location: AlertLocation) -> Row? { rows[MetricRows.key(location)] }

    func reading(at location: AlertLocation) -> (value: Double, arrival: Int64)? {
        for case let cell? in row(at: location)?.cells ?? [] where names.contains(cell.name) {
            if case .number(let number) = cell.reading.value { return (number, cell.reading.arrival) }
        }
        return nil
    }
}
