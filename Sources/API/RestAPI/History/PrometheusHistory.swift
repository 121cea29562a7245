// Fills the steps before the beginning of the history with port counters from the Prometheus or VictoriaMetrics server that scrapes
// /prometheus/metrics. Both have the same range query API.

internal import Bytes
internal import HTTPRouter
internal import History
internal import JSON
internal import OutboundHTTP
internal import Queries

package struct PrometheusHistory: Sendable {
    /// May contain `USER:PASSWORD@`, which libcurl sends as Basic authentication.
    private let url: String
    private let metricPrefix: String
    private let client: OutboundHTTPClient

    private static let responseBytesMax = 16 << 20
    /// Limit for all requests of one query.
    private static let timeout = Duration.seconds(10)

    private struct Failure: Error, CustomStringConvertible { let description: String }

    /// One result of a range query, with a value for each step.
    private struct Series {
        let port: (agent: IPAddress, ifIndex: UInt32)?
        let name: String?
        let values: [Double?]
    }

    package init(url: String, metricPrefix: String) throws {
        self.url = url
        self.metricPrefix = metricPrefix
        client = try OutboundHTTPClient(isDirect: true)
    }

    /// Leaves the result as it is if Prometheus fails.
    func complete(_ result: inout HistoryMetrics, _ query: HistoryMetricsQuery, warnings: ResponseWarnings) async {
        guard let gap = result.firstUnrecorded, gap.interval.lowerBound == query.interval.lowerBound, gap.shardCount == gap.neededCount
        else {
            return
        }
        let stepCount = (query.interval.count - 1) / Int(query.step) + 1
        let older = gap.interval == query.interval ? stepCount : gap.interval.count / Int(query.step)
        guard older > 0 else { return }
        var series = result.series
        do {
            let deadline = ContinuousClock.now + PrometheusHistory.timeout
            for term in query.terms.indices { try await fill(&series, term, query, older: older, of: stepCount, deadline) }
        } catch {
            return warnings.add("failed to read older port counters from Prometheus: \(error)")
        }
        result.replace(
            series, until: min(query.interval.lowerBound + Int64(older) * query.step, query.interval.upperBound), count: query.count)
    }

    private func fill(
        _ all: inout [PortSeries], _ term: Int, _ query: HistoryMetricsQuery, older: Int, of stepCount: Int,
        _ deadline: ContinuousClock.Instant
    ) async throws {
        let selector = try selector(query.terms[term], query.agents), step = query.step / 1_000_000
        // Shorter windows could miss all scrapes. Several coordinators may have been scraped for the same port.
        func perPort(_ function: String, _ window: Int64 = step, _ modifier: String = "") -> String {
            "max by (agent, datasource, ifname) (\(function)_over_time(\(selector)[\(max(window, 60_000))ms]\(modifier)))"
        }
        func fetch(_ expression: String) async throws -> [Series] {
            try await range(expression, start: query.interval.lowerBound / 1_000_000 + step, step: step, count: older, deadline)
        }
        func update(_ found: [Series], _ values: WritableKeyPath<PortSeries, [Double?]>) {
            var indices = Dictionary(all.indices.filter { all[$0].term == term }.map { (key(all[$0].port), $0) }) { first, _ in first }
            for one in found where (one.port == nil) == (query.terms[term].aggregation != nil) {
                if indices[key(one.port)] == nil {
                    indices[key(one.port)] = all.count
                    all.append(PortSeries(term: term, port: one.port, stepCount: stepCount))
                }
                guard let index = indices[key(one.port)] else { continue }
                all[index].interfaceName = all[index].interfaceName ?? one.name
                for case (let step, let value?) in one.values.enumerated() { all[index][keyPath: values][step] = value }
            }
        }
        if let aggregation = query.terms[term].aggregation {
            let function = aggregation == .sum ? "avg" : aggregation.rawValue
            return update(try await fetch("\(aggregation.rawValue)(\(perPort(function)))"), \.points)
        }
        let top = "topk(\(query.count), \(perPort("avg", step * Int64(older), " @ end()")))"
        update(Array(try await fetch("\(perPort("avg")) and \(top)").prefix(query.count)), \.points)
        update(Array(try await fetch("\(perPort("max")) and \(top)").prefix(query.count)), \.maxima)
    }

    private func key(_ port: (agent: IPAddress, ifIndex: UInt32)?) -> String { port.map { "\($0.agent) \($0.ifIndex)" } ?? "" }

    /// Made only of addresses, numbers and known metric names, so that a client cannot inject PromQL.
    private func selector(_ term: HistoryMetricsQuery.Term, _ agents: AgentSelector) throws -> String {
        var labels = term.ifIndex.map { ["datasource=\"\($0)\""] } ?? []
        switch agents {
        case .all: break
        case .listed(let addresses, _) where !addresses.isEmpty:
            labels.append("agent=~\"\(addresses.ordered().map { $0.description.replacing(".", with: "[.]") }.joined(separator: "|"))\"")
        default: throw Failure(description: "select ALL, or agents by address")
        }
        return "\(metricPrefix)\(term.metricName){\(labels.joined(separator: ","))}"
    }

    /// - Parameter start: the end of the first step. Unit of both times: milliseconds.
    private func range(_ expression: String, start: Int64, step: Int64, count: Int, _ deadline: ContinuousClock.Instant) async throws
        -> [Series]
    {
        let seconds = [("start", start), ("end", start + step * Int64(count - 1)), ("step", step)].map { "\($0)=\(Double($1) / 1000)" }
        // Without nocache, VictoriaMetrics aligns the steps differently.
        let target = "/api/v1/query_range?query=\(PercentCoding.encode(expression))&\(seconds.joined(separator: "&"))&nocache=1"
        let timeout = max(1, ContinuousClock.now.duration(to: deadline) / .seconds(1))
        let response = try await client.send(
            OutboundRequest(url + target, method: "GET", timeout: timeout, responseBytesMax: PrometheusHistory.responseBytesMax))
        guard response.status == 200 else { throw Failure(description: "HTTP status \(response.status)") }
        let json = try? RelaxedJSON.parse(response.body, sizeMax: PrometheusHistory.responseBytesMax) { _ in }
        guard case .array(let results)? = json?.object?["data"]?.object?["result"] else {
            throw Failure(description: "unexpected response")
        }
        return results.prefix(250_000 / count).map { result in
            func label(_ name: String) -> String? {
                if case .string(let text)? = result.object?["metric"]?.object?[name] { text } else { nil }
            }
            var values = [Double?](repeating: nil, count: count)
            if case .array(let pairs)? = result.object?["values"] {
                for case .array(let pair) in pairs where pair.count == 2 {
                    guard case .number(let time) = pair[0], case .string(let text) = pair[1], let value = Double(text), value.isFinite,
                        let index = Int(exactly: ((time * 1000 - Double(start)) / Double(step)).rounded()), values.indices.contains(index)
                    else { continue }
                    values[index] = value
                }
            }
            let port = label("agent").flatMap { IPAddress($0) }.flatMap { agent in
                label("datasource").flatMap { UInt32($0) }.map { (agent, $0) }
            }
            return Series(port: port, name: label("ifname"), values: values)
        }
    }
}
