// All parts of the model agree on the LAG of a port, also while its agent omits the LAG record.

import Bytes
import DatagramBuilding
import JSON
import Testing

@testable import AgentRecords
@testable import FabricHealth
@testable import NetworkModel

@Suite struct LAGMembershipTests {
    private let lag = Endpoint(device: 0, ifIndex: 6)
    private let members: [Endpoint] = [Endpoint(device: 0, ifIndex: 1), Endpoint(device: 0, ifIndex: 2)]

    /// swp1 and swp2 are the members of the LAG 6, but swp2 is polled only until second 40.
    private func bundled(until end: Double) -> Network {
        var network = Network()
        let record: Framed = lagRecord(actor: 1, partner: 2, aggregate: lag.ifIndex)
        for time in stride(from: 0, through: end, by: 20) {
            network.describe(time, "a")
            network.poll(time, "a", 1, records: [record])
            if time <= 40 { network.poll(time, "a", 2, records: [record]) }
            for port: UInt32 in 3...6 { network.poll(time, "a", port) }
        }
        return network
    }

    @Test(arguments: [false, true])
    func aMemberLeavesItsLAGOnlyIfItIsUp(isUp: Bool) throws {
        var network: Network = bundled(until: 400)
        for time in stride(from: 60.0, through: 400, by: 20) {
            network.poll(time, "a", 2, Network.Counters(status: isUp ? .up : .down))
        }
        let survey: FabricSurvey = network.report().survey
        #expect(survey.inventory[members[1]]?.aggregation == nil)
        #expect(survey.inventory.lag(of: members[1]) == (isUp ? nil : lag))
        #expect(survey.inventory.logicalPort(members[1]) == (isUp ? members[1] : lag))

        let agent: IPAddress = try #require(network.agents["a"])
        let page: LinkDetails = try #require(survey.details(ofLinkAt: agent, 2))
        #expect(page.ends[0].ports.map { $0.json["lagIfindex"] != nil } == (isUp ? [false] : [true, true]))
    }

    /// The LAG record of swp2 is lost with the last datagram, so it expires before the port's status.
    @Test func aNewLeaderKeepsTheLAGsOfASilentSwitch() {
        var network: Network = bundled(until: 60)
        network.poll(60, "a", 2)
        for time in stride(from: 0.0, through: 200, by: 20) { network.switches("b", at: time) }
        network.observe = { monitor, now in
            guard now > epoch + 60 * second else { return }
            let successor: Monitor = monitor.restarted(at: now, with: monitor.shard)
            successor.evaluate(at: now, onlyChanges: false)
            for leader in [monitor, successor] {
                #expect(leader.tracker.report.survey.inventory.lag(of: members[1]) == lag)
            }
        }
        _ = network.report(evaluatingEvery: 5)
    }

    @Test func aMemberThatMissesItsPollsStaysInItsLAG() {
        for end in stride(from: 60.0, through: 200, by: 20) {
            let inventory: Inventory = bundled(until: end).report().survey.inventory
            #expect(inventory.lag(of: members[1]) == lag)
            if inventory[members[1]] != nil { #expect(inventory.physicalPorts(lag) == members) }
        }
    }
}
