// What `weir definitions apply` makes of a file.

import Definitions
import JSON
import Testing

@testable import ActiveDefinitions

@Suite struct DefinitionFileTests {
    private static let mitigating = "protection:\n  mode: ask\n  groups: {web: {prefixes: [192.0.2.0/24]}}\n"

    private func plan(_ yaml: String, for set: DefinitionSet = .empty, resumes: Bool = false) throws -> DefinitionPlan {
        let text = try DefinitionText(Array(yaml.utf8), sizeMax: .max)
        let declared = DeclaredDefinitions(set: set, scriptData: [], reservedMetricNames: [])
        do throws(DefinitionError) {
            return try declared.plan(applying: text, prunes: true, resumesMitigation: resumes)
        } catch {
            throw DefinitionError(error.reason, at: "", text.describe(error))
        }
    }

    private static let errors: [(String, String)] = [
        ("flows:\n  a:\n    value: bytes\n    filter: !(ipsource=10.0.0.0/8)\n", "line 4: unsupported YAML tag"),
        ("flows:\n  a: {value: bytes, filter: ! vlan=1}\n", "line 2: unsupported YAML tag"),
        ("flows: !all {}\n", "line 1: unsupported YAML tag"),
        ("neighbors:\n  a:\n    password: !ENV hunter2\n", "line 3: unsupported YAML tag"),
        ("neighbors:\n  a:\n    password: !hunter2\n", "line 3: unsupported YAML tag"),
        ("neighbors:\n  a:\n    password: *hunter2\n", "line 3: unknown anchor"),
        ("maps:\n  a: {{ values }}\n", "line 2: expected a name as the key"),
        ("flows:\n  a:\n    <<: name\n    value: bytes\n", "line 3: expected a mapping to merge"),
        ("x-a: &a {}\nflows: {<<: [*a, 1]}\n", "line 2: expected a mapping to merge"),
        ("maps: {}\nflows:\n", "line 2: flows: is empty"),
        (#"{"flows": null}"#, "line 1: flows: is empty"),
        (mitigating + "  exceptions:\n", "line 4: protection: exceptions: is empty"),
        ("protection:\n  groups:\n    web:\n", "line 3: protection: groups.web: is empty"),
        ("topology:\n  links:\n", "line 2: topology: links: is empty"),
        ("flows:\n  a:\n    value: bytes\n    other: {value: bytes}\n", #"line 4: flow "a": other: unknown member"#),
        // What an unset variable leaves.
        (
            "labels:\n  a:\n    ports: swp1\n    switches: ''\n    labels: {a: b}",
            #"line 4: label "a": switches: is empty"#
        ),
        ("labels:\n  a: {switches: x, ports: [], labels: {a: b}}", #"line 2: label "a": ports: is empty"#),
        ("labels:\n  a: {switches: x, description: '', labels: {a: b}}", #"line 2: label "a": description: is empty"#),
        ("mutes:\n  a:\n    kinds: errors\n    switches: []\n", #"line 4: mute "a": switches: is empty"#),
        ("mutes:\n  a: {switches: x, kinds: ' '}", #"line 2: mute "a": kinds: is empty"#),
        (mitigating + "  tunnels:\n" + tunnel + " 7\n" + tunnel, "line 10: protection: tunnels[1].key: is empty"),
        ("forwarding:\n  a: {address: 127.0.0.1, agents: ''}", #"line 2: forwarding "a": agents: is empty"#),
        (mitigating + "  neighbors: ''\n", "line 4: protection: neighbors: is empty"),
        // YAML would read the first as a string.
        (#"{"maps": {"a": {"b": [9007199254740993]}}}"#, #"line 1, column 23: expected a number in "b""#),
        (
            "thresholds:\n  a: {metric: b, value: 9007199254740993}",
            #"line 2: threshold "a": value: "9007199254740993" cannot"#
        ),
        (
            #"{"maps": {}, "maps": {}}"#,
            #"line 1, column 14: expected each member once, found the duplicate name "maps""#
        ),
        // In braces, the parser that gets further has the real mistake.
        ("{flows: {a: {value: bytes}},\n maps: *none}", "line 2: unknown anchor"),
        (#"{"flows": {} "maps": {}}"#, "line 1, column 14: expected ',' or '}'"),
    ]
    private static let tunnel = "  - source: 192.0.2.1\n    destination: 192.0.2.2\n    key:"

    @Test(arguments: [">", "|", ">-"]) func blockScalarsHaveNoFinalLineEnd(style: String) throws {
        let yaml = """
            flows:
              a:
                value: bytes
                filter: \(style)
                  ipprotocol=6
                  & stack=eth.ip.tcp
            labels:
              a:
                description: \(style)
                  ^CUST: (.+)$
                labels: {customer: $1}
            neighbors:
              a:
                address: 192.0.2.1
                as: 65000
                password: \(style)
                  hunter2
            """
        let set = try plan(yaml).new
        #expect(set.json(of: .flow, name: "a")?.object?["filter"] == .string("ipprotocol=6 & stack=eth.ip.tcp"))
        #expect(set.json(of: .label, name: "a")?.object?["description"] == .string("^CUST: (.+)$"))
        #expect(set.definition(of: .neighbor, name: "a")?.value.json.object?["password"] == .string("hunter2"))
        #expect(try plan(yaml, for: set).changed.isEmpty)
    }

    @Test func yamlMayBeginWithABrace() throws {
        let set = try plan("{flows: {a: {keys: [vlan], value: bytes}}}  # on one line").new
        #expect(set.json(of: .flow, name: "a")?.object?["keys"] == .string("vlan"))
    }

    /// The rest is invalid, so any other message would show that it was parsed.
    @Test(arguments: [
        (#"[{"time":1},"#, "found an array"), (#"{"time":1}"#, "line 1: time: unknown member"),
        (#"{"flows":[{"key":"a"},"#, "line 1: flows: expected an object"), (#""time","agent""#, "found a string"),
        ("# samples\nrows:\n- 1", "line 2: rows: unknown member"),
    ])
    func aLargeExportIsRejectedByItsOpening(opening: String, message: String) {
        let text = opening + String(repeating: "\n", count: 70_000) + "}}]"
        let found = #expect(throws: DefinitionError.self) { try plan(text) }?.description ?? ""
        #expect(found.contains(message))
    }

    @Test(arguments: ["x-a: [1]\nmaps: {a: {}}", #"/**/ {"version":3,"maps":{"a":{}}}"#, "{x-a: &a {}, maps: {a: *a}}"])
    func aLargeDocumentIsAccepted(opening: String) throws {
        #expect(try plan(opening + String(repeating: "\n", count: 70_000)).changed.count == 1)
    }

    /// Other tools write null for unknown attributes, and so does the export of their topology.
    @Test func aTopologyMayHaveNulls() throws {
        _ = try plan("topology:\n  nodes:\n    leaf1:\n      tags:\n        rack: null\n")
    }

    @Test(arguments: errors) func errorsHaveTheirLine(yaml: String, message: String) {
        let found = #expect(throws: DefinitionError.self) { try plan(yaml) }?.description ?? ""
        #expect(found.hasPrefix(message))
        #expect(!found.contains("hunter2"))
    }

    @Test func anchorsAndNumbers() throws {
        let yaml = """
            x-rack: &rack {switches: [1], labels: {rack: !!str 12}}
            labels:
              a: {<<: *rack, ports: [49, swp1]}
              b: {<<: *rack, ports: 49}
            routes:
              a: {prefix: 203.0.113.7, nexthop: 198.51.100.1, aspath: [65001, 65002]}
            """
        let set = try plan(yaml).new
        #expect(
            set.json(of: .label, name: "a")?.text(indent: 0)
                == #"{"switches":["1"],"ports":["49","swp1"],"labels":{"rack":"12"}}"#)
        #expect(set.json(of: .label, name: "b")?.object?["ports"] == .array([.string("49")]))
        #expect(try plan("labels: {}", for: set).changed.count == 3)
    }

    @Test func mergeKeysAreBounded() {
        let members = (0..<2_000).map { "m\($0): 1" }.joined(separator: ",")
        let copies = String(repeating: "{<<: *a},", count: 100)
        let error = #expect(throws: DefinitionError.self) { try plan("x-a: &a {\(members)}\nx-b: [\(copies)]") }
        #expect(error?.description == "line 2: the document is too large when its aliases are expanded")
    }

    @Test func anEmergencyStopSurvivesFiles() throws {
        let stopped = try plan(Self.mitigating).new.applying(.emergencyStop, reservedMetricNames: [])
        var restarted = DefinitionSet.empty
        _ = restarted.restore(try DefinitionDocument(json: stopped.document()), reservedMetricNames: [])

        let routine = try plan(Self.mitigating, for: restarted)
        #expect(routine.keepsEmergencyStop && routine.changed.isEmpty)
        let edited = try plan(Self.mitigating + "  hold: 31", for: restarted).new
        #expect(edited.isEmergencyStopActive && edited.protection.json.object?["hold"] == .number(31))

        let resumed = try plan(Self.mitigating, for: edited, resumes: true).new
        #expect(resumed.protection.mayMitigate)
        let watching = try plan("protection: {mode: watch}", for: resumed).new
        #expect(try plan(Self.mitigating, for: watching).new.protection.mayMitigate, "only a stop is retained")
    }
}
