// The directory of hosts: which addresses are one host, and that updates give the same result as a fresh look.

import Bytes
import SeededRandom
import Testing
import Wire

@testable import HostLocation

struct HostTableTests {
    private let second: Int64 = 1_000_000_000

    private func ip(_ number: Int) -> IPAddress { IPAddress(v4: UInt32(number)) }

    private func sample(_ address: IPAddress, mac: Int, at seconds: Int64 = 0, ttl: UInt8 = 64) -> HostObservation {
        var key = HostObservation.Key(mac: MACAddress(UInt64(mac)), agent: ip(9_000), source: 1)
        key.address = address
        key.evidence = HostObservation.Evidence(ttl: ttl)
        return HostObservation(key, at: seconds * second)
    }

    private func server(_ number: Int, macs: [Int], at seconds: Int64 = 0) -> HostAgent {
        var agent = HostAgent(address: ip(number), seen: seconds * second)
        agent.hostName = "server\(number)"
        agent.macs = macs.map { MACAddress(UInt64($0)) }
        agent.isServer = true
        return agent
    }

    @Test func aServerHasTheAddressesOfAllItsNICs() {
        var table = HostTable()
        table.add([sample(ip(11), mac: 1), sample(ip(12), mac: 2, ttl: 32), sample(ip(13), mac: 2, ttl: 63)])
        #expect(table.primaryAddresses.isEmpty)
        table.update(agents: [server(1, macs: [1, 2])], lldpNames: [:], at: 0)
        #expect(table.primaryAddresses.dictionary == [ip(1): ip(11), ip(12): ip(11)])
        table.update(agents: [], lldpNames: [:], at: 600 * second)
        #expect(table[ip(12)]?.agent == ip(1), "a crashed server is retained")
    }

    @Test func sharedAddressesAndNICsMergeNothing() {
        var table = HostTable()
        table.update(agents: [server(1, macs: [1, 9]), server(2, macs: [2, 9])], lldpNames: [:], at: 0)
        table.add([sample(ip(11), mac: 1), sample(ip(12), mac: 2), sample(ip(19), mac: 9)])
        table.add([sample(ip(5), mac: 1, at: 1), sample(ip(5), mac: 2, at: 2), sample(ip(5), mac: 1, at: 3)])
        #expect(table.primaryAddresses.dictionary == [ip(1): ip(11), ip(2): ip(12)])
    }

    @Test func anAddressThatHasFailedOverIsNotGrouped() {
        var table = HostTable()
        table.update(agents: [server(1, macs: [1]), server(2, macs: [2])], lldpNames: [:], at: 0)
        table.add([sample(ip(11), mac: 1), sample(ip(12), mac: 2), sample(ip(5), mac: 1)])
        table.add([sample(ip(5), mac: 2, at: 100)])
        #expect(table.primaryAddresses.dictionary == [ip(1): ip(11), ip(2): ip(12)])
        #expect(table[ip(5)]?.agent == ip(2))
    }

    @Test func forgedAddressesAreBounded() {
        var table = HostTable()
        table.add((1...300).flatMap { [sample(ip($0), mac: 1), sample(ip(1_000), mac: 1 + $0)] })
        #expect(table.observations.count == ObservationIndex.perMACMax + ObservationIndex.macsPerAddressMax)
        #expect(table.observations.isConsistent)
        table.removeExpired(at: 100_000 * second)
        #expect(table.observations.count == 0)
    }

    @Test func wireForm() throws {
        var observation = sample(ip(1), mac: 1)
        observation.merge(sample(ip(1), mac: 1, at: 400))
        observation.merge(sample(ip(1), mac: 1, at: 410))
        #expect(observation.samples == 2)
        #expect(try HostObservation(wireBytes: observation.encoded(.tagged), .tagged) == observation)
    }

    @Test(arguments: seeds(10)) func updatesEqualAFreshLook(seed: UInt64) {
        var random = SeededGenerator(seed: seed)
        let addresses = (1...8).map(ip) + (1...6).map { IPAddress(v6High: 1, low: $0) }
        var table = HostTable()
        for step in Int64(0)..<60 {
            // Everything expires halfway.
            let time = step < 30 ? step : step + 90_000
            table.removeExpired(at: time * second)
            let macs = (0..<4).map { _ in Int.random(in: 1...6, using: &random) }
            if random.chance(6) {
                let servers = [
                    server(1, macs: [macs[0], macs[1]], at: time), server(macs[3] + 1, macs: [macs[2]], at: time),
                ]
                table.update(agents: servers, lldpNames: [:], at: time * second)
            } else {
                table.add([sample(addresses[Int.random(in: addresses.indices, using: &random)], mac: macs[0], at: time)]
                )
            }
            for address in addresses {
                let host = table[address]
                #expect(table.primaryAddresses[address] == host?.primaryAddress(for: address))
                #expect((host?.addresses ?? []).allSatisfy { table[$0] == host }, "hosts do not overlap")
            }
        }
    }
}
