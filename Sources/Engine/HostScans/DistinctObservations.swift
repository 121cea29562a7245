// Merges the host observations of one scan by their keys, within limits.

internal import Bytes
internal import HostLocation

struct DistinctObservations {
    /// A datagram has the samples of one agent, so its small tables stay in the processor's cache meanwhile.
    private struct Agent {
        var all: [HostObservation] = []
        /// Most stations have only one observation, which a single lookup then finds.
        var stations: [UInt64: (firstIndex: Int32, count: Int32)] = [:]
        var furtherIndexes: [HostObservation.Key: Int] = [:]
    }

    private(set) var isTruncated = false
    private var agents: [Agent] = []
    private var numbers: [IPAddress: Int] = [:]
    private var last: (address: IPAddress, number: Int)?
    private var count = 0

    /// Forged source addresses must not displace other hosts.
    private static let perStationMax = 128, perAgentMax = 32_768

    /// Those of an agent follow each other, as they do in the directory.
    var all: [HostObservation] { agents.flatMap(\.all) }

    mutating func add(_ observation: HostObservation) {
        let key = observation.key
        guard let agent = number(of: key.agent) else { return }
        guard let known = agents[agent].stations[key.mac.bits] else {
            if let index = append(observation, to: agent) { agents[agent].stations[key.mac.bits] = (Int32(index), 1) }
            return
        }
        let first = Int(known.firstIndex)
        if agents[agent].all[first].key == key { return agents[agent].all[first].merge(observation) }
        if let index = agents[agent].furtherIndexes[key] { return agents[agent].all[index].merge(observation) }
        guard known.count < Self.perStationMax, let index = append(observation, to: agent) else { return }
        agents[agent].stations[key.mac.bits]?.count += 1
        agents[agent].furtherIndexes[key] = index
    }

    /// nil for a new agent for whose observations there is no room.
    private mutating func number(of address: IPAddress) -> Int? {
        if let last, last.address == address { return last.number }
        let number = numbers[address] ?? agents.count
        if number == agents.count {
            guard hasRoom(besides: 0) else { return nil }
            numbers[address] = number
            agents.append(Agent())
        }
        last = (address, number)
        return number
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
