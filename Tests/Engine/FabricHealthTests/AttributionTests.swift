// Changes of status and congestion that something else explains.

import NetworkTopology
import Testing

@testable import FabricHealth

@Suite struct AttributionTests {
    /// Two cables from a to b. The second fails after 100 s, which saturates the first.
    private func problems(lostPolls: [String: Double], until end: Double) throws -> [String] {
        var network = Network()
        for time in stride(from: 0, through: end, by: 20) {
            for device in ["a", "b"] {
                let packets = UInt64(6_000_000 * time + 6_000_000 * max(0, time - 100))
                network.describe(time, device)
                network.poll(time, device, 1, device == "a" ? .init(sent: packets) : .init(received: packets))
                // The ports are polled out of phase.
                guard time >= 20, lostPolls[device] != time - 10 else { continue }
                network.poll(time - 10, device, 2, .init(status: time - 10 > 100 ? .down : .up))
            }
        }
        let topology = try Topology(links: ["one": "a:swp1 b:swp1", "two": "a:swp2 b:swp2"])
        return network.report(topology: topology).problems.filter { !$0.isSymptom }.map(\.kind.rawValue)
    }

    @Test func congestionWaitsForALostPollThatCouldShowItsCause() throws {
        #expect(try problems(lostPolls: [:], until: 120) == ["link_down"])
        #expect(try problems(lostPolls: ["a": 110, "b": 110], until: 120) == [])
        #expect(try problems(lostPolls: ["a": 110, "b": 110], until: 140) == ["link_down"])
    }

    @Test func aSlowRecoveryFromAShutdownIsNotFlapping() throws {
        var network = Network()
        for time in stride(from: 0.0, through: 400, by: 20) {
            for device in ["a", "b"] {
                let isShut = (100..<140).contains(time) && device == "a"
                let isDown = (100..<200).contains(time) || time == 300
                network.describe(time, device)
                network.poll(time, device, 1, .init(status: isShut ? .disabled : isDown ? .down : .up))
            }
        }
        #expect(network.report(topology: try Topology(links: ["ab": "a:swp1 b:swp1"])).problems == [])
    }
}
