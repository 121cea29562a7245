// Saved views of pages that the console no longer has.

import JSON
import Migrations
import Testing

struct ViewMigrationTests {
    @Test(arguments: [
        ("alerts?", "incidents?"),
        ("alerts?from=-1h&notabove=1&q=above", "incidents?from=-1h&notabove=1&q=above"),
        ("alerts?keys=source&above=1000", "settings?keys=source&above=1000"),
        ("events?", "incidents?events=true"),
        ("events?threshold=busy", "incidents?events=true&threshold=busy"),
        ("timeline?from=-1d", "incidents?changes=true&from=-1d"),
        ("link?agent=10.0.0.1&ifindex=3", "port?agent=10.0.0.1&ifindex=3"),
        ("setup?", "health?"),
        ("flows?keys=or:ipsource:ip6source&above=1", "flows?keys=or:ipsource:ip6source&above=1"),
    ])
    func pages(stored: String, current: String) throws {
        let expected: JSONValue = try view(current)
        #expect(ViewMigration.view(try view(stored)).text(indent: 0) == expected.text(indent: 0))
        #expect(ViewMigration.view(expected) == expected)
    }

    @Test(arguments: ["null", "{}", "{page:7}"])
    func damagedViewsAreUnchanged(text: String) throws {
        #expect(ViewMigration.view(try json(text)) == (try json(text)))
    }

    private func view(_ address: String) throws -> JSONValue {
        let parts: [Substring] = address.split(separator: "?", omittingEmptySubsequences: false)
        return try json("{name:'a',page:'\(parts[0])',query:'\(parts[1])',user:'noc',time:1}")
    }
}
