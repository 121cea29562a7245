// The votes of an observation point's samples on whether it is the first on their path, and the role that follows from
// them.

internal import Queries

struct RoleVotes {
    enum Vote {
        /// No earlier point has the source or the flow. `certainlyFirst` has so many samples that this is not by
        /// chance.
        case first, certainlyFirst
        /// An earlier point has the same packets. With `bridged` they have the same TTL there, so only the ranking
        /// makes it earlier.
        case repeated, bridged
        /// An earlier point has the source with a higher TTL, but not the flow. With `offPath` the source may enter
        /// here too.
        case downstream, offPath
        /// Its source has the same TTL at an earlier point, of another agent or of the same one: a bridge before it, or
        /// a parallel link.
        case tie, localTie
        /// Its flow has the same TTL at an earlier point, from another MAC address.
        case flowTie
        /// Its source has too few samples for their absence upstream to mean anything.
        case rare
    }

    /// `first` includes `certainlyFirst`, `direct` includes `bridged`, and `ties` includes `flowTies`.
    private(set) var certainlyFirst = 0, bridged = 0, offPath = 0
    private var first = 0, direct = 0, downstream = 0, ties = 0, flowTies = 0, localTies = 0, rare = 0, total = 0
    var hasOnlyInitialTTLs = true

    static let certainSamplesMin = 16

    mutating func add(_ vote: Vote, count: Int) {
        total += count
        switch vote {
        case .first, .certainlyFirst: first += count
        case .repeated, .bridged: direct += count
        case .downstream: downstream += count
        case .offPath: offPath += count
        case .tie, .flowTie: ties += count
        case .localTie: localTies += count
        case .rare: rare += count
        }
        if vote == .certainlyFirst { certainlyFirst += count }
        if vote == .bridged { bridged += count }
        if vote == .flowTie { flowTies += count }
    }

    var transit: Int { direct + downstream }

    /// The number of samples that either role would miscount, or might.
    var misfit: Int { min(first, transit) + ties }

    /// Short flows that enter at two ports have the same 5-tuple now and then, and a source with few samples fits any
    /// path.
    var showsTransit: Bool { transit > 0 && 32 * direct + 2 * downstream >= offPath }
    var showsTransitDirectly: Bool { direct > 0 && 32 * direct >= downstream + offPath }

    /// Most transit ports are first for a little traffic, such as their neighbor's routing protocols.
    func isSignificant(_ samples: Int) -> Bool { samples >= RoleVotes.certainSamplesMin && 50 * samples >= total }

    /// nil if there are too few votes.
    var role: PortRole? {
        // A packet enters an agent twice only if that has several bridges, and then some flow shows it.
        let entersOnce = transit + offPath == 0
        let edge = first + (entersOnce ? localTies : 0)
        let ties = ties + (entersOnce ? 0 : localTies)
        let cast = edge + transit
        guard cast > 0 else { return ties + offPath == 0 && hasOnlyInitialTTLs && rare < 8 ? .edge : nil }
        if isSignificant(certainlyFirst), isSignificant(direct) { return .unknown }
        if 10 * edge >= 9 * cast { return 8 * cast >= ties + rare && cast >= 9 * (offPath + flowTies) ? .edge : nil }
        // A second border port: some of its sources fit the first one's path by chance.
        let isMostlyOffPath = isSignificant(offPath) && offPath > downstream && 32 * direct < offPath
        guard showsTransit, !isMostlyOffPath else { return nil }
        if 10 * transit < 9 * cast || isSignificant(certainlyFirst) { return .unknown }
        return 32 * cast >= ties + 4 * rare ? .transit : nil
    }
}
