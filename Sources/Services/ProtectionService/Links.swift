// The utilization of the links through which attacks arrive, from the interface counters.

internal import MetricCatalogue
internal import Protection
internal import Queries
internal import QueryDistribution
internal import QueryScope
internal import ShardEngine

struct Links {
    private struct Link {
        /// Where most of the attack arrived when it began; it does not change during the attack.
        let place: Place
        /// Time of the last counter sample. Unit: seconds since the Unix epoch.
        var counted: Double?
    }

    private var links: [AttackKey: Link] = [:]
    /// Number of attacks whose links are read.
    private static let linksMax = 50

    /// The links of these attacks.
    /// - Parameter entry: where most of an attack arrives.
    mutating func follow(_ attacks: [AttackKey], entry: (AttackKey) -> Place?) -> [AttackKey: Place] {
        var followed: [AttackKey: Link] = [:]
        for key in attacks.prefix(Links.linksMax) {
            if let link = links[key] ?? entry(key).map({ Link(place: $0) }) { followed[key] = link }
        }
        links = followed
        return links.mapValues(\.place)
    }

    /// - Returns: nil if no counter sample has arrived since the last call.
    mutating func record(_ count: Count, of key: AttackKey) -> LinkUse? {
        guard let link = links[key], count.time > link.counted ?? 0 else { return nil }
        links[key]?.counted = count.time
        // The start of the first interval is unknown.
        return LinkUse(begin: link.counted ?? count.time, end: count.time, share: count.share, speed: count.speed)
    }

    struct Count: Sendable {
        let time: Double
        let share: Double
        let speed: Double
    }

    static func read(_ place: Place, _ queries: QueryCoordinator, at instant: Instant) async -> Count? {
        guard let terms = try? MetricTerm.list("ifinutilization,ifspeed").map({ $0.at(place.source) }),
            let filter = try? RowFilter([]),
            let answers = try? await queries.metrics(
                MetricQuery(agents: .listed(addresses: [place.agent], names: []), terms: terms, filter: filter),
                at: instant),
            case .number(let percent)? = answers.first?.value, case .number(let speed)? = answers.last?.value,
            let arrival = answers.first?.place?.reading.arrival
        else { return nil }
        return Count(time: Double(arrival) / 1e9, share: percent / 100, speed: speed)
    }
}
