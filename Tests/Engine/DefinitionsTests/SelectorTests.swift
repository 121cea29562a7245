// Empty selectors and host bits are errors in new definitions, and retain their meaning in stored ones.

import Definitions
import JSON
import Testing

struct SelectorTests {
    /// A body with `@` in place of a member's value.
    struct Template: Sendable {
        let kind: DefinitionKind
        let place: String
        let text: String

        init(_ kind: DefinitionKind, _ place: String, _ text: String) {
            (self.kind, self.place, self.text) = (kind, place, text)
        }

        func body(_ value: String) -> String { text.split(separator: "@").joined(separator: value) }

        /// The member is never the first of its object.
        var withoutMember: String {
            let parts: [Substring] = text.split(separator: "@")
            return String(parts[0][..<(parts[0].lastIndex(of: ",") ?? parts[0].endIndex)] + parts[1])
        }
    }

    private static let discard: String = "then:{'traffic-rate':0}"
    private static let tunnel: String = "source:'198.51.100.1',destination:'198.51.100.2'"

    private static let selectors: [Template] = [
        Template(.flow, "match", "{value:'bytes',match:@}"),
        Template(.neighbor, "families", "{address:'198.51.100.1',as:65000,families:@}"),
        Template(.route, "neighbors", "{prefix:'203.0.113.7',nexthop:'198.51.100.1',neighbors:@}"),
        Template(.rule, "neighbors", "{match:{protocol:17},\(discard),neighbors:@}"),
        Template(.source, "agents", "{neighbor:'edge',agents:@}"),
        Template(.protection, "neighbors", "{mode:'ask',neighbors:@}"),
        Template(.protection, "tunnels[0].key", "{tunnels:[{\(tunnel),key:@}]}"),
        Template(.notification, "filter", "{url:'http://a',filter:@}"),
        Template(.forwarding, "agents", "{address:'127.0.0.1',agents:@}"),
        Template(.mute, "switches", "{kinds:'errors',switches:@}"),
        Template(.mute, "ports", "{switches:'a',ports:@}"),
        Template(.mute, "kinds", "{switches:'a',kinds:@}"),
        Template(.mute, "filter", "{kinds:'errors',filter:@}"),
        Template(.label, "switches", "{labels:{a:'b'},ports:'swp1',switches:@}"),
        Template(.label, "ports", "{labels:{a:'b'},switches:'a',ports:@}"),
        Template(.label, "prefixes", "{labels:{a:'b'},vlans:7,prefixes:@}"),
        Template(.label, "vlans", "{labels:{a:'b'},vnis:7,vlans:@}"),
        Template(.label, "vnis", "{labels:{a:'b'},vlans:7,vnis:@}"),
    ]

    private static let expressions: [Template] = [
        Template(.label, "name", "{labels:{a:'b'},switches:'a',name:@}"),
        Template(.label, "description", "{labels:{a:'b'},switches:'a',description:@}"),
    ]

    private static let patterns: [Template] = [
        Template(.threshold, "filter.ifname[1]", "{metric:'a',value:1,filter:{ifname:['a',@]}}"),
        Template(.threshold, "filter.label.site", "{metric:'a',value:1,filter:{'label.site':@}}"),
        Template(.mute, "filter.label.site[0]", "{filter:{'label.site':[@]}}"),
        Template(.notification, "filter.label.site[0]", "{url:'http://a',filter:{'label.site':[@]}}"),
    ]

    private static let prefixes: [Template] = [
        Template(.flow, "filter", "{value:'bytes',filter:'vlan=1&(ipsource!=10.0.0.1,@|ipprotocol=6)'}"),
        Template(.route, "prefix", "{prefix:'@',nexthop:'198.51.100.1'}"),
        Template(.rule, "match.destination", "{match:{destination:'@'},\(discard)}"),
        Template(.rule, "match.source", "{match:{source:['@']},\(discard)}"),
        Template(.protection, "groups.web.prefixes", "{groups:{web:{prefixes:'10.0.0.0/8,@'}}}"),
        Template(.protection, "exceptions", "{exceptions:['@']}"),
        Template(.protection, "partners", "{partners:['@']}"),
        Template(.protection, "excludeSources", "{excludeSources:['@']}"),
        Template(.protection, "tunnels[0].source", "{tunnels:[{source:'@',destination:'198.51.100.2'}]}"),
        Template(.forwarding, "agents", "{address:'127.0.0.1',agents:['@']}"),
        Template(.tenant, "filters.cidr", "{collectorAddress:'127.0.0.1',filters:{cidr:['@']}}"),
        Template(.label, "prefixes", "{labels:{a:'b'},prefixes:['@']}"),
    ]

    /// The stored body loads as the explicit one, and what is shown or exported of it is a valid request.
    private func expectMigration(of kind: DefinitionKind, stored: String, to explicit: String) throws {
        let text: [UInt8] = Array("{\(kind.member):\(kind.isOnlyOne ? stored : "{a:\(stored)}")}".utf8)
        let name: String = kind.isOnlyOne ? "" : "a"
        let expected = try Definition(kind, json: json(explicit))
        var set = DefinitionSet.empty
        let refused: [DefinitionError] = set.restore(
            try DefinitionDocument(text: text, sizeMax: .max), reservedMetricNames: [])
        #expect(refused.isEmpty)
        #expect(set.definition(of: kind, name: name) == expected)
        #expect(try Definition(kind, json: set.storedJSON(of: kind, name: name) ?? .null) == expected)

        let export = try DefinitionDocument(text: DefinitionDocument.exported(stored: text), sizeMax: .max)
        let imported: DefinitionSet = try DefinitionSet.empty.applying(export, reservedMetricNames: [])
        #expect(imported.definition(of: kind, name: name) == expected)
    }

    @Test(arguments: selectors, ["null", "[]", "''", "' '", "{}"])
    func emptySelector(template: Template, empty: String) throws {
        #expect(refusal(template.kind, template.body(empty)).hasPrefix("\(template.place): is empty"))
        try expectMigration(of: template.kind, stored: template.body(empty), to: template.withoutMember)
    }

    @Test(arguments: expressions, ["null", "''"])
    func emptyExpression(template: Template, empty: String) throws {
        #expect(refusal(.label, template.body(empty)).hasPrefix("\(template.place): is empty"))
        try expectMigration(of: .label, stored: template.body(empty), to: template.withoutMember)
        try expectMigration(of: .label, stored: template.body("' '"), to: template.body("' '"))
    }

    @Test(arguments: ["destination", "source", "source-port", "tcp-flags", "destinaton"], ["null", "[]", "''"])
    func emptyCondition(name: String, empty: String) {
        let rule: String = "{match:{protocol:6,'\(name)':\(empty)},\(Self.discard),force:true}"
        #expect(refusal(.rule, rule).hasPrefix("match.\(name): is empty"))
    }

    @Test func emptyAlternative() {
        let rule: String = "{match:{'source-port':['=53','']},\(Self.discard)}"
        #expect(refusal(.rule, rule).hasPrefix("match.source-port: is empty"))
    }

    @Test(arguments: patterns) func emptyPattern(template: Template) throws {
        #expect(refusal(template.kind, template.body("''")).hasPrefix("\(template.place): is empty"))
        #expect(refusal(template.kind, template.body("null")).hasPrefix("\(template.place): expected"))
        try expectMigration(of: template.kind, stored: template.body("''"), to: template.body("{empty:true}"))
    }

    @Test func theExplicitEmptyPatternMatchesWhatLacksTheLabel() throws {
        let mute = try MuteDefinition(json: json("{filter:{'label.site':[{empty:true}]}}"))
        let isMuted: [Bool] = [[:], ["site": "ams1"]].map { (labels: [String: String]) in
            let location = MuteDefinition.Location(
                agent: "10.0.0.1", node: nil, ifIndex: nil, port: nil, labels: labels)
            return mute.matches(kind: "errors", locations: [location], at: 0)
        }
        #expect(isMuted == [true, false])
    }

    @Test(arguments: prefixes) func hostBits(template: Template) throws {
        let message: String = refusal(template.kind, template.body("203.0.113.135/21"))
        #expect(message.hasPrefix(template.place))
        #expect(message.contains("host bits") && message.contains("203.0.112.0/21"))
        try expectMigration(
            of: template.kind, stored: template.body("203.0.113.135/21"), to: template.body("203.0.112.0/21"))
    }

    @Test func aTextThatLooksLikeAPrefixIsNotMigrated() throws {
        let flow: String = "{value:'bytes',filter:'group:ipsource:sites=10.0.0.1/24'}"
        try expectMigration(of: .flow, stored: flow, to: flow)
    }

    @Test func whatClientsOfSFlowRTSend() throws {
        for filter in ["''", "null"] {
            let flow: String = "{keys:null,value:'bytes',filter:\(filter),t:null}"
            #expect(try shownAgain(.flow, flow) == shownAgain(.flow, "{value:'bytes'}"))
        }
        for filter in ["{}", "null"] {
            let threshold: String = "{metric:'a',value:'1',filter:\(filter),timeout:null}"
            #expect(try shownAgain(.threshold, threshold) == shownAgain(.threshold, "{metric:'a',value:1}"))
        }
        #expect(try shownAgain(.group, "{a:['10.0.0.1/24'],b:[]}") == #"{"a":["10.0.0.0/24"],"b":[]}"#)
        let tenant: String = "{collectorAddress:'127.0.0.1',filters:{mac:[],cidr:['10.0.0.0/8']}}"
        #expect(try shownAgain(.tenant, tenant).hasSuffix(#""filters":{"cidr":["10.0.0.0/8"]}}"#))
    }

    @Test func largeNumbers() throws {
        #expect(refusal(.threshold, "{metric:'a',value:'9007199254740993'}").contains("cannot be stored exactly"))
        #expect(try shownAgain(.map, "{a:[9223372036854775808]}") == #"{"a":["9223372036854775808"]}"#)
    }

    @Test func aNameThatTheTopologyGivesToAnotherSwitch() throws {
        func apply(to agent: String) throws {
            let text: String = "{topology:{nodes:{leaf:{agent:'10.0.0.1'}}},names:{'\(agent)':{name:'Leaf'}}}"
            _ = try DefinitionSet.empty.applying(DefinitionDocument(json: json(text)), reservedMetricNames: [])
        }
        try apply(to: "10.0.0.1")
        let error: DefinitionError? = #expect(throws: DefinitionError.self) { try apply(to: "10.0.0.2") }
        #expect(error?.description.hasPrefix(#"name "10.0.0.2": name: 10.0.0.1 already has the name "Leaf""#) == true)
    }
}
