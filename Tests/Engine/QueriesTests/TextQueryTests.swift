// Scrapes and dumps: the text that shards write is that of their rows, however agents are distributed.

import AgentRecords
import Bytes
import DatagramBuilding
import Foundation
import MetricCatalogue
import Queries
import QueryScope
import SeededRandom
import SFlow
import ShardEngine
import Testing

@Suite struct TextQueries {
    /// Agents whose names need escaping, some without names, some with guests.
    private static func fabric(shards: Int) -> Fabric {
        let fabric = Fabric(shards: shards)
        for agent: UInt32 in 1...9 {
            fabric.ports(agent, 1...(agent * 3), age: Int64(agent))
            if agent % 3 == 0 { fabric.host(agent, "leaf \"\(agent)\"\\", load: Float(agent) / 3) }
            fabric.gauge(agent, "web", "hits-a", Double(agent) / 7, sequence: 20)
            fabric.gauge(agent, "web", "hits_a", Double(agent) * 1e20, sequence: 21)
            let guest = DataSource(classNumber: 3, index: agent)
            for (number, name) in [
                "vm\(agent)", "k8s_nginx_web-\(agent)_default_0a1b_0", "k8s_POD_web-1_default_0a1b_0",
            ].enumerated()
            where Int(agent) % 4 == number {
                fabric.send(
                    agent, sequence: 22,
                    [.counters(1, guest, [.hostDescription(name), .record("virt_memory", ["memory": 7])])])
            }
        }
        return fabric
    }

    private static func queries() throws -> [TextQuery] {
        let names = [
            "ifspeed", "ifname", "load_one", "hits-a", "hits_a", "2.ifspeed", "vir_mem_total", "no_such_metric",
        ]
        let metrics = try names.map { try MetricReference($0) }
        let families = MetricFamily.families(of: metrics, prefix: "sflow_")
        #expect(families.count == names.count - 2, "two pairs have one name in Prometheus")
        let filter = try RowFilter([(name: "ifname", pattern: "swp*1")])
        return [AgentSelector.all, try AgentSelector("0.0.0.2,0.0.0.7,leaf"), .core].flatMap { agents in
            [RowFilter.none, filter].flatMap { filter in
                [.lines(families), .objects(of: nil, indent: 0), .objects(of: metrics, indent: 3)].map {
                    TextQuery(agents: agents, filter: filter, form: $0)
                }
            }
        }
    }

    /// Merges pages as hosts do, from a function that returns the next page of a source.
    private static func merged(_ sources: Int, _ nextPage: (Int) -> TextPage?) throws -> String {
        var merge = TextMerge(sources: sources)
        var bytes: [UInt8] = []
        while true {
            for source in merge.starving { merge.receive(nextPage(source), from: source) }
            guard let page = merge.next() else { return try #require(String(validating: bytes, as: UTF8.self)) }
            #expect(page.blocks.reduce(0) { $0 + $1.byteCount } == page.bytes.count)
            bytes += page.bytes
        }
    }

    private static func text(_ query: TextQuery, _ fabric: Fabric) throws -> String {
        var cursors = fabric.shards.map { _ in TextCursor(query, at: Fabric.instant) }
        return try merged(cursors.count) { cursors[$0].next(in: [fabric.shards[$0]]) }
    }

    private static func rows(_ query: TextQuery, _ columns: RowQuery.Columns, _ fabric: Fabric) -> [Row] {
        fabric.rows(RowQuery(agents: query.agents, columns: columns, filter: query.filter))
    }

    /// The beginning and the value of each line, according to the rows.
    private static func series(_ query: TextQuery, _ family: MetricFamily, _ fabric: Fabric) -> [(String, Double)] {
        rows(query, .anyOf(family.metrics), fabric).compactMap { row in
            // The pause containers of pods have no series.
            guard !["3.2", "3.6"].contains(row.place.source.description) else { return nil }
            for case let cell? in row.cells {
                guard case .number(let number) = cell.reading.value else { continue }
                return ("\(family.name){agent=\"\(row.place.agent)\",datasource=\"\(row.place.source)\"", number)
            }
            return nil
        }
    }

    private static func check(_ text: String, isThatOfTheRowsOf query: TextQuery, _ fabric: Fabric) throws {
        switch query.form {
        case .lines(let families):
            let expected: [(String, Double)] = families.flatMap { series(query, $0, fabric) }
            let lines: [Substring] = text.split(separator: "\n")
            #expect(lines.count == expected.count)
            for (line, (start, value)) in zip(lines, expected) {
                #expect(line.hasPrefix(start) && line.split(separator: " ").last.flatMap { Double($0) } == value)
            }
        case .objects(let metrics, _):
            let expected: [[String]] = rows(query, metrics.map { .anyOf($0) } ?? .all, fabric).flatMap { row in
                row.cells.compactMap(\.self).map { [row.place.agent.description, $0.source.description, $0.name] }
            }
            let array: Any = try JSONSerialization.jsonObject(with: Data("[\(text.dropFirst())]".utf8))
            let objects: [[String: Any]] = try #require(array as? [[String: Any]])
            let found: [[String]] = objects.map { object in
                ["agent", "dataSource", "metricName"].compactMap { object[$0] as? String }
            }
            #expect(found == expected)
        }
    }

    @Test func theTextIsThatOfTheRowsForAnySplit() throws {
        let whole = TextQueries.fabric(shards: 1)
        let fabrics = [2, 5].map { TextQueries.fabric(shards: $0) }
        var lengths: Set<Int> = []
        for query in try TextQueries.queries() {
            let text = try TextQueries.text(query, whole)
            try TextQueries.check(text, isThatOfTheRowsOf: query, whole)
            for fabric in fabrics { #expect(try TextQueries.text(query, fabric) == text) }
            lengths.insert(text.utf8.count)
        }
        #expect(lengths.count > 10, "the answers differ")
    }

    @Test func partsAreTheWhole() throws {
        let fabric = TextQueries.fabric(shards: 3)
        let families = MetricFamily.families(of: [try MetricReference("ifspeed")], prefix: "")
        func lines(_ part: AgentPart?) throws -> [Substring] {
            let query = TextQuery(agents: .all, part: part, filter: .none, form: .lines(families))
            return try TextQueries.text(query, fabric).split(separator: "\n")
        }
        let parts = try (1...4).map { try lines(AgentPart($0, of: 4)) }
        #expect(parts.count { !$0.isEmpty } > 1)
        #expect(parts.joined().sorted() == (try lines(nil)).sorted())
        #expect(AgentPart("3/8") == AgentPart(3, of: 8))
        for text in ["", "3", "0/8", "9/8", "1/0", "-1/8", "1/1025", "1/2/3", "a/b", " 1/2"] {
            #expect(AgentPart(text) == nil, "\(text)")
        }
    }

    @Test func lines() throws {
        let metrics = try ["ifspeed", "hits-a", "hits_a"].map { try MetricReference($0) }
        let families = MetricFamily.families(of: metrics, prefix: "")
        let agents = try AgentSelector("0.0.0.3")
        let text = try TextQueries.text(
            TextQuery(agents: agents, filter: .none, form: .lines(families)), TextQueries.fabric(shards: 2))
        let lines = text.split(separator: "\n")
        #expect(lines.count == 10)
        #expect(lines.first == #"ifspeed{agent="0.0.0.3",datasource="1",host="leaf \"3\"\\",ifname="swp1"} 1000"#)
        #expect(lines.last == #"hits_a{agent="0.0.0.3",datasource="web",host="leaf \"3\"\\"} 0.42857142857142855"#)
    }

    @Test func aDataSourceMayAppearDuringAScrape() throws {
        let fabric = Fabric()
        for agent: UInt32 in 1...2_100 { fabric.gauge(agent, "web", "hits", 1) }
        let families = MetricFamily.families(of: try ["hits", "misses"].map { try MetricReference($0) }, prefix: "")
        var cursor = TextCursor(TextQuery(agents: .all, filter: .none, form: .lines(families)), at: Fabric.instant)
        _ = cursor.next(in: fabric.shards)
        fabric.gauge(1, "cache", "misses", 2, sequence: 2)
        let rest = try TextQueries.merged(1) { _ in cursor.next(in: fabric.shards) }
        #expect(rest.split(separator: "\n").last == #"misses{agent="0.0.0.1",datasource="cache"} 2"#)
    }

    /// A page ends after some number of agents, whether they have anything or not, so that datagrams do not wait.
    @Test func pagesAreBounded() throws {
        let fabric = Fabric()
        for agent: UInt32 in 1...5_000 { fabric.gauge(agent, "web", "hits", 1) }
        let hits = try MetricReference("hits")
        let nothing = try MetricReference("nothing")
        var cursor = TextCursor(
            TextQuery(agents: .all, filter: .none, form: .objects(of: [nothing], indent: 0)), at: Fabric.instant)
        var pages = 0
        while let page = cursor.next(in: fabric.shards) {
            #expect(page == TextPage())
            pages += 1
        }
        #expect(pages > 2)
        let all = TextQuery(agents: .all, filter: .none, form: .objects(of: [hits], indent: 1))
        cursor = TextCursor(all, at: Fabric.instant)
        var blocks: [TextPage.Block] = []
        while let page = cursor.next(in: fabric.shards) {
            #expect(page.bytes.count < 100_000)
            blocks += page.blocks
        }
        #expect(blocks.map(\.agent) == (1...5_000).map { IPAddress(v4: $0) })
    }
}
