// Flow definitions and thresholds, prepared for shards. A process may have a thousand shards, all with the same
// thousands of definitions, so the effects of a change are computed once for all of them.

internal import FlowLanguage
internal import MetricCatalogue

/// The active flow definitions and thresholds. Immutable.
final class InstalledDefinitions: Sendable {
    let flows: FlowList
    let thresholds: [ActiveThreshold]
    let watch: ThresholdWatch

    static let nothing = InstalledDefinitions(FlowList([]), [], structureCount: 0)

    init(_ flows: FlowList, _ thresholds: [ActiveThreshold], structureCount: Int) {
        self.flows = flows
        self.thresholds = thresholds
        watch =
            thresholds.isEmpty
            ? ThresholdWatch() : ThresholdWatch(thresholds, flows: flows, structureCount: structureCount)
    }
}

/// A list of flow definitions with its indices. Immutable.
package final class FlowList: Sendable {
    let all: [ActiveFlow]
    /// Indices by name.
    let places: [String: Int]
    /// Indices of the definitions that create flow records, and of those that use names, which each shard binds to its
    /// own names.
    let logged: [Int], asking: [Int]

    package init(_ flows: [ActiveFlow]) {
        all = flows
        places = Dictionary(
            flows.enumerated().map { ($0.element.name, $0.offset) }, uniquingKeysWith: { first, _ in first })
        logged = flows.indices.filter { flows[$0].makesRecords }
        asking = flows.indices.filter { flows[$0].compiled.asksNames }
    }
}

/// A change of the active definitions, with its effects on stored flows and states.
struct InstallationChange {
    let before: InstalledDefinitions, after: InstalledDefinitions
    /// The new index of each old flow definition, and the old index of each new one; nil if its flows are not kept.
    let newPlaces: [Int?], oldPlaces: [Int?]
    /// The first old index that has changed.
    let firstMoved: Int
    /// New indices of definitions that are kept with other groups, maps or databases.
    let rebound: [Int]
    /// The new indices of the thresholds whose states are kept, by the old ones; nil if all states stay as they are.
    let thresholds: [Int: Int]?

    init(from before: InstalledDefinitions, to after: InstalledDefinitions) {
        (self.before, self.after) = (before, after)
        let (old, new) = (before.flows, after.flows)
        let newPlaces = old.all.map { flow in new.places[flow.name].flatMap { flow.continues(new.all[$0]) ? $0 : nil } }
        var oldPlaces = [Int?](repeating: nil, count: new.all.count)
        for (place, next) in newPlaces.enumerated() { if let next { oldPlaces[next] = place } }
        rebound = new.all.indices.filter { place in oldPlaces[place].map { old.all[$0] !== new.all[place] } ?? false }
        firstMoved = newPlaces.indices.first { newPlaces[$0] != $0 } ?? newPlaces.count
        (self.newPlaces, self.oldPlaces) = (newPlaces, oldPlaces)
        thresholds = InstallationChange.thresholds(
            from: before, to: after,
            begunAnew: Set(
                old.all.indices.filter { newPlaces[$0] == nil }.map { old.all[$0].name }
                    + new.all.indices.filter { oldPlaces[$0] == nil }.map { new.all[$0].name }))
    }

    /// Unchanged thresholds keep their states unless their metric starts anew.
    private static func thresholds(
        from before: InstalledDefinitions, to after: InstalledDefinitions, begunAnew: Set<String>
    ) -> [Int: Int]? {
        let isSame = before.thresholds == after.thresholds
        if isSame, !before.thresholds.contains(where: { begunAnew.contains($0.metric) }) { return nil }
        let placesBefore = Dictionary(
            before.thresholds.enumerated().map { ($0.element, $0.offset) }, uniquingKeysWith: { first, _ in first })
        var places: [Int: Int] = [:]
        for (place, threshold) in after.thresholds.enumerated() where !begunAnew.contains(threshold.metric) {
            if let old = placesBefore[threshold] { places[old] = place }
        }
        return places
    }
}

extension [Shard] {
    /// Activates flow definitions. Flows of unchanged definitions are kept; a changed definition starts anew.
    package func setFlows(_ flows: FlowList) {
        change { InstalledDefinitions(flows, $0.installed.thresholds, structureCount: $0.catalogue.structures.count) }
    }

    /// Activates thresholds. Unchanged ones keep their states; changed ones start anew.
    package func setThresholds(_ thresholds: [ActiveThreshold]) {
        change { InstalledDefinitions($0.installed.flows, thresholds, structureCount: $0.catalogue.structures.count) }
    }

    private func change(_ next: (Shard) -> InstalledDefinitions) {
        var last: InstallationChange?
        for shard in self {
            let change =
                last.flatMap { $0.before === shard.installed ? $0 : nil }
                ?? InstallationChange(from: shard.installed, to: next(shard))
            shard.put(change)
            last = change
        }
    }
}

extension Shard {
    package func setFlows(_ flows: [ActiveFlow]) { [self].setFlows(FlowList(flows)) }

    package func setThresholds(_ thresholds: [ActiveThreshold]) { [self].setThresholds(thresholds) }
}
