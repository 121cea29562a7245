// Typed addresses and data sources have the text of earlier releases in labels and records, and are restored from it.

import Alerts
import Bytes
import Definitions
import JSON
import Testing

@Suite struct AlertOriginTests {
    @Test(arguments: [("4", UInt32?.some(4)), ("2.1", nil), ("web", nil), ("007", 7)])
    func aDataSourceRetainsItsName(name: String, ifIndex: UInt32?) throws {
        let origin = AlertOrigin(agent: IPAddress("2001:db8::1"), dataSource: AlertDataSource(name: name))
        let restored = try restore(AlertCondition(id: "a", scope: "", severity: .warning, origin: origin, labels: [:]))
        let condition = restored.symptoms[0].condition
        #expect(condition.labels == ["agent": "2001:DB8::1", "dataSource": name])
        #expect(condition.origin == origin)
        #expect(condition.location.ifIndex == ifIndex)
        #expect(restored.json.object?["location"]?.object?["ifindex"] == .string(name))
    }

    @Test func theAddressesOfAttacksAggregatesAndFloodsAreRestored() throws {
        var origin = AlertOrigin(target: AddressPrefix("192.0.2.0/24"))
        origin.aggregatedAgent = IPAddress("2001:db8::1")
        let labels = [AlertOrigin.aggregatedAgentLabel: "2001:db8::1"]
        var condition = AlertCondition(id: "a", scope: "", severity: .warning, origin: origin, labels: labels)
        condition.floodedAgents = [IPAddress(v4: 0x0A00_0001)]
        let restored = try restore(condition).symptoms[0].condition
        #expect(restored.labels == ["target": "192.0.2.0/24", "aggregated_agent": "2001:db8::1"])
        #expect(restored.origin == origin)
        #expect(restored.floodedAgents == condition.floodedAgents)
    }

    @Test func aMovedConditionRetainsItsOrigin() throws {
        var moved = condition(1, 2)
        moved.move(to: location(3, 4), ids: [])
        let restored = try restore(moved)
        #expect(restored.symptoms[0].condition.location.agent == location(3, 4).agent)
        #expect(restored.symptoms[0].condition.origin == condition(1, 2).origin)
        #expect(restored.traffic?.agents == "10.0.0.1")
    }

    /// The incident of a condition, after it was stored and loaded.
    private func restore(_ condition: AlertCondition) throws -> Incident {
        var bench = Bench()
        bench.run([condition], seconds: 5)
        let incident = try #require(bench.incidents.first)
        return try #require(Incident(record: incident.record))
    }
}
