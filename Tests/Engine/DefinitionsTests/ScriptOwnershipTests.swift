import Bytes
import Definitions
import JSON
import Testing

@Suite struct ScriptOwnershipTests {
    private func put(_ kind: DefinitionKind, _ body: String, by script: String?) throws -> DefinitionChange {
        DefinitionChange.put(name: "x", try Definition(kind, json: json(body))).by(script)
    }

    private func set(_ changes: DefinitionChange...) throws -> DefinitionSet {
        try changes.reduce(.empty) { try $0.applying($1, reservedMetricNames: []) }
    }

    @Test func aScriptTakesOverOnlyWhatItChanges() throws {
        let users = try put(.flow, "{value:'bytes'}", by: nil)
        let same = try put(.flow, "{value:'bytes'}", by: "a")
        #expect(try set(users, same).isUserDefined(.flow, name: "x"))
        #expect(try set(same, users).isUserDefined(.flow, name: "x"))
        #expect(try set(users, put(.flow, "{value:'frames'}", by: "a")).scripts(owning: .flow, name: "x") == ["a"])
        #expect(try set(put(.group, "{a:'10.0.0.0/8'}", by: "a")).isUserDefined(.group, name: "x"))
    }

    @Test func theLastOwnerTakesTheDefinitionAlong() throws {
        let shared = try set(put(.flow, "{value:'bytes'}", by: "a"), put(.flow, "{value:'bytes'}", by: "b"))
        let releases = ["a", "b", "c"].map { DefinitionChange.release(DefinitionID(.flow, name: "x"), script: $0) }
        #expect(shared.applying(removals: [releases[0], releases[2]]).scripts(owning: .flow, name: "x") == ["b"])
        #expect(shared.applying(removals: releases) == .empty)
    }

    @Test func storedDocumentsRetainOwners() throws {
        let set = try set(put(.neighbor, "{address:'192.0.2.1',as:1,maxRoutes:50000}", by: "a"))
        #expect(set.document().object?["neighbors"]?.object?["x"]?.object?["maxRoutes"] == .number(50_000))
        var restored = DefinitionSet.empty
        #expect(restored.restore(try DefinitionDocument(json: set.document()), reservedMetricNames: []).isEmpty)
        #expect(restored == set && restored.scripts(owning: .neighbor, name: "x") == ["a"])
    }
}
