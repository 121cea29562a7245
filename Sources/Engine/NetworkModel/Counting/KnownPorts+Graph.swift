// Passes what the graph knows about ports to the counting inference.

internal import AgentRecords
package import Bytes
package import CountingAnalysis
internal import PacketCounting

extension KnownPorts {
    package mutating func addLinks(of graph: NetworkGraph, among isSelected: (IPAddress) -> Bool) {
        let inventory = graph.inventory
        for (index, device) in inventory.devices.enumerated() where isSelected(device.agent) {
            var own: [UInt32: IPAddress] = [:]
            for ifIndex in inventory.ifIndexes(of: index) {
                if let neighbor = graph.neighbor(of: device.agent, ifIndex) { own[ifIndex] = neighbor }
            }
            if !own.isEmpty { neighbors[device.agent] = own }
        }
    }

    package mutating func addSamplingSwitches(
        of graph: NetworkGraph, _ absence: SamplingAbsence, among isSelected: (IPAddress) -> Bool
    ) {
        for (index, device) in graph.inventory.devices.enumerated()
        where isSelected(device.agent) && !absence.concerns(device.agent) {
            guard let facts = device.facts, facts.hasPacketSamples, facts.unsampledPorts.isEmpty else { continue }
            guard device.pollingInterval > 0, !device.ports.isEmpty else { continue }
            monitoredPorts.ifIndexes[device.agent] = Set(graph.inventory.ifIndexes(of: index)).ordered()
        }
    }
}

extension Inventory {
    /// The ifIndexes of a device's ports and LAGs, because samples may name either.
    fileprivate func ifIndexes(of device: Int) -> [UInt32] {
        devices[device].ports.map(\.ifIndex) + lagsOfDevice[device].map(\.ifIndex)
    }
}
