// Definitions as releases up to 0.7 stored and exported them.

import JSON
import Migrations
import Testing

struct DefinitionMigrationTests {
    @Test(arguments: [
        (
            #"{"mode":"ask","weir:members={\"tunnels\":[{\"key\":7}],\"learnTunnels\":false}":null}"#,
            "{mode:'ask',tunnels:[{key:7}],learnTunnels:false}"
        ),
        (#"{"learnTunnels":true,"weir:members={\"learnTunnels\":false}":null}"#, "{learnTunnels:true}"),
    ])
    func foldedProtectionSettings(stored: String, current: String) throws {
        #expect(DefinitionMigration.protection(try json(stored)) == (try json(current)))
    }

    @Test(arguments: [
        ("{as:1,maxRoutes:5000,'weir:maxRoutes':9000}", "{as:1,maxRoutes:9000}"),
        ("{as:1,maxRoutes:100,'weir:maxRoutes':9000}", "{as:1,maxRoutes:100}"),
        ("{as:1,'weir:maxRoutes':9000}", "{as:1}"),
    ])
    func routeLimits(stored: String, current: String) throws {
        #expect(DefinitionMigration.neighbor(try json(stored)) == (try json(current)))
    }

    @Test(arguments: ["{learnTunnels:false,hold:null}", "{maxRoutes:5000}", "{'weir:members={':null}", "[1]", "null"])
    func otherBodiesAreUnchanged(text: String) throws {
        let body: JSONValue = try json(text)
        #expect(DefinitionMigration.protection(body) == body)
        #expect(DefinitionMigration.neighbor(body) == body)
    }
}
