// Label rules, their regular expressions, and the table.

import Bytes
import Definitions
import FlowLanguage
import JSON
import Labels
import Testing
import Wire

@Suite struct LabelTests {
    private let agent = IPAddress(v4: 0x0A00_0001)

    private func device(descriptions: [String]) -> LabeledDevice {
        var device = LabeledDevice(agent: agent, names: ["AMS1-leaf7.example.com"])
        for (index, description) in descriptions.enumerated() {
            var port = LabeledDevice.Port()
            port.names = ["et-0/0/0:\(index + 1)"]
            port.description = description
            device.ports[UInt32(index + 1)] = port
        }
        return device
    }

    @Test(
        arguments: [
            (#"^TRANSIT: (\S+)"#, "TRANSIT: cogent 7", ["cogent"]), ("^b", "ab", nil), ("a$", "ab", nil),
            ("<(.*)>", "x<a><b>", ["a><b"]), ("<(.*?)>", "x<a><b>", ["a"]), ("(a)x|(a)y", "ay", ["", "a"]),
            (#"(?i)\bas(\d{1,3})(?: |$)"#, "has1 AS174", ["174"]), ("((ü)+)", "aüüb", ["üü", "ü"]),
            ("(?:a*)*b", "aab", []),
        ] as [(String, String, [String]?)])
    func groups(pattern: String, text: String, expected: [String]?) throws {
        var work = 0
        let found = try CapturingPattern(pattern).groups(in: text, work: &work)
        #expect(found == expected)
    }

    @Test func hostileExpressionsAreBounded() throws {
        let text = String(repeating: "a", count: 255)
        let pattern = try CapturingPattern("((a*)*|a+)+b")
        var work = 0
        _ = pattern.groups(in: text, work: &work)
        #expect(work <= 2 * pattern.stateCount * (text.count + 1))

        var device = device(descriptions: Array(repeating: text, count: 1_000))
        let rules = ["a": "{description:'(a*){100}b',labels:{x:1}}", "b": "{ports:'1',labels:{y:1}}"]
        let outcomes = try Labeler(rules: rules.mapValues { try LabelRule(json: json($0)) }).label(&device)
        #expect(outcomes["a"]?.error?.contains("too expensive") == true)
        #expect(outcomes["b"]?.counts.ports == 1)
    }

    @Test func precedenceAndInheritance() throws {
        var device = device(descriptions: ["", "", "to acme"])
        device.labels = ["tier": "leaf", "pod": "model"]
        device.ports[3]?.labels = ["kind": "lag"]
        device.lags = [3: [1, 2]]
        let labels = ["pod": "imported", "site": "imported", "in valid": "x"]
        let imported = ImportedLabels.Device(name: "ams1-leaf7", labels: labels, ports: ["et-0/0/0:1": ["cable": "7"]])
        let rules = [
            "a": "{switches:'10.0.0.1',labels:{site:'first'}}", "b": "{switches:'ams1-*7',labels:{site:'last'}}",
            "c": "{name:'leaf(.)',description:'to (.*)',labels:{customer:'$2-$1'}}",
            "d": "{ports:'et-0/0/0:2',labels:{customer:'own'}}",
        ]
        let parsed = try rules.mapValues { try LabelRule(json: json($0)) }
        _ = Labeler(rules: parsed, imported: ImportedLabels(devices: [imported])).label(&device)
        #expect(device.labels == ["tier": "leaf", "pod": "imported", "site": "last"])
        #expect(device.ports[1]?.labels == ["cable": "7", "customer": "acme-7"])
        #expect(device.ports[2]?.labels == ["customer": "own"])
    }

    @Test(arguments: [
        ("{labels:{a:1}}", "at least one of"), ("{switches:'a',prefixes:'::/0',labels:{a:1}}", "either prefixes"),
        ("{switches:'a'}", "1 to 32 labels"), ("{switches:'a',port:'b',labels:{a:1}}", "unknown member"),
        ("{switches:'a',labels:{'a-b':1}}", "a label name"), ("{switches:'a',labels:{a:''}}", "must not be empty"),
        ("{name:'(a)',labels:{a:'$2'}}", "refers to a group"), ("{name:'(a',labels:{a:1}}", "at character 3"),
        ("{name:'(a{99}){9}',labels:{a:1}}", "too complex"), ("{prefixes:'a',labels:{a:1}}", "an address or a prefix"),
        ("{vlans:4095,labels:{a:1}}", "an ID from 1 to 4094"), ("{vnis:'9-1',labels:{a:1}}", "or a range"),
        ("{vnis:'0-16777215',labels:{a:1}}", "at most"), ("{vlans:1,ports:'a',labels:{a:1}}", "either prefixes"),
    ])
    func invalid(text: String, message: String) { #expect(refusal(.label, text).contains(message)) }

    @Test func onlyWhatARuleHasAssignedIsWithdrawn() throws {
        let lab = try LabelRule(json: json("{switches:'lab*',labels:{site:'ams1'}}"))
        let rack = try LabelRule(json: json("{name:'leaf(.)',labels:{rack:'r$1'}}"))
        let transit = try LabelRule(json: json("{description:'T (.*)',labels:{provider:'$1'}}"))
        let edited = try LabelRule(json: json("{description:'^T (.*)',labels:{provider:'$1'}}"))
        let former = DeviceLabels(
            name: "a", labels: ["site": "ams1", "rack": "r7"],
            ports: [1: ["provider": "a", "old": "x"], 2: ["provider": "b"]])
        var retention = LabelRetention()
        retention.replace(["lab": lab, "rack": rack, "transit": transit], by: ["transit": edited])
        func merged(isSettled: Bool, lacksSNMP: Bool) -> DeviceLabels {
            retention.merge(device(descriptions: [""]), with: former, .init(isSettled: isSettled, lacksSNMP: lacksSNMP))
        }
        #expect(merged(isSettled: false, lacksSNMP: false).labels == ["site": "ams1"])
        let unpolled = merged(isSettled: true, lacksSNMP: true)
        #expect(unpolled.labels.isEmpty && unpolled.ownLabels(ofPort: 1) == ["provider": "a"])
        let polled = merged(isSettled: true, lacksSNMP: false).ports.map(\.labels)
        #expect(polled == [[:], ["provider": "b"]])
    }

    @Test func tableIsReplicated() throws {
        var table = LabelTable()
        let ports: [UInt32: LabelSet] = [1: ["site": "remote"], 2: [:], .max: ["site": "remote"]]
        for number in 0..<UInt32(2_000) {
            table.devices[IPAddress(v4: number)] = DeviceLabels(name: "a", labels: ["site": "local"], ports: ports)
        }
        table.hosts[agent] = LabelTable.AccessPort(agent: IPAddress(v4: 1), ifIndex: .max)
        var replica = LabelTable()
        replica.devices[agent] = DeviceLabels(name: "retired", labels: [:])
        let messages = LabelUpdate.messages(from: replica, to: table)
        for message in messages { try LabelUpdate(wireBytes: message.wireBytes).apply(to: &replica) }
        #expect(messages.count == 2 && replica == table)
        #expect(replica.label("site", ofAddress: agent) == "remote")
        let scope = LabelScope(try LabelSelector([("label.site", "local")]), in: replica)
        #expect([0, 1, 2, 3, UInt32.max].filter { scope.contains(IPAddress(v4: 1), port: $0) } == [0, 2, 3])
    }

    @Test(
        arguments: [
            ("10.1.1.1", "b"), ("10.1.2.1", "b"), ("10.2.0.0", "a"), ("10.0.0.0", "c"), ("11.0.0.0", nil), ("::1", nil),
        ] as [(String, String?)])
    func longestPrefixWithTheLabel(address: String, expected: String?) throws {
        let labels = [
            "10.0.0.0/8": ["x": "a"], "10.1.0.0/16": ["x": "b"], "10.1.1.0/24": ["y": "y"], "10.0.0.0": ["x": "c"],
        ]
        var prefixes: [AddressPrefix: LabelSet] = [:]
        for (text, own) in labels { prefixes[try #require(AddressPrefix(text))] = own }
        var table = LabelTable()
        table.prefixes = try PrefixLabels(wireBytes: PrefixLabels(prefixes).wireBytes)
        let parsed = try #require(IPAddress(address))
        #expect(table.label("x", ofAddress: parsed) == expected)
    }
}

struct AccessPortsTests {
    @Test func agreeWithADictionary() {
        let addresses = (0..<200).flatMap { [IPAddress(v4: .max - UInt32($0)), IPAddress(v6High: 1, low: UInt64($0))] }
        var table = LabelTable()
        var replica = LabelTable()
        var reference: [IPAddress: LabelTable.AccessPort] = [:]
        for round in 1...10 {
            let old = table
            for (index, address) in addresses.enumerated().reversed() where index % round == 0 {
                let port = LabelTable.AccessPort(agent: address, ifIndex: UInt32(round))
                reference[address] = (index + round) % 3 == 0 ? nil : port
                table.hosts[address] = reference[address]
            }
            for update in LabelUpdate.messages(from: old, to: table) { update.apply(to: &replica) }
            #expect(addresses.map { replica.hosts[$0] } == addresses.map { reference[$0] })
            #expect(Set(table.hosts.addresses) == Set(reference.keys))
        }
    }
}
