// The labels of VLANs and VNIs, and the traffic from or to a selection.

import Bytes
import Definitions
import FlowLanguage
import Labels
import Testing
import Wire

@Suite struct SegmentLabelTests {
    private let host = IPAddress(v4: 1), shared = IPAddress(v4: 2), leaf = IPAddress(v4: 9)
    private var table = LabelTable()

    init() throws {
        let rules = [
            "a": "{vlans:[10,'20-22'],vnis:10,labels:{tenant:'blue'}}", "b": "{vlans:22,labels:{tenant:'red'}}",
        ]
        table.segments = Labeler(rules: try rules.mapValues { try LabelRule(json: json($0)) }).segments
        table.devices[leaf] = DeviceLabels(name: "leaf", labels: ["site": "ams1"])
        let port = LabelTable.AccessPort(agent: leaf, ifIndex: 1)
        let (blue, red) = (try #require(NetworkSegment("vlan10")), try #require(NetworkSegment("vlan22")))
        for address in [host, shared] {
            table.hosts[address] = port
            table.hostVLANs[address] = blue
        }
        table.sharedAddresses[shared] = [
            VLANHost(mac: MACAddress(1), vlan: blue, port: port), VLANHost(mac: MACAddress(2), vlan: red, port: port),
        ]
    }

    @Test func theLastRuleWins() {
        let values = Dictionary(uniqueKeysWithValues: table.segments.map { ("\($0.key)", $0.value["tenant"]) })
        #expect(values == ["vlan10": "blue", "vlan20": "blue", "vlan21": "blue", "vlan22": "red", "vni10": "blue"])
    }

    @Test func aSharedAddressHasOnlyTheLabelsOfAllItsHosts() {
        #expect(table.labels(ofAddress: host) == ["site": "ams1", "tenant": "blue"])
        #expect(table.labels(ofAddress: shared) == ["site": "ams1"])
        #expect([host, shared].map { table.label("tenant", ofAddress: $0) } == ["blue", nil])
    }

    @Test func workersReceiveThem() throws {
        var replica = LabelTable()
        for (old, new) in [(LabelTable(), table), (table, LabelTable())] {
            for update in LabelUpdate.messages(from: old, to: new) {
                try LabelUpdate(wireBytes: update.encoded(.tagged), .tagged).apply(to: &replica)
            }
            #expect(replica == new)
        }
    }

    @Test func aHostHasThePastLabelOfItsVLAN() throws {
        var value = Dated<String?>("green")
        value.set("blue", from: 100)
        var facts = PastFacts()
        let vlan = try #require(NetworkSegment("vlan10"))
        facts.labels["tenant"] = DatedLabel(devices: [:], prefixes: nil, segments: [vlan: value])
        let received = try PastFacts(wireBytes: facts.encoded(.tagged), .tagged)
        #expect(received.label("tenant", ofAddress: host, current: table) == value)
        #expect(received.keyChangeTimes == [100])
    }

    @Test func anAddressThatWasSharedHasNoTenant() throws {
        var facts = PastFacts()
        facts.labels["tenant"] = DatedLabel(devices: [:], prefixes: nil)
        facts.sharedAddresses[host] = table.sharedAddresses[shared]
        let received = try PastFacts(wireBytes: facts.encoded(.tagged), .tagged)
        #expect(received.label("tenant", ofAddress: host, current: table) == Dated(nil))
    }

    @Test func matchSelectsTheHostOfATenant() throws {
        func filter(_ match: String) throws -> String {
            var warnings: [DefinitionWarning] = []
            let expression = try MatchExpression(match)
            let filter = try expression.filter(&warnings)
            #expect(expression.names.isEmpty && warnings.isEmpty)
            return filter
        }
        for match in ["10.1.1.11@vlan10", "src host 10.1.1.11@vlan10"] {
            #expect(try filter(match) == #"vlanhost:ipsource="10.1.1.11@vlan10""#)
        }
        #expect(try filter("not 2001:db8::1@vlan10") == #"!(vlanhost:ip6source="2001:DB8::1@vlan10")"#)
        #expect(try filter("dst 10.1.1.11@vni7") == "(or:vxlanvni:genevevni=7&\(try filter("dst 10.1.1.11")))")
        for match in ["dst 10.1.1.11@vlan10", "10.1.1.11@vlan5000", "tcp 10.1.1.11@vlan10"] {
            #expect(throws: DefinitionError.self) { try filter(match) }
        }
    }

    @Test func aBackslashEscapesAStar() throws {
        func selected(_ pattern: String) -> [String] {
            ["E*TRADE", "ENTRADE", #"CORP\alice"#].filter { Wildcards([pattern]).matches($0) }
        }
        #expect(selected("E*TRADE") == ["E*TRADE", "ENTRADE"])
        #expect(selected(Wildcards.escaped("E*TRADE")) == ["E*TRADE"])
        #expect(selected(#"*\*T*"#) == ["E*TRADE"])
        #expect(selected(#"CORP\*"#) == [#"CORP\alice"#], "a stored pattern retains its meaning")
        #expect(Wildcards.readings(of: #"E\*T*"#) == [[#"E\"#, "T", ""], ["E*T", ""]])
    }

    @Test(arguments: ["blue", "", "*", "b*e", #"b\*e"#, #"it's (a) \ b|c,d*"#, #"'"#, "ü-*"])
    func anyValueGivesAValidFilter(value: String) throws {
        let selector = try LabelSelector([("label.tenant", value), ("label.site", "ams1")])
        for endpoint in EndpointFilter.Endpoint.allCases {
            let filter = EndpointFilter(selector, in: table).filter(for: endpoint).text
            let definition = FlowDefinition(value: "bytes", filter: filter)
            #expect(try CompiledFlow(definition, environment: FlowEnvironment(seed: 0)).warnings.isEmpty)
        }
    }

    private func endpoints(_ labels: [String: String]) throws -> EndpointFilter {
        var table = table
        table.segments = table.segments.filter { $0.key.kind == .vlan }
        let ports: [UInt32: LabelSet] = [
            1: ["kind": "host", "tenant": "green"], 2: ["kind": "fabric", "cable": "dark"],
            3: ["kind": "external", "provider": "acme"],
        ]
        table.devices[leaf] = DeviceLabels(name: "leaf", labels: ["layer": "access"], ports: ports)
        table.devices[IPAddress(v4: 10)] = DeviceLabels(
            name: "spine", labels: ["layer": "core"], ports: [1: ["kind": "fabric"]])
        return EndpointFilter(try LabelSelector(labels.map { ("label.\($0.key)", $0.value) }), in: table)
    }

    @Test(arguments: [["layer": "core"], ["kind": "fabric"], ["cable": "dark"], ["layer": "core", "tenant": "blue"]])
    func transitPortsAreNoEndpoints(labels: [String: String]) throws {
        #expect(try endpoints(labels).selectsOnlyTransit)
    }

    @Test(arguments: [
        ["layer": "access"], ["kind": "host"], ["provider": "acme"], ["tenant": "green"], ["tenant": "former"],
        ["layer": "access", "tenant": "blue"],
    ])
    func endpointsNeedNoSecondScan(labels: [String: String]) throws {
        let endpoints = try endpoints(labels)
        #expect(!endpoints.selectsOnlyTransit)
        let definition = FlowDefinition(
            keys: ["hostsource"], value: "bytes", filter: endpoints.filter(for: .either).text)
        #expect(definition.pathDependence == .endToEnd)
    }

    @Test func resultsThatMergeHosts() {
        func merged(_ keys: [String], filter: String? = nil) -> IPAddress? {
            table.mergedAddress(in: keys, of: FlowDefinition(keys: ["destination"], value: "bytes", filter: filter))
        }
        #expect(merged(["\(host)", "\(host),\(shared)"]) == shared)
        #expect(merged([], filter: "ipsource=\(shared)") == shared)
        #expect(merged(["\(host)", "\(shared)0"]) == nil)
        #expect(merged(["\(shared)@vlan10"], filter: "ipsource=\(shared)") == nil)
        #expect(merged(["\(host)"], filter: "vlanhost:ipsource='\(shared)@vlan10'") == nil)
        #expect(merged(["\(shared)"], filter: "vlansource=10") == nil)
    }

    @Test func manyValuesFitIntoAFilter() throws {
        let selector = try LabelSelector((1...1_000).map { (name: "label.site", value: "site\($0)") })
        let filter = EndpointFilter(selector, in: table).filter(for: .either).text
        let definition = FlowDefinition(value: "bytes", filter: filter)
        #expect(try CompiledFlow(definition, environment: FlowEnvironment(seed: 0)).warnings.isEmpty)
    }
}
