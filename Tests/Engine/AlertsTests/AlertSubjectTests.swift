// A subject is the same after it has been stored.

import Alerts
import Bytes
import Testing

@Suite struct AlertSubjectTests {
    @Test(arguments: [
        (AlertSubject("signal", agent: IPAddress(v4: 0x0A00_0001), ifIndex: 4), "signal 10.0.0.1 4"),
        (AlertSubject("signal", node: "10.0.0.1", ifIndex: 4), "signal 10.0.0.1 4"),
        (AlertSubject("signal", node: "2001:DB8:0::1", ifIndex: 4), "signal 2001:DB8:0::1 4"),
        (AlertSubject("signal", node: "leaf1", ifIndex: 0), "signal leaf1 0"),
        (AlertSubject("switch 10.0.0.1"), "switch 10.0.0.1"),
    ])
    func aStoredSubjectEqualsANewOne(subject: AlertSubject, text: String) {
        let stored = AlertSubject(stored: text)
        #expect(Set([subject, stored]).count == 1)
        #expect(stored.port?.agent == subject.port?.agent)
        #expect(stored.port?.ifIndex == subject.port?.ifIndex)
    }
}
