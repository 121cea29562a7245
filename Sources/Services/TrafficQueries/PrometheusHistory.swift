// Fills the steps before the beginning of the history with port counters from the Prometheus or VictoriaMetrics server
// that scrapes /prometheus/metrics. Both have the same range query API.
//
// This works for `ALL` and for lists of agents. If the server fails, the gap remains and the response has a warning.
// Credentials in the URL are sent as Basic authentication, and no proxy is used.

internal import Bytes
package import History
internal import JSON
internal import OutboundHTTP
internal import QueryScope

package struct PrometheusHistory: Sendable {
    /// May contain `USER:PASSWORD@`, which libcurl sends as Basic authentication.
    private let url: String
    private let metricPrefix: String
    private let client: OutboundHTTPClient

    private static let responseBytesMax = 16 << 20
    /// Limit for all requests of one query.
    private static let timeout = Duration.seconds(10)

    /// Limit for the ports that a query names: VictoriaMetrics accepts 16 KiB by default.
    private static let namedPortsMax = 100

    private struct Failure: Error, CustomStringConvertible { let description: String }

    /// One result of a range query, with a value for each step.
    private struct Series {
        let port: (agent: IPAddress, ifIndex: UInt32)?
        let name: String?
        let values: [Double?]

        /// Orders the series that a port has under different names.
        var recency: (Int, Int) { (values.lastIndex { $0 != nil } ?? 0, values.firstIndex { $0 != nil } ?? 0) }
    }

    package init(url: String, metricPrefix: String) throws {
        self.url = url
        self.metricPrefix = metricPrefix
        client = try OutboundHTTPClient(isDirect: true)
    }

    /// Leaves the result as it is if Prometheus fails or has no data.
    package func complete(
        _ result: inout HistoryMetrics, _ query: HistoryMetricsQuery, _ history: HistoryCoordinator,
        warn: (String) -> Void
    )
        async
    {
        guard let gap = result.firstUnrecorded, gap.interval.lowerBound == query.interval.lowerBound,
            gap.shardCount == gap.neededCount
        else {
            return
        }
        let stepCount = (query.interval.count - 1) / Int(query.step) + 1
        let older = gap.interval == query.interval ? stepCount : gap.interval.count / Int(query.step)
        guard older > 0 else { return }
        var found: [PortSeries] = []
        do {
            let deadline = ContinuousClock.now + PrometheusHistory.timeout
            for term in query.terms.indices {
                let listed = result.series.filter { $0.term == term }.compactMap(\.port)
                if listed.count > Self.namedPortsMax, listed.count >= query.count {
                    warn(
                        "only the first \(Self.namedPortsMax) ports are certain to have their points from Prometheus")
                }
                found += try await series(term, query, including: listed, older: older, of: stepCount, deadline)
            }
        } catch {
            return warn("failed to read older port counters from Prometheus: \(error)")
        }
        func start(_ step: Int) -> Int64 {
            min(query.interval.lowerBound + Int64(step) * query.step, query.interval.upperBound)
        }
        var filled = Intervals()
        for step in 0..<older where found.contains(where: { $0.points[step] != nil }) {
            filled.insert(start(step)..<start(step + 1))
        }
        guard !filled.isEmpty else {
            return warn("Prometheus has no port counters for the time before the history")
        }

        // A port that ranks first only in Prometheus needs its recent steps, too.
        var wider = query
        var recent = result.series
        let listed = Set(recent.map(key))
        for one in found where !listed.contains(key(one)) {
            if let port = one.port { wider.extraPorts[one.term, default: []].append(port) }
        }
        if older < stepCount,
            wider.extraPorts.keys.contains(where: { term in recent.count { $0.term == term } >= query.count })
        {
            do { recent = try await history.metrics(wider).series } catch {
                warn("failed to read the recent counters of ports that were ranked by Prometheus: \(error)")
            }
        }
        result.replace(joined(found, recent, at: older), at: filled, until: start(older), query)
    }

    /// - Parameter step: the first one that comes from the history.
    private func joined(_ older: [PortSeries], _ recent: [PortSeries], at step: Int) -> [PortSeries] {
        var all = recent
        let indices = Dictionary(all.indices.map { (key(all[$0]), $0) }) { first, _ in first }
        for one in older {
            guard let index = indices[key(one)] else {
                all.append(one)
                continue
            }
            all[index].interfaceName = all[index].interfaceName ?? one.interfaceName
            all[index].minimum = [all[index].minimum, one.minimum].compactMap(\.self).min()
            all[index].points[..<step] = one.points[..<step]
            if one.port != nil { all[index].maxima[..<step] = one.maxima[..<step] }
        }
        return all
    }

    /// The aggregate of a term, or its first ports in Prometheus together with the listed ones.
    private func series(
        _ index: Int, _ query: HistoryMetricsQuery, including listed: [(agent: IPAddress, ifIndex: UInt32)], older: Int,
        of stepCount: Int,
        _ deadline: ContinuousClock.Instant
    ) async throws -> [PortSeries] {
        let term = query.terms[index]
        let selector = try selector(term, query.agents)
        let step = query.step / 1_000_000
        // Shorter windows could miss all scrapes.
        let each = "[\(max(step, 60_000))ms]"
        let all = "[\(max(step * Int64(older), 60_000))ms] @ end()"
        // A port has several series if it was renamed, or if several coordinators were scraped.
        func perPort(_ aggregation: String, _ function: String, _ window: String, by labels: String = "") -> String {
            "\(aggregation) by (agent, datasource\(labels)) (\(function)_over_time(\(selector)\(window)))"
        }
        func mean(_ window: String) -> String {
            "(\(perPort("sum", "sum", window)) / \(perPort("sum", "count", window)))"
        }
        func fetch(_ expression: String) async throws -> [Series] {
            try await range(
                expression, start: query.interval.lowerBound / 1_000_000 + step, step: step, count: older, deadline)
        }
        func padded(_ found: Series) -> PortSeries {
            var series = PortSeries(term: index, port: found.port, stepCount: stepCount)
            series.points[..<older] = found.values[...]
            return series
        }
        if let name = term.aggregation?.rawValue {
            let ports = term.aggregation == .max || term.aggregation == .min ? perPort(name, name, each) : mean(each)
            return try await fetch("\(name)(\(ports))").filter { $0.port == nil }.prefix(1).map(padded)
        }
        // The tiny share of the mean only breaks ties.
        let top =
            switch query.ranking {
            case .mean: "topk(\(query.count), \(mean(all)))"
            case .max: "topk(\(query.count), \(perPort("max", "max", all)) + 1e-12 * \(mean(all)))"
            case .min: "bottomk(\(query.count), \(perPort("min", "min", all)) - 1e-12 * \(mean(all)))"
            }
        let named = Dictionary(grouping: listed.prefix(PrometheusHistory.namedPortsMax), by: \.agent).map {
            agent, ports in
            let labels = "agent=\"\(agent)\",datasource=~\"\(ports.map { "\($0.ifIndex)" }.joined(separator: "|"))\""
            return "count_over_time(\(metricPrefix)\(term.metricName){\(labels)}\(each))"
        }
        let wanted = " and on (agent, datasource) (\(([top] + named).joined(separator: " or ")))"
        var series = try await fetch(mean(each) + wanted).filter { $0.port != nil }.prefix(query.count + listed.count)
            .map(padded)
        let indices = Dictionary(series.indices.map { (key(series[$0].port), $0) }) { first, _ in first }
        for one in try await fetch(perPort("max", "max", each, by: ", ifname") + wanted).ordered(by: {
            $0.recency < $1.recency
        }) {
            guard let index = indices[key(one.port)] else { continue }
            series[index].interfaceName = one.name ?? series[index].interfaceName
            for case (let step, let value?) in one.values.enumerated() {
                series[index].maxima[step] = max(value, series[index].maxima[step] ?? value)
            }
        }
        guard query.ranking == .min else { return series }
        for one in try await fetch(perPort("min", "min", each) + wanted) {
            if let index = indices[key(one.port)] { series[index].minimum = one.values.compactMap(\.self).min() }
        }
        return series
    }

    private func key(_ series: PortSeries) -> String { "\(series.term) \(key(series.port))" }

    private func key(_ port: (agent: IPAddress, ifIndex: UInt32)?) -> String {
        port.map { "\($0.agent) \($0.ifIndex)" } ?? ""
    }

    /// Made only of addresses, numbers and known metric names, so that a client cannot inject PromQL.
    private func selector(_ term: HistoryMetricsQuery.Term, _ agents: AgentSelector) throws -> String {
        var labels = term.ifIndex.map { ["datasource=\"\($0)\""] } ?? []
        switch agents {
        case .all: break
        case .listed(let addresses, _) where !addresses.isEmpty:
            labels.append(
                "agent=~\"\(addresses.ordered().map { $0.description.replacing(".", with: "[.]") }.joined(separator: "|"))\""
            )
        case .restricted: throw Failure(description: "its series cannot be selected by the labels of ports")
        default: throw Failure(description: "select ALL, or agents by address")
        }
        return "\(metricPrefix)\(term.metricName){\(labels.joined(separator: ","))}"
    }

    /// - Parameter start: the end of the first step. Unit of both times: milliseconds.
    private func range(_ expression: String, start: Int64, step: Int64, count: Int, _ deadline: ContinuousClock.Instant)
        async throws
        -> [Series]
    {
        let seconds = [("start", start), ("end", start + step * Int64(count - 1)), ("step", step)].map {
            "\($0)=\(Double($1) / 1000)"
        }
        // Without nocache, VictoriaMetrics aligns the steps differently.
        let target =
            "/api/v1/query_range?query=\(PercentCoding.encode(expression))&\(seconds.joined(separator: "&"))&nocache=1"
        let timeout = max(1, ContinuousClock.now.duration(to: deadline) / .seconds(1))
        let response = try await client.send(
            OutboundRequest(
                url + target, method: "GET", timeout: timeout, responseBytesMax: PrometheusHistory.responseBytesMax))
        guard response.status == 200 else { throw Failure(description: "HTTP status \(response.status)") }
        let json = try? RelaxedJSON.parse(response.body, sizeMax: PrometheusHistory.responseBytesMax)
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
                    guard case .number(let time) = pair[0], case .string(let text) = pair[1], let value = Double(text),
                        value.isFinite,
                        let index = Int(exactly: ((time * 1000 - Double(start)) / Double(step)).rounded()),
                        values.indices.contains(index)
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
