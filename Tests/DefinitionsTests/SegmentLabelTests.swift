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

    @Test(arguments: ["blue", "", "*", "b*e", #"it's (a) \ b|c,d*"#, #"'"#, "ü-*"])
    func anyValueGivesAValidFilter(value: String) throws {
        let selector = try LabelSelector([("label.tenant", value), ("label.site", "ams1")])
        for endpoint in EndpointFilter.Endpoint.allCases {
            let filter = EndpointFilter(selector, in: table).filter(for: endpoint)
            let definition = FlowDefinition(value: "bytes", filter: filter)
            #expect(try CompiledFlow(definition, environment: FlowEnvironment(seed: 0)).warnings.isEmpty)
        }
    }

    @Test func manyValuesFitIntoAFilter() throws {
        let selector = try LabelSelector((1...1_000).map { (name: "label.site", value: "site\($0)") })
        let filter = EndpointFilter(selector, in: table).filter(for: .either)
        let definition = FlowDefinition(value: "bytes", filter: filter)
        #expect(try CompiledFlow(definition, environment: FlowEnvironment(seed: 0)).warnings.isEmpty)
    }
}
