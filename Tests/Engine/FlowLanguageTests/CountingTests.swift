// The properties of a definition from which the history chooses its aggregation mode.

import FlowLanguage
import Testing

struct CountingTests {
    @Test(arguments: ["bytes", "frames", "bps", "ipbytes", "requests", "avg:bytes", "p99:bytes"])
    func valuesOfPackets(value: String) {
        #expect(FlowDefinition(keys: ["hostsource", "guestservice"], value: value).countsPackets)
    }

    @Test(arguments: ["count:ipsource", "min:ipttl", "max:bytes", "p99:transitdelay", "avg:duration"])
    func valuesOfSamples(value: String) {
        #expect(!FlowDefinition(keys: [], value: value).countsPackets)
    }

    @Test func aPacketIsDroppedOnce() {
        #expect(!FlowDefinition(counting: .frames, dropped: true).countsPackets)
    }

    @Test(arguments: ["agent", "node:agent", "ifname:outputifindex", "null:[link:inputifindex]:-", "datasource"])
    func locations(key: String) {
        #expect(FlowDefinition(keys: ["ipsource", key], value: "bytes").groupsByLocation)
    }

    @Test(arguments: ["hostsource", "vlan", "macsource", "label:agent:site", "null:[label:inputifindex:pod]:-"])
    func otherKeys(key: String) {
        let definition = FlowDefinition(keys: [key], value: "bytes")
        #expect(!definition.groupsByLocation)
        #expect(!definition.mayMatchAfterRewriting)
    }
}
