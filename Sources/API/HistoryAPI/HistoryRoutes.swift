// Routes for the state of the history and its datagrams, and what all routes for the history share.

package import APISupport
internal import Bytes
internal import History
package import HTTPRouter
internal import JSON
internal import QueryDistribution
internal import QueryScope
internal import ResponseCodes
package import TrafficQueries

package struct HistoryRoutes: Sendable {
    let traffic: TrafficService
    let resolver: AgentResolver
    let indent: Int

    package init(traffic: TrafficService, resolver: AgentResolver, indent: Int) {
        self.traffic = traffic
        self.resolver = resolver
        self.indent = indent
    }

    package var routes: [Route] { [status, capture] }

    private var status: Route {
        Route(
            .get, "/history/json", needs: .read, group: HistoryParameters.group,
            summary: "Get the reach and size of the history",
            details: """
                Times are epoch milliseconds; `from` and `to` are null while nothing has been recorded. `tiers` are \
                the intervals in which \
                the busiest agent's datagrams are retained one in `oneIn`, `payloadTiers` the same for datagrams with \
                their payload, `summaryTiers` those of hourly and daily summaries, and \
                `portTiers` those of port counters, with a `step` of 0 for single polls; all newest first. `pins` are \
                retained at full resolution because of events and incidents.
                """,
            answer: .json(schema: #"{"type":"object"}"#), problems: [404: "the history is disabled"]
        ) { request in
            let status = try await readingHistory { try await traffic.reader(for: request).history.status() }
            return .json(indent: indent) { json in json.object { $0.members(of: status) } }
        }
    }

}

extension AgentResolver {
    /// Names are resolved by the live agents, and also passed on: the history knows those that are gone.
    func namedAgents(of request: RouteRequest) async throws -> AgentSelector {
        let selector = try request.agents
        guard case .listed(_, let names) = selector,
            case .listed(let addresses, _) = try await resolve(selector, for: request),
            addresses.count + names.count <= QueryLimits.agentsMax
        else { return selector }
        return .listed(addresses: addresses, names: names)
    }
}

extension RouteRequest {

    /// The parameter `n`.
    var count: Int? {
        get throws {
            try text("n").map { text in
                guard let count = Int(text) else {
                    throw HTTPProblem.invalidParameter("n", "n=\(text): expected an integer")
                }
                return count
            }
        }
    }

    /// Stored data that was not read deserves a warning in every format.
    func warnAboutUnreadData(in gaps: [HistoryGap]) {
        if let reason = gaps.compactMap(\.reason).last { warn(about: [.unreadData(reason: "\(reason)")]) }
    }

    /// For a list that has no row for the rest.
    func warn(aboutDefaultCount count: Int, of rows: String) {
        let text: String = "the list is limited to \(count) \(rows), because the request has no n"
        warnings.add(.listTruncated, text, ["limit": count])
    }

    /// For formats that cannot say it themselves.
    func warn(gaps: [HistoryGap], oneIn: Int = 1, isTruncated: Bool = false) {
        if let last = gaps.last { warn(about: [.gaps(count: gaps.count, last: last.text)]) }
        warnAboutUnreadData(in: gaps)
        if oneIn > 1 { warn(about: [.downsampled(oneIn: oneIn)]) }
        if isTruncated { warn(about: [.truncated]) }
    }
}

extension HistoryGap {
    var text: String {
        TimeText.text(interval) + (shardCount < neededCount ? " (\(shardCount) of \(neededCount) shards)" : "")
    }
}

extension JSONWriter {

    fileprivate mutating func members(of status: HistoryStatus) {
        if let interval = status.interval {
            members(interval: interval)
        } else {
            for name in ["from", "to"] { member(name) { $0.null() } }
        }
        member("bytes", status.bytes)
        member("bytesMax", status.bytesMax)
        if status.diskBytesMax > 0 {
            member("diskBytes", status.diskBytes)
            member("diskBytesMax", status.diskBytesMax)
        }
        if let error = status.diskErrors.first { member("diskError", error) }
        if status.archivedBytes > 0 { member("archivedBytes", status.archivedBytes) }
        if let error = status.bucketError { member("bucketError", error) }
        if status.isBucketShared { member("bucketWarning", "another installation uploads to the same bucket URL") }
        member("tiers", spans: status.tiers) { $0.member("oneIn", $1) }
        member("payloadTiers", spans: status.payloadTiers) { $0.member("oneIn", $1) }
        member("portTiers", spans: status.portTiers) { $0.member("step", $1 / 1_000_000) }
        member("summaryTiers", spans: status.summaryTiers) { $0.member("step", $1 / 1_000_000) }
        member("pins", spans: status.pins) { $0.member("agent", $1.description) }
        member(gaps: status.gaps)
    }

    private mutating func member<Key: Comparable>(
        _ name: String, spans: [Key: Intervals], _ label: (inout JSONWriter, Key) -> Void
    ) {
        let all = spans.flatMap { key, times in times.ranges.map { (key: key, interval: $0) } }
        member(name, objects: all.ordered { ($1.interval.lowerBound, $0.key) < ($0.interval.lowerBound, $1.key) }) {
            json, span in
            label(&json, span.key)
            json.members(interval: span.interval)
        }
    }
}
