// Merges the host observations of one scan by their keys, within limits.

internal import Bytes
internal import HostLocation

struct DistinctObservations {
    /// A datagram has the samples of one agent, so its small tables stay in the processor's cache meanwhile.
    private struct Agent {
        var all: [HostObservation] = []
        /// Most stations have only one observation, which a single lookup then finds.
        var macs = Numbering<UInt64>()
        var stations: [(firstIndex: Int32, count: Int32)] = []
        var furtherIndexes: [HostObservation.Key: Int] = [:]
    }

    private(set) var isTruncated = false
    private var agents: [Agent] = []
    private var addresses = Numbering<IPAddress>()
    private var count = 0

    /// Forged source addresses must not displace other hosts.
    private static let perStationMax = 128, perAgentMax = 32_768

    /// Those of an agent follow each other, as they do in the directory.
    var all: [HostObservation] {
        var all: [HostObservation] = []
        all.reserveCapacity(count)
        for agent in agents { all += agent.all }
        return all
    }

    mutating func add(_ observation: HostObservation) {
        let key = observation.key
        guard let agent = number(of: key.agent) else { return }
        guard let station = agents[agent].macs.find(key.mac.bits) else {
            guard let index = append(observation, to: agent) else { return }
            _ = agents[agent].macs.number(key.mac.bits)
            return agents[agent].stations.append((Int32(index), 1))
        }
        let known = agents[agent].stations[station]
        let first = Int(known.firstIndex)
        if agents[agent].all[first].key == key { return agents[agent].all[first].merge(observation) }
        if let index = agents[agent].furtherIndexes[key] { return agents[agent].all[index].merge(observation) }
        guard known.count < Self.perStationMax, let index = append(observation, to: agent) else { return }
        agents[agent].stations[station].count += 1
        agents[agent].furtherIndexes[key] = index
    }

    /// nil for a new agent for whose observations there is no room.
    private mutating func number(of address: IPAddress) -> Int? {
        if let known = addresses.find(address) { return known }
        guard hasRoom(besides: 0) else { return nil }
        agents.append(Agent())
        return addresses.number(address)
    }

    /// - Returns: its index; nil if a limit has been reached.
    private mutating func append(_ observation: HostObservation, to agent: Int) -> Int? {
        guard hasRoom(besides: agents[agent].all.count) else { return nil }
        count += 1
        agents[agent].all.append(observation)
        return agents[agent].all.count - 1
    }

    private mutating func hasRoom(besides countOfAgent: Int) -> Bool {
        let hasRoom = count < HostObservationsRequest.countMax && countOfAgent < Self.perAgentMax
        if !hasRoom { isTruncated = true }
        return hasRoom
    }
}
