// /events/json and /flows/json: the format, the parameters, and waiting.

import AgentRecords
import Bytes
import EventLogs
import FairWaiting
import HTTPRouter
import ShardEngine
import Testing

@Suite struct EventRoutesOverHTTP {
    private static let thresholds = [
        ActiveThreshold(name: "busy", metric: "ifinoctets", level: 10_000_000),
        ActiveThreshold(name: "load", metric: "load_one", level: 1),
    ]

    private func event(_ threshold: String, key: String? = nil, values: [Double] = []) -> ThresholdEvent {
        ThresholdEvent(
            time: TestAPI.start + 1_500_000, threshold: threshold, metric: "f", level: 0.5, value: 2, agent: IPAddress(v4: 0x0A00_0009),
            source: .named("a\"b"), flowKey: key, values: values)
    }

    private func flow(_ name: String, values: [Double] = []) -> FlowRecord {
        FlowRecord(
            name: name, agent: IPAddress(v4: 0x0A00_0009), source: .named("4"), flowKey: "1,2", value: 120_000, values: values,
            start: TestAPI.start, end: TestAPI.start + 9 * TestAPI.second)
    }

    /// Waits until a request waits for the log's next record.
    private func waitForReader<Record>(of log: RecordLog<Record>) async throws {
        try #require(try await comesTrue { log.waitingCount > 0 }, "nobody waits")
    }

    @Test(arguments: Way.available) func eventsOfTheFabric(way: Way) async throws {
        try await withAPI([way], { $0.thresholds = EventRoutesOverHTTP.thresholds }) { api in
            let all = try await api.ask(way, "/events/json").objects
            // Port 2 of leaf1, port 1 of leaf2, and the load of leaf2.
            #expect(all.map { $0["eventID"] as? Int } == [2, 1, 0])
            let busy = try await api.ask(way, "/events/json?thresholdID=busy&maxEvents=5&timeout=60&eventID=-1").objects
            #expect(busy.count == 2)
            let last = try #require(busy.first { $0["agent"] as? String == "10.0.0.2" })
            #expect(last["thresholdID"] as? String == "busy")
            #expect(last["metric"] as? String == "ifinoctets")
            #expect(last["threshold"] as? Double == 10_000_000)
            #expect(last["value"] as? Double == 50_000_000)
            #expect(last["dataSource"] as? String == "1")
            #expect(last["timestamp"] as? Int == 1_700_000_020_000)
            #expect(last["flowKey"] == nil && last["values"] == nil)
            let analyzer = try await api.ask(way, "/analyzer/json").object
            #expect(analyzer["eventsGenerated"] as? Int == 3 && analyzer["eventsLost"] as? Int == 0)
            #expect(analyzer["flowsGenerated"] as? Int == 0 && analyzer["flowsLost"] as? Int == 0)
        }
    }

    @Test func countsWithoutAGapFailNoPoll() async throws {
        try await withAPI { api in
            api.events.accept(Outbox(events: [event("x")], flows: [flow("f")]), of: 0)
            api.events.accept(Outbox(eventsLost: 1, flowsLost: 1, gaps: Outbox.Gaps()), of: 0)
            for path in ["/events/json?eventID=0", "/flows/json?flowID=0"] {
                let entries = try await api.ask(.call, path).objects
                #expect(entries.isEmpty)
            }
            #expect(api.events.events.nextID == 1 && api.events.flows.nextID == 1)
            #expect(api.events.events.counters.lost == 1 && api.events.flows.counters.lost == 1)
        }
    }

    @Test func aNewClientGetsTheEntriesBeforeALossAndPassesIt() async throws {
        try await withAPI { api in
            func expect(_ query: String, _ expected: [Int?]) async throws {
                let ids = try await api.ask(.call, "/events/json?" + query).objects.map { $0["eventID"] as? Int }
                #expect(ids == expected, "\(query)")
            }
            api.events.accept(Outbox(events: [event("x"), event("y"), event("z")], eventsLost: 1), of: 0)
            try await expect("eventID=-1", [3, 1, 0])
            try await expect("eventID=-1&maxEvents=2", [3, 1])
            try await expect("eventID=3", [])
            api.events.accept(Outbox(events: [event("x"), event("y")]), of: 0)
            try await expect("eventID=-1", [5, 4, 2, 1, 0])
            try await expect("eventID=-1&maxEvents=3", [5, 4, 2])
            try await expect("eventID=-1&maxEvents=1", [4])
        }
    }

    @Test func membersOfFlows() async throws {
        try await withAPI { api in
            api.events.events.append([event("x", key: "1,2", values: [1, 2.5]), event("y", key: "")])
            let events = try await api.ask(.call, "/events/json").objects
            #expect(events[0]["flowKey"] as? String == "")
            #expect(events[0]["dataSource"] as? String == "a\"b")
            #expect(events[0]["timestamp"] as? Int == 1_700_000_000_001)
            #expect(events[1]["flowKey"] as? String == "1,2")
            #expect(events[1]["values"] as? [Double] == [1, 2.5])

            api.events.flows.append([flow("tcp"), flow("udp", values: [7])])
            let flows = try await api.ask(.call, "/flows/json?name=udp&maxFlows=10&timeout=60&flowID=").objects
            #expect(flows.count == 1)
            #expect(flows[0]["flowID"] as? Int == 1)
            #expect(flows[0]["flowKeys"] as? String == "1,2")
            #expect(flows[0]["value"] as? Double == 120_000)
            #expect(flows[0]["values"] as? [Double] == [7])
            #expect(flows[0]["start"] as? Int == 1_700_000_000_000)
            #expect(flows[0]["end"] as? Int == 1_700_000_009_000)
            #expect(flows[0]["agent"] as? String == "10.0.0.9")
            #expect(flows[0]["dataSource"] as? String == "4")
            #expect(try await api.ask(.call, "/flows/json?flowID=0").objects.map { $0["flowID"] as? Int } == [1])
            #expect(try await api.ask(.call, "/flows/json?flowID=1").text == "[]\n")
            #expect(try await api.ask(.call, "/flows/json?flowID=2&maxFlows=1").objects.map { $0["flowID"] as? Int } == [0])
        }
    }

    /// The loop in published monitoring scripts: more events at once than fit into an answer, none of which may be missed.
    @Test(arguments: Way.available) func aLoopHearsOfAll(way: Way) async throws {
        try await withAPI([way]) { api in
            api.events.events.append((0..<35).map { event($0 % 5 == 0 ? "other" : "x") })
            var last = -1, heard: [Int] = []
            while true {
                let answer = try await api.ask(way, "/events/json?thresholdID=x&maxEvents=10&eventID=\(last)").objects
                guard let newest = answer.first?["eventID"] as? Int else { break }
                heard += answer.reversed().compactMap { $0["eventID"] as? Int }
                last = newest
            }
            #expect(heard == (0..<35).filter { $0 % 5 != 0 })
            #expect(try await api.ask(way, "/events/json?maxEvents=2").objects.map { $0["eventID"] as? Int } == [34, 33])
        }
    }

    /// The logs retain 1,000 entries.
    @Test(arguments: [("/flows/json", "flowID", "name", "maxFlows"), ("/events/json", "eventID", "thresholdID", "maxEvents")])
    func aGapIsAnErrorFromWhichAClientRecovers(path: String, id: String, name: String, limit: String) async throws {
        try await withAPI { api in
            func add(_ count: Int, _ subject: String) {
                api.events.events.append(Array(repeating: event(subject), count: count))
                api.events.flows.append(Array(repeating: flow(subject), count: count))
            }
            func ids(_ query: String) async throws -> [Int] {
                try await api.ask(.call, "\(path)?\(query)").objects.compactMap { $0[id] as? Int }
            }
            add(1, "quiet")
            add(2_999, "busy")
            add(1, "quiet")
            let refused = try await api.ask(.call, "\(path)?\(id)=1999&timeout=3600")
            #expect(refused.status == 410 && refused.headers["weir-error"]?.contains("records_discarded") == true)
            #expect(try await ids("\(id)=2000").count == 1_000)
            #expect(try await ids("\(id)=0&\(name)=quiet") == [3_000], "no wanted entry was discarded")
            #expect(try await ids("\(id)=-1").count == 1_000)

            // The oldest entries are discarded while the restarted client reads its first ones.
            let last = try #require(try await ids("\(id)=-1&\(limit)=10").first)
            add(400, "busy")
            #expect(try await ids("\(id)=\(last)&\(limit)=1") == [last + 1])
        }
    }

    @Test func aBurstCanOverrunAWaitingClient() async throws {
        try await withAPI { api in
            api.events.flows.append([flow("a")])
            async let answer = api.ask(.call, "/flows/json?flowID=0&timeout=3600")
            try await waitForReader(of: api.events.flows)
            api.events.flows.append(Array(repeating: flow("a"), count: 3_000))
            let status = try await answer.status
            #expect(status == 410)
        }
    }

    @Test(arguments: Way.available) func whatIsExceededNow(way: Way) async throws {
        let thresholds = [
            ActiveThreshold(name: "fast", metric: "ifspeed", level: 5e9), ActiveThreshold(name: "some", metric: "ifspeed", level: 1),
        ]
        let cases: [(query: String, expected: [String])] = [
            ("ALL/json?thresholdID=fast", ["fast 10.0.0.1 2 ifspeed"]), ("leaf1/json?metric=1.ifspeed", ["some 10.0.0.1 1 ifspeed"]),
            ("leaf1/json?metric=ifspeed&flowKey=a", ["fast 10.0.0.1 2 ifspeed", "some 10.0.0.1 1 ifspeed", "some 10.0.0.1 2 ifspeed"]),
            ("leaf1/json?metric=ifinoctets", []), ("10.0.0.9/json", []),
        ]
        try await withAPI([way], { $0.thresholds = thresholds }) { api in
            for (query, expected) in cases {
                let found = try await api.ask(way, "/triggered/" + query).objects.map { one in
                    ["thresholdID", "agent", "dataSource", "metric", "flowKey"].compactMap { one[$0] as? String }.joined(separator: " ")
                }
                #expect(found == expected, "\(query)")
            }
        }
    }

    @Test func severalNames() async throws {
        try await withAPI { api in
            api.events.events.append(["a", "b", "c", "a"].map { event($0) })
            api.events.flows.append(["a", "b", "c"].map { flow($0) })
            let cases: [(path: String, ids: [Int])] = [
                ("/events/json?thresholdID=a&thresholdID=c", [3, 2, 0]), ("/events/json?thresholdID=a&thresholdID=", [3, 0]),
                ("/events/json?thresholdID=", [3, 2, 1, 0]), ("/flows/json?name=c&name=b&flowID=-1&maxFlows=1", [1]),
            ]
            for (path, ids) in cases {
                let found = try await api.ask(.call, path).objects
                #expect(found.map { ($0["eventID"] ?? $0["flowID"]) as? Int } == ids, "\(path)")
            }
        }
    }

    @Test func aRequestWaitsForTheNextEvent() async throws {
        try await withAPI { api in
            async let answer = api.ask(.call, "/events/json?eventID=-1&timeout=3600&thresholdID=y")
            try await waitForReader(of: api.events.events)
            api.events.events.append([event("x")])
            #expect(api.events.events.waitingCount == 1)
            api.events.events.append([event("y")])
            let objects = try await answer.objects
            #expect(objects.map { $0["eventID"] as? Int } == [1])
        }
    }

    @Test(arguments: ["0", "0.001"]) func nothingInTime(timeout: String) async throws {
        try await withAPI { api in
            let answer = try await api.ask(.call, "/events/json?timeout=\(timeout)")
            #expect(answer.status == 200 && answer.text == "[]\n")
            #expect(answer.headers["cache-control"] == "no-cache, no-store")
        }
    }

    @Test func aClientThatGoesAwayWaitsNoLonger() async throws {
        try await withAPI { api in
            let request = Task { try await api.ask(.call, "/flows/json?timeout=3600") }
            try await waitForReader(of: api.events.flows)
            request.cancel()
            _ = try await request.value
            #expect(api.events.flows.waitingCount == 0)
        }
    }

    @Test(arguments: [
        "eventID=x", "eventID=99999999999999999999", "maxEvents=-1", "maxEvents=1.5", "timeout=-1", "timeout=nan", "timeout=x",
    ])
    func mistakes(query: String) async throws {
        try await withAPI { api in
            let answer = try await api.ask(.call, "/events/json?\(query)")
            #expect(answer.status == 400)
            #expect(try answer.message.contains(query.prefix { $0 != "=" }))
        }
    }
}
