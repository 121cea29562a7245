import Bytes
import Definitions
import JSON
import Protection
import Testing

struct ProtectionDefinitionTests {
    private func definition(_ text: String) throws -> ProtectionDefinition {
        var warnings: [DefinitionWarning] = []
        return try ProtectionDefinition(json: RelaxedJSON.parse(Array(text.utf8), sizeMax: 1 << 20), &warnings)
    }

    @Test func wellKnownCommunitiesMayBeJoined() throws {
        let members =
            #""groups":{"web":{"prefixes":["192.0.2.0/24"]}},"actions":["blackhole"],"blackhole":"198.51.100.66","communities":"#
        _ = try definition(#"{\#(members)"blackhole-no-export"}"#)
        #expect(throws: DefinitionError.self) { try definition(#"{\#(members)"blackhole-no"}"#) }
    }

    @Test(arguments: ["ask", "automatic"])
    func groupModeNeedsGlobalMode(mode: String) throws {
        let groups: String = "groups:{web:{prefixes:['192.0.2.0/24'],mode:'\(mode)'}}"
        let error: DefinitionError? = #expect(throws: DefinitionError.self) { try definition("{\(groups)}") }
        #expect(error?.place == "mode" && error?.description.contains("add a top-level") == true)
        #expect(try definition("{\(groups),mode:'ask'}").mayMitigate)
        // The form after an emergency stop.
        #expect(try !definition("{\(groups),mode:'watch'}").mayMitigate)
    }

    @Test func everyMember() throws {
        let text = """
            {"groups":{"web":{"prefixes":["192.0.2.0/25"],"mode":"automatic","actions":"limit,discard","limits":{"udp":{"packets":5000}}}},\
            "group":"customers","mode":"ask","actions":["discard","blackhole"],"patience":20,"limits":{"total":{"bits":1000000000}},\
            "prefixFactor":3,"exceptions":"192.0.2.53","partners":["198.51.100.0/24"],"hold":30,"maxRules":5,"minLength":28,"minLength6":64,\
            "rate":1000,"dscp":"af11","redirect":{"redirect-as":"65000:100"},"blackhole":"198.51.100.66","blackhole6":"100::1",\
            "communities":"65000:666","neighbors":"edge1","aggMode":"sum"}
            """
        let definition = try definition(text)
        let policy = definition.policy(groups: [:])
        #expect(definition.json == (try RelaxedJSON.parse(Array(text.utf8), sizeMax: 1 << 20)))
        #expect(
            policy.groups.map(\.name) == ["web"] && policy.groups[0].actions == [.limit, .discard]
                && policy.groups[0].mode == .automatic)
        #expect(policy.groups[0].thresholds["udp"] == Thresholds(packets: 5000))
        #expect(
            policy.mode == .ask && policy.actions == [.discard, .blackhole] && policy.patience == 20
                && policy.hold == 30)
        #expect(
            policy.rulesMax == 5 && policy.lengthMin == 28 && policy.lengthMin6 == 64 && policy.exceptions.count == 1)
        #expect(policy.aggregation == .sum)
    }

    @Test("tunnels are stored as they were written")
    func tunnels() throws {
        let settings = try definition(
            #"{"mode":"ask","tunnels":[{"source":"3fff::/64","destination":"2001:db8::2","key":4294967295}],"learnTunnels":false}"#
        )
        let policy = settings.policy(groups: [:])
        #expect(policy.tunnels.map(\.greKey) == [.max] && !policy.learnsTunnels)
        let set = try DefinitionSet.empty.applying(.put(name: "", .protection(settings)), reservedMetricNames: [])
        let stored = try #require(set.storedJSON(of: .protection, name: ""))
        #expect(stored.object?.members.map(\.name) == ["mode", "tunnels", "learnTunnels"])
        #expect(try definition(stored.text(indent: 0)) == settings)
    }

    @Test("labels of an address group are protected, too")
    func addressGroup() throws {
        let group = try AddressGroupDefinition(
            json: RelaxedJSON.parse(Array(#"{"a":["192.0.2.0/24"],"b":["198.51.100.0/24"]}"#.utf8), sizeMax: 100))
        let policy = try definition(#"{"group":"customers","groups":{"a":{"prefixes":"2001:db8::/32"}}}"#).policy(
            groups: [
                "customers": group
            ])
        #expect(policy.groups.map(\.name) == ["a", "b"])
        #expect(policy.groups[0].prefixes.map(\.description) == ["2001:DB8::/32", "192.0.2.0/24"])
    }

    @Test(
        arguments: [
            (#"{"grups":{}}"#, "grups: unknown member"),
            (#"{"mode":"auto"}"#, "mode: expected one of watch, ask, automatic"),
            (#"{"groups":{"a":{"prefixes":["here"]}}}"#, "groups.a.prefixes: expected an address or a prefix"),
            (#"{"limits":{"dnss":{"packets":1}}}"#, "limits.dnss: unknown attack kind"),
            (#"{"actions":"stop"}"#, "actions: expected one or more of"),
            (#"{"blackhole":"100::1"}"#, "blackhole: expected an IPv4 address"),
            (#"{"hold":0}"#, "hold: expected a number from 1"),
            (#"{"tunnels":{}}"#, "tunnels: expected an array"),
            (#"{"tunnels":[{"source":"198.51.100.1"}]}"#, "tunnels[0].destination: missing"),
            (#"{"tunnels":[{"source":"0.0.0.0/0","destination":"192.0.2.2"}]}"#, "tunnels[0].source: expected"),
            (#"{"tunnels":[{"source":"3fff::1","destination":"192.0.2.2"}]}"#, "the same IP version"),
            (#"{"tunnels":[{"source":"3fff::1","destination":"3fff::2","key":-1}]}"#, "tunnels[0].key: expected"),
            // A rule that no router could be told.
            (#"{"redirect":{"redirect-as":"here"}}"#, "then.redirect-as"),
            (#"{"dscp":"high"}"#, "then.traffic-marking"),
        ])
    func refusals(_ text: String, _ message: String) throws {
        let error = #expect(throws: DefinitionError.self) { try definition(text) }
        #expect(error?.description.contains(message) == true, "\(String(describing: error))")
    }

    @Test func changes() throws {
        let first = try ProtectionDefinition.none.protecting(["192.0.2.0/24"], as: "protect")
        #expect(first.json.text(indent: 0) == #"{"groups":{"protect":{"prefixes":["192.0.2.0/24"]}}}"#)
        #expect(try first.protecting(["192.0.2.0/24"], as: "protect") == first)
        #expect(try first.setting("mode", to: .string("ask")).policy(groups: [:]).mode == .ask)
    }
}
