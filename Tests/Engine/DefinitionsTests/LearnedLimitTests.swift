import Definitions
import JSON
import Testing

struct LearnedLimitTests {
    @Test func shownAsWritten() throws {
        let text =
            #"{"groups":{"web":{"prefixes":["192.0.2.0/24"],"learn":3}},"actions":["hook","discard"],"learn":4,"floor":0.2,"#
            + #""limits":{"syn":{"actions":["limit"]},"udp":{"packets":1000}}}"#
        #expect(try shownAgain(.protection, text) == text)
    }

    @Test func baselines() throws {
        let text =
            #"{"games":{"1766372400000":{}},"web":{"1766368800000":{"hosts":{"ntp":{"packets":3000,"bits":0,"sources":4}},"#
            + #""prefixes":{"protocol-47":{"packets":1,"bits":2,"sources":3}}},"1766372400000":{}}}"#
        #expect(try shownAgain(.baseline, text) == text)
        #expect(try shownAgain(.baseline, "{}") == "{}")
    }

    @Test func refusals() {
        #expect(refusal(.protection, "{learn:-1}") == "learn: expected a number from 0 to 100")
        #expect(
            refusal(.protection, "{actions:['hooks']}")
                .hasPrefix("actions: expected one or more of limit, mark, redirect, discard, blackhole, divert, hook"))
        #expect(
            refusal(.baseline, "{web:{noon:{}}}")
                == "web.noon: expected the start of an hour, in milliseconds since 1970")
        #expect(refusal(.baseline, "{web:{'0':{hosts:{smoke:{}}}}}") == "web.0.hosts.smoke: unknown attack kind")
        #expect(
            refusal(.baseline, "{web:{'0':{hosts:{ntp:{packets:-1}}}}}").hasPrefix(
                "web.0.hosts.ntp.packets: expected a number from 0"))
        #expect(refusal(.baseline, "[]") == "expected an object with a member for each group, found an array")
    }
}
