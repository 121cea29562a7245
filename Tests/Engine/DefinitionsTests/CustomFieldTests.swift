// Names such as `service` are keys of packets, and may also be fields of custom flows.

import Definitions
import FlowLanguage
import JSON
import Testing

struct CustomFieldTests {
    private func flow(_ members: [String: JSONValue]) throws -> FlowDefinition {
        var object = JSONObject()
        object.set("value", .string("bytes"))
        for (name, value) in members { object.set(name, value) }
        var warnings: [DefinitionWarning] = []
        let definition = try FlowDefinition(json: .object(object), &warnings)
        #expect(try FlowDefinition(json: definition.json, &warnings) == definition)
        return definition
    }

    @Test func namesWithoutALevelReadCustomFlows() throws {
        let implied = try flow(["keys": .string("service,null:source:x"), "filter": .string("transport=grpc")])
        #expect(implied.customFields == ["service", "source", "transport"])
        #expect(implied.json.object?["customFields"] == nil)
    }

    @Test func aDefinitionCanStateItsMeaning() throws {
        #expect(try flow(["keys": .string("hostservice,label:agent:service")]).customFields.isEmpty)
        #expect(try flow(["keys": .string("service"), "customFields": .array([])]).customFields.isEmpty)
        let both = try flow(["keys": .string("service,hostsource"), "customFields": .string("hostsource")])
        #expect(both.customFields == ["hostsource"])
    }

    @Test(arguments: ["service=443", "transport=6", "sourceport=22", "sourceworkload=web", "source~10.*"])
    func aMatchReadsPackets(_ match: String) throws {
        let definition = try flow(["match": .string(match)])
        #expect(definition.endKeyNames.isEmpty)
    }
}
