// The load and the failed links of each switch, for the map.

internal import AgentRecords
package import Bytes
internal import NetworkModel

package struct SwitchState: Sendable {
    package let agent: IPAddress
    package let name: String
    package var isSilent = false
    /// The utilization of the switch's busiest port and direction; nil if no port has a known rate and speed. Unit:
    /// percent.
    package var utilization: Double?
    /// The names of the links that are down, or have a member that is.
    package var failedLinks: Set<String> = []

    package init(agent: IPAddress, name: String) {
        self.agent = agent
        self.name = name
    }
}

extension FabricSurvey {
    /// - Parameter isSelected: whether a switch, or with an ifIndex one of its ports, is to be included.
    package func switchStates(where isSelected: (IPAddress, UInt32?) -> Bool) -> [SwitchState] {
        let inventory = inventory
        let failedLinks = failedLinksByDevice(where: isSelected)
        return inventory.devices.enumerated().compactMap { index, device in
            guard !device.isHost, isSelected(device.agent, nil) else { return nil }
            var state = SwitchState(agent: device.agent, name: inventory.names[index])
            state.failedLinks = failedLinks[index] ?? []
            state.isSilent = device.isSilent(at: graph.time)
            if !state.isSilent { state.utilization = device.highestUtilization { isSelected(device.agent, $0) } }
            return state
        }
    }

    private func failedLinksByDevice(where isSelected: (IPAddress, UInt32?) -> Bool) -> [Int: Set<String>] {
        var names: [Int: Set<String>] = [:]
        for port in portsDown {
            guard let link = links[at: port], hasFailed(link) else { continue }
            for end in link.ends where isSelected(inventory.devices[end.device].agent, end.ifIndex) {
                names[end.device, default: []].insert(link.name)
            }
        }
        return names
    }

    /// A port that was shut down takes its neighbor down, which is no failure.
    private func hasFailed(_ link: FabricLink) -> Bool {
        let statuses = link.ends.flatMap(inventory.physicalPorts).map(inventory.evidentStatus)
        return statuses.count { $0 == .down } > statuses.count { $0 == .disabled }
    }
}

extension DeviceState {
    /// Unit: percent.
    fileprivate func highestUtilization(where isSelected: (UInt32) -> Bool) -> Double? {
        var highest: Float?
        for index in ports.indices {
            let poll = ports[index].counters
            let share = poll.load
            guard poll.status == .up, share.isFinite, share > highest ?? -.infinity else { continue }
            if isSelected(ports[index].ifIndex) { highest = share }
        }
        return highest.map { (10_000 * Double($0)).rounded() / 100 }
    }
}
