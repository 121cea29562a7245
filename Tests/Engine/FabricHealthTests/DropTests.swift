// The rates of a port's drop reasons, and flows without IP.

import Bytes
import FlowLanguage
import Testing

@testable import FabricHealth
@testable import NetworkModel

@Suite struct DropTests {
    /// The port has counted 230 discards per second, and the samples of 50 name it.
    @Test(arguments: [(400.0, 230.0), (0, 50)])
    func reasonsAddUpToTheCounterIfTheyCanExplainIt(withoutPort: Double, expected: Double) {
        let agent = IPAddress(v4: 1)
        let drops = [(UInt32(2), 50.0), (0, withoutPort)].map { output, rate in
            var drop = Drop(agent: agent, input: 1, output: output, reason: "no_buffer_space", flow: .unknown)
            drop.estimate = rate
            return drop
        }
        let counter = DiscardRates(agent: agent, ifIndex: 2, input: 0, output: 230)
        let ports = DropsByPort(drops, counters: [counter], seconds: 60, Inventory([]))
        #expect(ports.rates[counter.dropPort] == 230)
        #expect(ports.calibrated(drops[0]).estimate.rounded() == expected)
    }

    @Test func framesWithoutIPAreFlowsOfTheirAddresses() throws {
        func frame(from source: UInt64) throws -> FlowTuple {
            let macs: [PackedKey.Component] = [.mac(MACAddress(source)), .mac(MACAddress(0xFFFF_FFFF_FFFF))]
            let components = Array(repeating: .text("-"), count: 8) + macs + [.number(2054)]
            return try #require(FlowTuple.groupingWithFrames.key(from: components))
        }
        #expect(try frame(from: 0x0200_0000_0011).text == "020000000011 -> FFFFFFFFFFFF arp")
        #expect(try !frame(from: 0x0200_0000_0011).isSameFlow(as: frame(from: 0x0200_0000_0012)))
    }
}
