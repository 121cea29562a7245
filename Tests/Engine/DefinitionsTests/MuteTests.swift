// Mutes, heartbeats, and the times that they and receivers use.

import Definitions
import JSON
import Testing
import Timestamps

@Suite struct MuteTests {
    /// `IPAddress` describes itself in upper case.
    private let port = MuteDefinition.Location(agent: "2001:DB8::1", node: "core 1", ifIndex: "7", port: "swp1:2")

    private func matches(
        _ text: String, _ locations: [MuteDefinition.Location], kind: String = "errors", at now: Int64 = 0
    ) throws -> Bool {
        let mute = try MuteDefinition(json: json(text))
        #expect(try MuteDefinition(json: mute.json) == mute)
        return mute.matches(kind: kind, locations: locations, at: now)
    }

    @Test(arguments: [
        ("core 1:swp1:2", true), ("core 1 swp1:2", true), ("core 1:7", true), ("2001:db8::1:7", true),
        ("2001:DB8:0::1 7", true),
        ("2001:db8::1:swp1:2", true), ("[2001:db8::1]:7", true), ("core 1:swp1", false), ("core 2:7", false),
        ("2001:db8::1:7 7", false),
    ])
    func ports(text: String, isMatch: Bool) throws {
        #expect(try matches("{ports:'\(text)'}", [port]) == isMatch)
        #expect(
            try !matches("{ports:'\(text)'}", [.init(agent: "2001:DB8::1", node: "core 1", ifIndex: nil, port: nil)]))
    }

    @Test func switchesKindsAndEnd() throws {
        let other = MuteDefinition.Location(agent: "10.0.0.1", node: nil, ifIndex: nil, port: nil)
        #expect(
            try matches("{switches:['core 1']}", [other, port])
                && matches("{switches:'2001:0db8::1',ports:'a:b'}", [port]))
        #expect(try !matches("{switches:'core 1'}", [other]) && !matches("{switches:'core 1'}", []))
        #expect(try matches("{kinds:'errors'}", []) && !matches("{switches:'core 1',kinds:'discards'}", [port]))
        for end in ["1798761600000", "'1798761600000'", "'2027-01-01T01:00:00+01:00'"] {
            #expect(try matches("{kinds:'errors',end:\(end)}", [], at: 1_798_761_599_999_999_999))
            #expect(try !matches("{kinds:'errors',end:\(end)}", [], at: 1_798_761_600_000_000_000))
        }
    }

    @Test(arguments: [
        ("{comment:'x'}", "at least one of"), ("{kinds:'errors',devices:'a'}", "devices: unknown member"),
        ("{kinds:'error'}", "unknown kind"), ("{ports:'leaf1'}", "expected SWITCH:PORT"),
        ("{ports:'2001:db8::1'}", "expected SWITCH:PORT"),
        ("{ports:'2001:db8::1:2:3'}", "ambiguous"), ("{kinds:'errors',end:1798761600}", "looks like seconds"),
        ("{kinds:'errors',start:2e12,end:1e12}", "after start"), ("{filter:{site:'a'}}", "expected 'label.'"),
        ("{kinds:'errors',end:1e300}", "end: expected"),
        ("{kinds:'errors',end:'9999-01-01T00:00:00Z'}", "end: expected"),
        ("{kinds:'errors',end:'2027-02-29T00:00:00Z'}", "end: expected"),
    ])
    func invalid(text: String, message: String) { #expect(refusal(.mute, text).contains(message)) }

    @Test(arguments: [
        ("url:'http://a'", #""problems":"warning","attacks":true"#),
        ("url:'udp://a',format:'ddos-protect'", #""problems":false,"attacks":true"#),
        ("url:'http://a',attacks:true", #""problems":false,"attacks":true"#),
        ("url:'http://a',problems:'critical'", #""problems":"critical","attacks":false"#),
        // As every release has stored a destination with only a URL.
        ("url:'http://a',problems:false,attacks:false", #""problems":false,"attacks":false"#),
    ])
    func subscription(members: String, expected: String) throws {
        #expect(try shownAgain(.notification, "{\(members)}").contains(expected))
    }

    @Test func heartbeat() throws {
        #expect(try shownAgain(.notification, "{url:'http://a',heartbeat:60}").contains(#""heartbeat":60"#))
        #expect(try !shownAgain(.notification, "{url:'http://a'}").contains("heartbeat"))
        for members in [
            "heartbeat:9", "heartbeat:86401", "heartbeat:60,format:'slack'", "heartbeat:60,format:'pagerduty',key:'k'",
        ] {
            #expect(refusal(.notification, "{url:'http://a',\(members)}").hasPrefix("heartbeat: "))
        }
    }

    @Test func timesAreParsedAsTheyAreFormatted() {
        let times = stride(from: Int64(0), to: 9_000_000_000_000, by: 3_000_000_007)
        #expect(times.allSatisfy { Timestamp.milliseconds(rfc3339: Timestamp.text($0 * 1_000_000)) == $0 })
        #expect(Timestamp.milliseconds(httpDate: "Sun, 06 Nov 1994 08:49:37 GMT") == 784_111_777_000)
        #expect(Timestamp.milliseconds(rfc3339: "2100-02-29T00:00:00Z") == nil)
    }
}
