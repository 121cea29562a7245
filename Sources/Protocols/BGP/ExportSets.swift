// The export sets of all neighbors. Neighbors with the same limits and offers share one, and a change of the offers
// updates each set once.

package import Bytes

package struct ExportSets: Sendable {
    private struct Kind: Hashable {
        let limits: ExportSet.Limits
        /// nil for all neighbors that no offer names.
        let name: String?

        func announcements(_ offers: [RoutingPlan.Offer]) -> [Announcement] {
            offers.filter { offer in name.map(offer.isFor) ?? offer.neighbors.isEmpty }.map(\.announcement)
        }
    }

    /// What `sets` were computed from.
    private var offers = PersistentDictionary<String, RoutingPlan.Offer>()
    private var sets: [Kind: ExportSet] = [:]
    /// The number of offers that name each neighbor.
    private var mentions: [String: Int] = [:]

    package init() {}

    /// - Returns: the export set of each neighbor.
    package mutating func update(
        to new: PersistentDictionary<String, RoutingPlan.Offer>, neighbors: [String: NeighborDefinition]
    ) -> [String: ExportSet] {
        let changed = new.changedKeys(since: offers)
        let before = sets
        let removed = changed.compactMap { offers[$0] }
        let added = changed.compactMap { new[$0] }
        for name in added.flatMap(\.neighbors) { mentions[name, default: 0] += 1 }
        for name in removed.flatMap(\.neighbors) { mentions[name] = mentions[name].flatMap { $0 > 1 ? $0 - 1 : nil } }
        (offers, sets) = (new, [:])
        var found: [String: ExportSet] = [:]
        lazy var all = new.ordered { $0.key < $1.key }.map(\.value)
        for (name, definition) in neighbors {
            let kind = Kind(limits: ExportSet.Limits(definition), name: mentions[name] == nil ? nil : name)
            sets[kind] =
                sets[kind] ?? before[kind]?.replacing(kind.announcements(removed), by: kind.announcements(added))
                ?? ExportSet(kind.announcements(all), kind.limits)
            found[name] = sets[kind]
        }
        return found
    }
}
