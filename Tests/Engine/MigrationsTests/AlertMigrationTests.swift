// The alert document of release 0.2. `AlertsTests` shows that its alerts continue as incidents.

import JSON
import Migrations
import Testing

struct AlertMigrationTests {
    private let hashes: [String: UInt64] = ["discards:10.0.1.2:2:in": 10, "10.0.1.2 2 a,b": 11, "10.0.1.2 2 ": 12]

    private func records(_ document: String) throws -> [JSONValue]? {
        AlertMigration.incidentRecords(of: try json(document)) { hashes[$0] ?? 0 }
    }

    private func record(_ members: String) throws -> JSONObject {
        let alert: String = "{id:'a',source:'problem',name:'discards',severity:'critical',start:5,\(members)}"
        return try #require(try records("{version:1,alerts:[\(alert)]}")?.first?.object)
    }

    @Test func anAlertBecomesARecord() throws {
        let migrated: JSONObject = try record(
            """
            count:3,url:'u',open:'z a',recipients:{noc:'warning',late:'critical'},unsent:['firing late'],
            conditions:[{summary:'over',value:4,labels:{agent:'10.0.1.9',node:'leaf9',port:'swp2'}},
                        {summary:'lasts',labels:{agent:'10.0.1.2',dataSource:'2',direction:'in'}}]
            """)
        let expected: JSONValue = try json(
            """
            {id:'a',source:'problem',name:'discards',start:5,count:3,groupSize:3,url:'u',
             severities:[{time:5,severity:'critical'}],recipients:{noc:'warning',late:''},
             symptoms:[
              {name:'discards',hash:'1',severity:'critical',resolved:true,summary:'over',value:4,
               labels:{agent:'10.0.1.9',node:'leaf9',port:'swp2'},location:{agent:'10.0.1.9',node:'leaf9',port:'swp2'}},
              {name:'discards',hash:'a',severity:'critical',summary:'lasts',
               labels:{agent:'10.0.1.2',dataSource:'2',direction:'in'},location:{agent:'10.0.1.2',ifindex:'2'}},
              {name:'discards',hash:'z',severity:'critical'}]}
            """)
        #expect(.object(migrated) == expected)
    }

    @Test(arguments: [
        ("count:2,open:'b',conditions:[{labels:{agent:'10.0.1.2',dataSource:'2',flowKey:'a,b'}}]", "b"),
        ("count:2,open:'c',conditions:[{labels:{agent:'10.0.1.2',dataSource:'2',flowKey:'other'}}]", "c"),
        ("count:1,open:'z',conditions:[{labels:{target:'192.0.2.1'}}]", "z"),
    ])
    func aConditionGetsItsHash(members: String, hash: String) throws {
        guard case .array(let symptoms)? = try record(members)["symptoms"] else {
            Issue.record("the record has no symptoms")
            return
        }
        #expect(symptoms.map { $0.object?["hash"] } == [.string(hash)])
        #expect(symptoms.first?.object?["resolved"] == nil)
    }

    @Test func anEndedAlertRetainsOnlyTheRecipientsOfItsEnd() throws {
        let migrated: JSONObject = try record(
            """
            count:1,end:9,recipients:{done:'critical',due:'critical',missed:'critical'},
            unsent:['resolved due','firing missed','resolved missed']
            """)
        #expect(migrated["recipients"] == (try json("{due:'critical',missed:''}")))
    }

    @Test(arguments: [
        "[]", "{version:2,alerts:[]}", "{version:1}", "{version:1,alerts:[7]}", "{version:1,alerts:[{id:'a'}]}",
        "{version:1,alerts:[{name:'n',severity:'info',start:1,count:1,unsent:['lost noc']}]}",
    ])
    func damagedDocumentsAreRejected(text: String) throws { #expect(try records(text) == nil) }

    @Test func theEmptiedDocumentOfLaterReleasesHasNoRecords() throws {
        #expect(try records("{version:1,alerts:[]}") == [])
    }
}
