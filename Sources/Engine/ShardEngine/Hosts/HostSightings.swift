// The hosts that an agent has seen at its edge ports: source addresses of packets received where no link of the topology ends.

internal import AgentRecords
internal import Bytes
internal import FlowLanguage

struct HostSightings {
    struct Sighting: Hashable {
        let sender: PacketSender
        /// The index of the data source in the agent's `sources`.
        let source: Int
    }

    /// A host is shown for this long after its last sampled packet. Unit: nanoseconds.
    static let lifetime: Int64 = 300_000_000_000

    var sightings = Generations<Sighting, Void>()

    /// Stores a sighting; false when there is no room for another.
    mutating func note(_ sender: PacketSender, source: Int, at arrival: Int64) -> Bool {
        sightings.note(
            Sighting(sender: sender, source: source), (), at: arrival, lifetime: HostSightings.lifetime,
            limit: Limits.hostSightingsPerAgent)
    }

    /// Calls `body` with every visible sighting, in no particular order; twice if it is in both generations.
    func forEach(at instant: Int64, _ body: (Sighting, _ arrival: Int64) -> Void) {
        sightings.forEach(at: instant, lifetime: HostSightings.lifetime) { body($0, $1.arrival) }
    }

    mutating func removeExpired(asOf instant: Int64) {
        sightings.removeExpired(asOf: instant, lifetime: HostSightings.lifetime)
    }
}
