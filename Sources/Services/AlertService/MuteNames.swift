// An incident shows the names that were assigned when it was observed, and a mute may use others.

internal import AgentRecords
internal import Alerts
internal import Bytes
internal import FabricHealth
internal import Labels
internal import NetworkModel

extension FabricReport {
    /// Gives a location its own and its currently assigned names. A mute that uses a former assigned name no longer
    /// matches; the request that changes the name gets a warning.
    var otherNamesForMutes: @Sendable (AlertLocation) -> [AlertLocation] {
        let inventory: Inventory = survey.inventory
        guard !inventory.assignedNames.isEmpty else { return { _ in [] } }
        return { location in
            guard let agent = location.agent else { return [] }
            guard let device = inventory.indexOfAgent[agent] else { return [] }
            guard let ifIndex = location.ifIndex else {
                return [inventory.ownNames[device], inventory.names[device]].map { AlertLocation(node: $0) }
            }
            let port = Endpoint(device: device, ifIndex: ifIndex)
            return [AlertLocation(inventory.ownLocation(port)), AlertLocation(inventory.location(port))]
        }
    }
}
