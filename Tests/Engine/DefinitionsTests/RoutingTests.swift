import BGP
import Bytes
import Definitions
import JSON
import Testing

@Suite struct RoutingTests {
    /// What is shown can be put again.
    @Test(
        arguments: [
            (.neighbor, #"{"address":"198.51.100.1","as":65000}"#),
            (.neighbor, #"{"address":"2001:db8::1","localAs":65000,"port":179}"#),
            (
                .neighbor,
                #"{"address":"198.51.100.1","as":4200000000,"localAs":65000,"id":"10.0.0.1","holdTime":0,"restartTime":0,"hops":1,"#
                    + #""families":"ipv4,flowspec","password":"x","maxRoutes":5,"maxRules":0}"#
            ), (.route, #"{"prefix":"203.0.113.0/24","nexthop":"198.51.100.1"}"#),
            (
                .route,
                #"{"prefix":"2001:db8::/48","nexthop":"100::1","communities":"65000:1-65000:2,blackhole","largecommunities":"1:2:3","#
                    + #""extendedcommunities":"rt:65000:1-soo:70000:2-0x8006000000000000","localpref":200,"med":"5","aspath":"1-2-3","#
                    + #""origin":"EGP","neighbors":["edge1"],"ttl":60}"#
            ), (.route, #"{"prefix":"0.0.0.0/0","nexthop":"198.51.100.1","force":true}"#),
            (
                .rule,
                #"{"match":{"destination":"203.0.113.7","protocol":17,"port":["=53",123]},"then":{"traffic-rate":0}}"#
            ),
            (
                .rule,
                #"{"match":{"version":"6","tcp-flags":"=S"},"then":{"traffic-marking":"af11","communities":"65000:1-128:6:0"}}"#
            ),
            (.route, #"{"prefix":"2001:db8::1","nexthop":"2001:db8::2","nexthoplinklocal":"fe80::2","whileUp":true}"#),
            (.source, #"{"agents":"EDGE","neighbor":"2001:db8::1","t":60,"value":"frames"}"#),
            (.nextHops, #"{"198.51.100.1":"02:00:00:00:00:aa","2001:db8::2":"020000000001"}"#),
        ] as [(DefinitionKind, String)])
    func shownAndPutAgain(_ kind: DefinitionKind, _ text: String) throws {
        let first = try shownAgain(kind, text)
        #expect(try shownAgain(kind, first) == first)
    }

    @Test func whatIsShown() throws {
        #expect(
            try shownAgain(
                .route, #"{"prefix":"203.0.113.0/24","nexthop":"198.51.100.1","communities":["blackhole","1:2"]}"#)
                == #"{"prefix":"203.0.113.0/24","nexthop":"198.51.100.1","communities":"1:2-65535:666"}"#)
        #expect(
            try shownAgain(
                .route,
                #"{"prefix":"203.0.113.0/24","nexthop":"198.51.100.1","communities":"no-peer-blackhole-no-export"}"#)
                == #"{"prefix":"203.0.113.0/24","nexthop":"198.51.100.1","communities":"65535:666-65535:65281-65535:65284"}"#
        )
        #expect(
            try shownAgain(.rule, #"{"match":{"protocol":[17,"=6"],"destination":"::/1"},"then":{"traffic-rate":0}}"#)
                == #"{"match":{"destination":"::/1","protocol":"17|=6"},"then":{"traffic-rate":"0"}}"#)
    }

    @Test(
        arguments: [
            (
                .route, #"{"prefix":"203.0.113.7/3","nexthop":"198.51.100.1"}"#,
                "prefix: \"203.0.113.7/3\" has host bits set"
            ),
            (
                .rule, #"{"match":{"source":"2001:db8::7/3"},"then":{"traffic-rate":0}}"#,
                "match.source: \"2001:db8::7/3\" has host bits"
            ),
            (
                .rule, #"{"match":{"protocol":6,"port":">=1024 <2048"},"then":{"traffic-rate":0}}"#,
                "match.port: its alternatives"
            ),
            (
                .rule, #"{"match":{"port":">=1024 &"},"then":{"traffic-rate":0}}"#,
                "match.port: & needs a comparison on each side"
            ),
            (.source, #"{"agents":"ALL"}"#, "neighbor: missing"),
            (.source, #"{"agents":["10.0.0.1","leaf1"],"neighbor":"edge1"}"#, "agents: expected addresses"),
            (.source, #"{"agents":["10.0.0.1","ALL"],"neighbor":"edge1"}"#, "agents: expected either"),
            (.source, #"{"agents":"EDGE,ALL","neighbor":"edge1"}"#, "agents: expected either"),
            (.nextHops, #"{"198.51.100.1":"here"}"#, "198.51.100.1: expected a MAC address"),
            (.nextHops, #"{"here":"020000000001"}"#, "expected addresses of next hops"),
            (
                .route, #"{"prefix":"203.0.113.7","nexthop":"198.51.100.1","nexthoplinklocal":"fe80::2"}"#,
                "nexthoplinklocal: expected"
            ),
            (.source, #"{"neighbor":"edge1","value":"requests"}"#, "value: expected bytes or frames"),
            (.neighbor, #"{"as":65000}"#, "address: missing"),
            (.neighbor, #"{"address":"198.51.100.1"}"#, "as: missing"),
            (.neighbor, #"{"address":"198.51.100.1","as":0}"#, "as: expected an integer"),
            (.neighbor, #"{"address":"198.51.100.1","as":1,"holdTime":2}"#, "holdTime: expected 0"),
            (.neighbor, #"{"address":"198.51.100.1","as":1,"families":"ipv5"}"#, "families[0]: expected one of"),
            (.neighbor, #"{"address":"198.51.100.1","as":1,"pasword":"x"}"#, "did you mean password"),
            (.route, #"{"prefix":"203.0.113.7"}"#, "nexthop: missing"),
            (.route, #"{"prefix":"203.0.113.7","nexthop":"100::1"}"#, "nexthop: expected an IPv4 address"),
            (.route, #"{"prefix":"0.0.0.0/0","nexthop":"198.51.100.1"}"#, "add \"force\":true"),
            (
                .route, #"{"prefix":"203.0.113.7","nexthop":"198.51.100.1","communities":"70000:1"}"#,
                "communities: expected 65000:666"
            ),
            (.route, #"{"prefix":"203.0.113.7","nexthop":"198.51.100.1","ttl":-1}"#, "ttl: expected seconds"),
            (.rule, #"{"match":{"protocol":"=17"}}"#, "then: expected an object"),
            (.rule, #"{"match":{"port":1},"then":{}}"#, "then: no action"),
            (.rule, #"{"match":{},"then":{"traffic-rate":"0"}}"#, "match: matches all packets"),
            (
                .rule, #"{"match":{"destination":"0.0.0.0/0","protocol":">=0"},"then":{"traffic-rate":"0"}}"#,
                "add \"force\":true"
            ),
            // With this passed over, the rule would be for all of UDP.
            (
                .rule, #"{"match":{"protocol":"=17","vlan":"=5"},"then":{"traffic-rate":"0"}}"#,
                "match.vlan: unknown member"
            ),
            (
                .rule, #"{"match":{"destination":"::1","source":"10.0.0.1"},"then":{"traffic-rate":"0"}}"#,
                "match.source: expected an IPv6 prefix"
            ),
            (.rule, #"{"match":{"protocol":"=x"},"then":{"traffic-rate":"0"}}"#, "match.protocol: "),
        ] as [(DefinitionKind, String, String)])
    func refused(_ kind: DefinitionKind, _ text: String, _ expected: String) {
        let message = refusal(kind, text)
        #expect(message.contains(expected), "\(message)")
    }

    private func set(_ definitions: [(DefinitionKind, String, String)]) throws -> DefinitionSet {
        try definitions.reduce(.empty) { set, definition in
            try set.applying(
                .put(name: definition.1, Definition(definition.0, json: json(definition.2))), reservedMetricNames: [])
        }
    }

    @Test func oneNeighborAnAddress() throws {
        let neighbor = #"{"address":"198.51.100.1","as":65000}"#
        #expect(throws: DefinitionError.self) { try set([(.neighbor, "a", neighbor), (.neighbor, "b", neighbor)]) }
    }

    @Test(arguments: [
        ("{match:{protocol:6},then:{'traffic-rate':0}}", false),
        ("{match:{protocol:6},then:{communities:'128:6:0'}}", false),
        ("{match:{protocol:'!=17',version:6},then:{'traffic-rate':'0.0'}}", false),
        ("{match:{protocol:6},then:{'traffic-rate':0},force:true}", true),
        ("{match:{protocol:6,destination:'0.0.0.0/0'},then:{'traffic-rate':0}}", true),
        ("{match:{protocol:6,port:445},then:{'traffic-rate':0}}", true),
        ("{match:{protocol:6},then:{'traffic-marking':10}}", true),
        ("{match:{protocol:47},then:{'traffic-rate':0}}", true),
    ])
    func aStoredRuleDiscardsAllTCPOnlyIfItSaysSo(_ rule: String, _ isAdvertised: Bool) throws {
        var restored = DefinitionSet.empty
        _ = restored.restore(try DefinitionDocument(json: json("{rules:{a:\(rule)}}")), reservedMetricNames: [])
        #expect(restored.rules.count == 1 && restored.routingPlan.offers.count == (isAdvertised ? 1 : 0))
    }

    @Test func timeToLive() throws {
        let route = #"{"prefix":"203.0.113.7","nexthop":"198.51.100.1","ttl":60}"#
        let rule = #"{"match":{"protocol":"=17"},"then":{"traffic-rate":"0"}}"#
        let begun = try set([(.route, "a", route), (.rule, "b", rule)]).begun(at: 1000)
        #expect(begun.removals(at: 1059, connected: []) == [])
        #expect(begun.removals(at: 1060, connected: []) == [.delete(.route, name: "a")])
        // It does not begin anew.
        #expect(begun.begun(at: 2000) == begun)
    }

    @Test func untilTheSessionEnds() throws {
        let neighbor = #"{"address":"198.51.100.1","as":65000}"#
        let next = #""nexthop":"198.51.100.2","whileUp":true"#
        let set = try set([
            (.neighbor, "edge1", neighbor), (.route, "any", #"{"prefix":"203.0.113.7",\#(next)}"#),
            (.route, "one", #"{"prefix":"203.0.113.8","neighbors":"198.51.100.1",\#(next)}"#),
        ])
        #expect(set.removals(at: 0, connected: ["edge1"]) == [])
        #expect(set.removals(at: 0, connected: ["edge2"]) == [.delete(.route, name: "one")])
        #expect(Set(set.removals(at: 0, connected: []).map { "\($0)" }).count == 2)
    }

    @Test func neighborsByAddress() throws {
        let set = try set([
            (.neighbor, "edge1", #"{"address":"198.51.100.1","as":65000}"#),
            (.route, "a", #"{"prefix":"203.0.113.7","nexthop":"198.51.100.2","neighbors":"198.51.100.1,edge2"}"#),
            (.source, "b", #"{"neighbor":"::ffff:198.51.100.1"}"#),
        ])
        #expect(set.routingPlan.offers.values.map(\.neighbors) == [["edge1", "edge2"]])
        #expect(set.routingPlan.sources.map(\.neighbor) == ["edge1"])
    }

    /// An agent's traffic belongs to one source, as its samples do.
    @Test func trafficOfSources() throws {
        let (a, b) = (IPAddress(v4: 0x0A00_0001), IPAddress(v4: 0x0A00_0002))
        let set = try set([
            (.source, "1", #"{"agents":"10.0.0.1","neighbor":"edge1"}"#),
            (.source, "2", #"{"agents":"10.0.0.1,10.0.0.2","neighbor":"edge2"}"#),
            (.source, "3", #"{"neighbor":"edge1","neighbor6":"edge2"}"#),
            (.source, "4", #"{"agents":"EDGE","neighbor":"edge1"}"#),
        ])
        let first = set.traffic(of: "edge1", isIPv6: false, bySource: false)
        #expect(first.map(\.agents) == [[a], []] && first.map(\.others) == [[], [a, b]])
        #expect(set.traffic(of: "edge2", isIPv6: false, bySource: true).map(\.agents) == [[b]])
        #expect(set.traffic(of: "edge2", isIPv6: true, bySource: true).map(\.agents) == [[b], []])
    }

    @Test func documentsHaveRoutingKindsOnlyWithDefinitions() throws {
        let members = { (set: DefinitionSet) in set.document().object?.members.map(\.name) ?? [] }
        #expect(members(.empty) == ["version", "flows", "thresholds", "groups", "maps", "topology"])
        let set = try set([(.neighbor, "a", #"{"address":"198.51.100.1","as":65000,"password":"x"}"#)])
        #expect(members(set).last == "neighbors")
        let document = try DefinitionDocument(json: set.document())
        var restored = DefinitionSet.empty
        #expect(restored.restore(document, reservedMetricNames: []) == [])
        #expect(restored == set)
    }
}
