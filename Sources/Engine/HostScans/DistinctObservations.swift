// Merges the host observations of one scan by their keys, within limits.

internal import Bytes
internal import HostLocation

struct DistinctObservations {
    private struct Station: Hashable {
        let agent: IPAddress
        let mac: MACAddress
    }

    private(set) var all: [HostObservation] = []
    private(set) var isTruncated = false
    /// Most stations have only one observation, which a single lookup then finds.
    private var stations: [Station: (firstIndex: Int32, count: Int32)] = [:]
    private var furtherIndexes: [HostObservation.Key: Int] = [:]
    private var countOfAgent: [IPAddress: Int] = [:]

    /// Forged source addresses must not displace other hosts.
    private static let perStationMax = 128, perAgentMax = 32_768

    mutating func add(_ observation: HostObservation) {
        let key = observation.key
        let station = Station(agent: key.agent, mac: key.mac)
        guard let known = stations[station] else {
            if let index = append(observation) { stations[station] = (Int32(index), 1) }
            return
        }
        let first = Int(known.firstIndex)
        if all[first].key == key { return all[first].merge(observation) }
        if let index = furtherIndexes[key] { return all[index].merge(observation) }
        guard known.count < Self.perStationMax, let index = append(observation) else { return }
        stations[station]?.count += 1
        furtherIndexes[key] = index
    }

    /// - Returns: its index; nil if a limit has been reached.
    private mutating func append(_ observation: HostObservation) -> Int? {
        let agent = observation.key.agent
        guard all.count < HostObservationsRequest.countMax, countOfAgent[agent, default: 0] < Self.perAgentMax else {
            isTruncated = true
            return nil
        }
        countOfAgent[agent, default: 0] += 1
        all.append(observation)
        return all.count - 1
    }
}
