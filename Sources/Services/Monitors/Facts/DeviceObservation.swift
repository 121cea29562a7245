// Reads from the network model what the dated facts need besides the inputs of labels.

internal import AgentCoverage
internal import AgentRecords
internal import Bytes
internal import Definitions
internal import FabricHealth
internal import Facts
internal import NetworkModel

extension FabricReport {
    /// The leader finds new names within this time after their poll; in a large fabric, only at the agent's turn.
    private static let namingDelay = (small: Int64(15_000_000_000), large: Int64(360_000_000_000))

    func observe(_ device: LabeledDevice) -> ObservedDevice {
        var observed = ObservedDevice(device)
        observed.formerLinks = liveness.inventory.switches[device.agent]?.formerLinkFacts ?? [:]
        observed.identity = liveness.inventory.switches[device.agent]?.past.fact
        guard let state = state(of: device.agent) else { return observed }
        observed.links[0] = state.node
        // The leader notices within another interval that counters have expired.
        let interval = state.pollingInterval
        observed.removalDelay = interval > 0 ? Expiry.standard.lifetime(interval: interval) + interval : 0
        observed.lags.reserveCapacity(state.ports.count)
        let sendsOnlySamples = state.sendsOnlySamples
        for index in state.ports.indices where state.ports[index].counters.polled > 0 || sendsOnlySamples {
            let ifIndex = state.ports[index].ifIndex
            observed.lags.updateValue(nil, forKey: ifIndex)
            if state.ports[index].details != nil { observed.links[ifIndex] = state.ports[index].link }
        }
        for lag in state.facts?.aggregates ?? [] { observed.lags[lag] = lag }
        for (lag, members) in device.lags {
            for port in [lag] + members { observed.lags[port] = lag }
        }
        // Ports also expire because their agent is falling silent, and return one by one.
        let hasLatestPolls = liveness.hasLatestPolls(of: device.agent, at: time)
        let isRead: Bool = device.hasAllPorts && !survey.isPartlyRead(device.agent)
        observed.isComplete = isRead && hasLatestPolls
        observed.hasCurrentPorts = isRead && (hasLatestPolls || time - state.lastArrival <= state.pollingInterval)
        return observed
    }

    /// When an agent's names last changed, if that can be the change that the leader is seeing now.
    func recentRenaming(of agent: IPAddress) -> Int64? {
        guard let state = state(of: agent), let since = state.facts?.namesSince else { return nil }
        let delay = survey.portCount > DeviceReader.pageSize ? Self.namingDelay.large : Self.namingDelay.small
        let interval = liveness.pollingInterval(agent)
        // After a renumbering, the model waits for ports that are missing.
        return (0...delay + 2 * interval + silenceLimit(interval)).contains(time - since) ? since : nil
    }

    /// - Parameter lastPoll: when SNMP has last read the agent's names; nil if not in this leader term.
    func polling(of agent: IPAddress, lastPoll: Int64?) -> ObservedDevice.Polling {
        guard let state = state(of: agent), let since = state.facts?.namesSince else { return .unknown }
        if let lastPoll, lastPoll >= since { return .current }
        // An earlier leader may have polled the agent since an old restart.
        guard lastPoll != nil || recentRenaming(of: agent) != nil else { return .unknown }
        return since > state.firstArrival ? .precedesRestart(since) : .precedesFirstArrival(since)
    }

    private func state(of agent: IPAddress) -> DeviceState? {
        survey.inventory.indexOfAgent[agent].map { survey.inventory.devices[$0] }
    }
}
