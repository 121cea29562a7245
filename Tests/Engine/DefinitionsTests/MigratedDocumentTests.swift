// Documents in the forms of release 0.7 are loaded, applied and exported in today's form.

import Definitions
import JSON
import Testing

struct MigratedDocumentTests {
    private let stored: [UInt8] = Array(
        #"""
        {"neighbors":{"edge":{"address":"198.51.100.1","as":65000,"maxRoutes":5000,"weir:maxRoutes":9000}},
         "protection":{"mode":"ask","weir:members={\"learnTunnels\":false}":null}}
        """#.utf8)

    private func expectCurrentForm(of document: JSONValue) throws {
        let neighbor: JSONObject? = document.object?["neighbors"]?.object?["edge"]?.object
        #expect(neighbor?["maxRoutes"] == .number(9000))
        #expect(neighbor?["weir:maxRoutes"] == nil)
        #expect(document.object?["protection"] == json("{mode:'ask',learnTunnels:false}"))
    }

    @Test func storedDocument() throws {
        var set = DefinitionSet.empty
        let document = try DefinitionDocument(text: stored, sizeMax: stored.count)
        #expect(set.restore(document, reservedMetricNames: []).isEmpty)
        try expectCurrentForm(of: set.document())
    }

    @Test("a group's mode that had no effect has none after the upgrade")
    func groupModeWithoutGlobalMode() throws {
        let text: [UInt8] = Array(
            #"{"protection":{"groups":{"a":{"prefixes":["192.0.2.0/24"],"mode":"automatic"}}}}"#.utf8)
        let document = try DefinitionDocument(text: text, sizeMax: text.count)
        var set = DefinitionSet.empty
        #expect(set.restore(document, reservedMetricNames: []).isEmpty)
        let expected: JSONValue = json("{groups:{a:{prefixes:['192.0.2.0/24'],mode:'automatic'}},mode:'watch'}")
        #expect(set.document().object?["protection"] == expected)
        #expect(throws: DefinitionError.self) {
            try DefinitionSet.empty.applying(defineFile: document, reservedMetricNames: [])
        }
    }

    @Test func defineFile() throws {
        let document = try DefinitionDocument(text: stored, sizeMax: stored.count)
        try expectCurrentForm(
            of: DefinitionSet.empty.applying(defineFile: document, reservedMetricNames: []).document())
    }

    @Test func export() throws {
        try expectCurrentForm(of: RelaxedJSON.parse(DefinitionDocument.exported(stored: stored), sizeMax: 1 << 20))
    }
}
