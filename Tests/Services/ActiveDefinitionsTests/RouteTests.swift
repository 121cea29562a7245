// Every route of the definitions, and every reason for a refusal.

import ActiveDefinitions
import APISupport
import DataFiles
import Definitions
import HTTPRouter
import JSON
import Testing

@testable import ControlAPI

@Suite struct DefinitionRouteTests {
    private static let bodies: [(kind: String, body: String, wrong: String)] = [
        ("flow", #"{"keys":"ipsource","value":"bytes"}"#, #"{"keys":"ipsource"}"#),
        ("threshold", #"{"metric":"load_one","value":4}"#, #"{"metric":"load_one"}"#),
        ("group", #"{"x":["10.0.0.0/8"]}"#, #"{"x":["10.0.0.0/33"]}"#),
        ("map", #"{"web":["80"]}"#, #"["80"]"#),
    ]

    @Test(arguments: bodies.indices) func namedKinds(place: Int) async throws {
        let (kind, body, wrong) = DefinitionRouteTests.bodies[place]
        let plant = try await Plant()
        let path = "/\(kind)/one/json"
        #expect(try await plant.ask("GET", "/\(kind)/json") == Plant.Answer(status: 200, text: "{}"))
        #expect(try await plant.ask("GET", path).status == 404)
        #expect(try await plant.ask("DELETE", path) == Plant.Answer(status: 204, text: ""))
        #expect(try await plant.ask("PUT", path, body) == Plant.Answer(status: 204, text: ""))
        let shown = try await plant.ask("GET", path)
        #expect(shown.status == 200)
        #expect(try await plant.get("/\(kind)/json") == #"{"one":\#(shown.text)}"#)
        #expect(try await plant.ask("POST", "/\(kind)/two/json", body).status == 204)
        // The content type that curl and requests send by default.
        #expect(try await plant.ask("PUT", path, body, type: "application/x-www-form-urlencoded").status == 204)
        // The output of GET is valid for PUT.
        #expect(try await plant.put("/\(kind)/three/json", shown.text) == 204)

        for refused in [wrong, "", "{", "nonsense", "\u{0}", "[[[["] {
            let answer = try await plant.ask("PUT", path, refused)
            #expect(answer.status == 400, "\(refused)")
            #expect(answer.text.contains("expected") || answer.text.contains("missing"), "\(answer.text)")
        }
        #expect(try await plant.put("/\(kind)/no%20good/json", body) == 400)
        #expect(try await plant.get(path) == shown.text)
        #expect(try await plant.get(path + "?x=1") == shown.text, "unknown parameters do not matter")
        #expect(try await plant.ask("PATCH", path).status == 405)
        #expect(try await plant.ask("PUT", "/\(kind)/json", body).status == 405)
        #expect(try await plant.ask("DELETE", path).status == 204)
        #expect(try await plant.ask("GET", path).status == 404)
    }

    @Test func theTopology() async throws {
        let plant = try await Plant()
        #expect(try await plant.ask("GET", "/topology/json") == Plant.Answer(status: 200, text: "{}"))
        let body = #"{"links":{"l":{"node1":"a","port1":"1","node2":"b","port2":"2"}}}"#
        #expect(try await plant.ask("PUT", "/topology/json", body) == Plant.Answer(status: 204, text: ""))
        #expect(
            try await plant.get("/topology/json")
                == #"{"version":1,"links":{"l":{"node1":"a","port1":"1","node2":"b","port2":"2"}}}"#)
        #expect(try await plant.ask("POST", "/topology/json", body).status == 204)
        #expect(try await plant.ask("PUT", "/topology/json", #"{"links":{"l":{"node1":"a"}}}"#).status == 400)
        #expect(try await plant.ask("PUT", "/topology/json", "[]").status == 400)
        #expect(try await plant.ask("DELETE", "/topology/json").status == 204)
        #expect(try await plant.get("/topology/json") == #"{"version":2}"#)
    }

    @Test func messagesSayWhereAFaultIs() async throws {
        let plant = try await Plant()
        let syntax = try await plant.ask("PUT", "/flow/f/json", #"{"value":"bytes" "n":3}"#)
        #expect(syntax.text.contains("line 1, column 18: expected"))
        let filter = try await plant.ask("PUT", "/flow/f/json", #"{"value":"bytes","filter":"ipprotocol="}"#)
        #expect(filter.status == 400)
        #expect(filter.text.contains("filter, character 11: expected"))
        let keys = try await plant.ask("PUT", "/flow/f/json", #"{"keys":"mask:ipsource","value":"bytes"}"#)
        #expect(keys.status == 400)
        #expect(keys.text.contains("keys, character"))
        let taken = try await plant.ask("PUT", "/flow/ifinoctets/json", #"{"value":"bytes"}"#)
        #expect(taken.status == 400)
        #expect(taken.text.contains("counter metric"))
    }

    /// A misspelt name is refused, because otherwise the definition would silently yield nothing.
    @Test(arguments: [
        ("flow", "{keys:'ipsorce',value:'bytes'}", "'ipsorce'; did you mean ipsource?"),
        ("flow", "{keys:'ipsource',value:'byte'}", "'byte'; did you mean bytes?"),
        ("flow", "{value:'bytes',filtr:'vlan=5'}", "filtr: unknown member; did you mean filter?"),
        ("flow", "{value:'bytes',filter:'vlna=5'}", "did you mean vlan?"), ("flow", "{value:'bytes',Keys:'vlan'}", "did you mean keys?"),
        ("flow", "{value:'bytes',filter:'ipsource=10.0.0.300'}", "expected an IPv4 address or prefix"),
        (
            "threshold", "{metric:'ifinutilisation',value:80}",
            "unknown metric \\\"ifinutilisation\\\"; did you mean ifinutilization?"
        ),
        ("threshold", "{metrc:'load_one',value:80}", "metrc: unknown member; did you mean metric?"),
        ("threshold", "{metric:'ifinoctets',value:80,filter:{ifsped:['1']}}", "filter.ifsped"),
        ("topology", "{link:{}}", "link: unknown member; did you mean links?"), ("topology", "{links:null}", "links: must not be null"),
        ("topology", "{nodes:{a:{ports:{p:{ifIndex:3}}}}}", "nodes.a.ports.p.ifIndex: unknown member; did you mean ifindex?"),
    ])
    func whatIsMisspeltIsRefused(kind: String, body: String, says: String) async throws {
        let plant = try await Plant()
        let answer = try await plant.ask("PUT", kind == "topology" ? "/topology/json" : "/\(kind)/x/json", body)
        #expect(answer.status == 400 && answer.text.contains(says), "\(answer.text)")
        #expect(await plant.service.current.version == 0)
    }

    /// Names that may have a meaning later, or for others, are accepted with a warning in a header.
    @Test(arguments: [
        ("flow", "{value:'bytes',metric:'x',color:'red'}", ["metric: unknown member", "color: unknown member"]),
        ("flow", "{keys:'group:ipsource:sites',value:'bytes'}", ["unknown group \\\"sites\\\"; it matches nothing until it is defined"]),
        ("flow", "{keys:'map:vlan:m',value:'bytes'}", ["unknown map"]), ("flow", "{keys:'vlan',value:'bytes'}", []),
        (
            "flow", "{value:'bytes',filter:'group:ipsource:office=desk'}",
            ["filter: group \\\"office\\\" has no label \\\"desk\\\"; did you mean desks?"]
        ),
        ("flow", "{value:'bytes',filter:'group:ipsource:office=desks|group:ipsource:office=null'}", []),
        (
            "threshold", "{metric:'later',value:1,t:2,filter:{rack_temperature:['*']}}",
            ["t: unknown member", "unknown metric \\\"later\\\"", "rack_temperature"]
        ),
        ("threshold", "{metric:'tcp',value:1}", []), ("threshold", "{metric:'tcp2',value:1}", ["unknown metric"]),
        ("threshold", "{metric:'opt_lane_1_temperature',value:1}", ["unknown metric"]),
        ("threshold", "{metric:'load_one',value:1}", []),
    ])
    func whatMeansNothingYetIsTold(kind: String, body: String, says: [String]) async throws {
        let plant = try await Plant()
        #expect(try await plant.put("/flow/tcp/json", "{value:'bytes'}") == 204)
        #expect(try await plant.put("/group/office/json", "{desks:['10.1.0.0/16']}") == 204)
        let answer = try await plant.ask("PUT", "/\(kind)/x/json", body)
        #expect(answer.status == 204 && answer.warnings.count == says.count, "\(answer)")
        for (warning, text) in zip(answer.warnings, says) {
            #expect(warning.hasPrefix("299 weir \"") && warning.contains(text), "\(warning)")
        }
    }

    @Test func anEmptyBodySaysSo() async throws {
        let plant = try await Plant()
        for body in ["", " \r\n"] {
            let answer = try await plant.ask("PUT", "/flow/x/json", body)
            #expect(answer.text.contains("the request body is empty: expected the flow definition"))
        }
    }

    @Test func aServerWithoutChanges() async throws {
        let plant = try await Plant(isReadOnly: true)
        for kind in ["flow", "threshold", "group", "map"] {
            for method in ["PUT", "POST", "DELETE"] {
                #expect(try await plant.ask(method, "/\(kind)/x/json", "{}").status == 403)
            }
            #expect(try await plant.ask("GET", "/\(kind)/json").status == 200)
        }
        for method in ["PUT", "POST", "DELETE"] {
            #expect(try await plant.ask(method, "/topology/json", "{}").status == 403)
        }
        #expect(try await plant.ask("GET", "/topology/json").status == 200)
    }

    @Test func tooLarge() async throws {
        let plant = try await Plant(bodyBytesMax: 100)
        let body = #"{"value":"bytes"}"#
        #expect(try await plant.put("/flow/f/json", body + String(repeating: " ", count: 100 - body.utf8.count)) == 204)
        #expect(try await plant.put("/flow/f/json", body + String(repeating: " ", count: 101 - body.utf8.count)) == 413)
        // The limit for long lists is higher.
        let (group, room) = (#"{"x":["10.0.0.0/8"]}"#, String(repeating: " ", count: 5 << 20))
        #expect(try await plant.put("/group/g/json", group + room) == 204)
        #expect(DefinitionRoutes.longBodyBytes(path: "/group/g/json") == 60 << 20)
        #expect(DefinitionRoutes.longBodyBytes(path: "/topology/json") == 124 << 20)
        #expect(DefinitionRoutes.longBodyBytes(path: "/flow/f/json") == nil)
    }

    @Test func aFullDisk() {
        #expect(HTTPProblem(notKept: StoreError(.diskFull, "no room")).status == 507)
        #expect(HTTPProblem(notKept: StoreError(.tooLarge, "too much")).status == 507)
        #expect(HTTPProblem(notKept: StoreError(.notPermitted, "no")).status == 500)
    }

    /// The message must not claim that nothing was changed, because the change may have reached the store.
    @Test func aStoreThatDoesNotAnswer() {
        let problem = HTTPProblem(notKept: StoreError(.unanswered, "no answer"))
        #expect(problem.status == 500 && problem.message.hasPrefix("the change is not active, but may have been stored"))
    }

    @Test func theDescriptionHasThem() async throws {
        let plant = try await Plant()
        let text = try await plant.get("/api-docs")
        for kind in ["flow", "threshold", "group", "map"] {
            #expect(text.contains("\"/\(kind)/json\""))
            #expect(text.contains("\"/\(kind)/{name}/json\""))
        }
        #expect(text.contains("\"/topology/json\""))
        #expect(text.contains("\"requestBody\""))
        // The document is well-formed whatever the schemas contain.
        #expect(throws: Never.self) { try RelaxedJSON.parse(Array(text.utf8), sizeMax: 10 << 20) }
    }
}
