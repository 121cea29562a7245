// Names in a definition that do not exist so far: metrics, groups, maps. They may appear later, so most are only
// reported.

internal import Bytes
package import FlowLanguage

/// The names that a definition can refer to.
package struct NameScope {
    let set: DefinitionSet
    let counters: [String]
    let suggests: Bool
    let isCounter: (String) -> Bool
}

extension ThresholdDefinition {
    package func warnings(in scope: NameScope) -> [DefinitionWarning] {
        if let error = aggregationError(isFlow: scope.set.flows[metric] != nil) {
            return [DefinitionWarning(error, isRefusal: true)]
        }
        let isOfFabricWideFlow = scope.set.flows[metric]?.isFabricWide == true
        if isOfFabricWideFlow, !scope.set.isAggregate(self), filter.contains(where: \.isOfLabel) {
            let message = "it has other terms than labels, so each data source is tested instead of the total"
            return [DefinitionWarning(DefinitionError(.badValue, at: "filter", message), isRefusal: false)]
                + scope.set.absentDestinations(notify)
        }
        // `agent` selects by address.
        let names =
            [("metric", metric)]
            + filter.filter { $0.name != "agent" && !$0.isOfLabel }.prefix(DefinitionWarning.countMax).map {
                (memberPlace("filter", $0.name), $0.name)
            }
        return names.filter { scope.set.flows[$0.1] == nil && !scope.isCounter($0.1) }.map { place, name in
            // Prefer counters: a flow with a similar name means little, since `http` and `https` are different flows.
            let counter = slip(of: name, among: scope.counters)
            let meant = counter ?? slip(of: name, among: scope.suggests ? scope.set.names(of: .flow) : [])
            return DefinitionWarning(
                DefinitionError(
                    .badValue, at: place, "unknown metric \(shown(name))\(didYouMean(meant.map { [$0] } ?? []))"),
                isRefusal: counter != nil, missing: name)
        } + scope.set.absentDestinations(notify)
    }
}

extension FlowDefinition {
    package func warnings(in scope: NameScope) -> [DefinitionWarning] {
        guard let compiled = try? CompiledFlow(self, environment: FlowEnvironment(seed: 0)) else { return [] }
        return scope.set.absent(compiled.tables.groups, of: .group, scope.suggests)
            + scope.set.absent(compiled.tables.maps, of: .map, scope.suggests)
            + compiled.comparedLabels.compactMap(scope.set.warning(about:))
    }
}

extension DefinitionSet {
    /// - Parameters:
    ///   - counters: names of counter metrics without an instance number.
    ///   - isCounter: whether a name is a counter metric's; this also covers names with instance numbers.
    ///   - suggests: whether to search all definitions for similar names.
    package func warnings(
        about definition: Definition, counters: [String], suggests: Bool = true, isCounter: @escaping (String) -> Bool
    ) -> [DefinitionWarning] {
        definition.value.warnings(
            in: NameScope(set: self, counters: counters, suggests: suggests, isCounter: isCounter))
    }

    /// Names in flow definitions and thresholds that nothing has. For definitions from files, as a PUT is answered with
    /// them. A metric that resembles no counter is left out: agents may name their own, and none has reported yet.
    package func absentNames(counters: [String], isCounter: @escaping (String) -> Bool) -> [DefinitionError] {
        // Only the first few are shown, and each suggestion costs a search.
        var suggestionsLeft = DefinitionWarning.countMax
        func named(_ kind: DefinitionKind, _ name: String, _ definition: Definition) -> [DefinitionError] {
            let found = warnings(
                about: definition, counters: counters, suggests: kind == .flow && suggestionsLeft > 0,
                isCounter: isCounter)
            suggestionsLeft -= found.count
            return found.filter { $0.isRefusal || kind == .flow }.map { $0.error.inside("\(kind.name) \(shown(name))") }
        }
        return flows.ordered { $0.key < $1.key }.flatMap { named(.flow, $0.key, .flow($0.value)) }
            + thresholds.ordered { $0.key < $1.key }.flatMap { named(.threshold, $0.key, Definition($0.value)) }
            + warnings(aboutProtection: protection).map { $0.error.inside("protection") }
    }

    /// Whether no group or map of a comparison has its label. Those that do not exist are reported themselves.
    fileprivate func warning(about compared: ComparedLabel) -> DefinitionWarning? {
        let labels = compared.tables.flatMap { name in
            (compared.isOfMap ? maps[name]?.labels.map(\.label) : groups[name]?.labels.map(\.label)) ?? []
        }
        guard !labels.isEmpty, !labels.contains(compared.label) else { return nil }
        let kind = compared.isOfMap ? "map" : "group"
        let hint = didYouMean(closest(to: compared.label, among: labels))
        return DefinitionWarning(
            DefinitionError(
                .badValue, at: "filter",
                "\(kind) \(shown(compared.tables[0])) has no label \(shown(compared.label))\(hint)"),
            isRefusal: false)
    }

    fileprivate func absentDestinations(_ names: [String]) -> [DefinitionWarning] {
        names.filter { notifications[$0].map { $0.format == .ddosProtect } ?? true }.map { name in
            let message =
                notifications[name] != nil
                ? "the destination \(shown(name)) receives attacks only"
                : """
                unknown destination \
                \(shown(name))\(didYouMean(closest(to: name, among: notifications.keys.ordered())))
                """
            return DefinitionWarning(DefinitionError(.badValue, at: "notify", message), isRefusal: false)
        }
    }

    func absentNeighbors(_ names: [String]) -> [DefinitionWarning] {
        names.filter { neighbors[neighborName($0)] == nil }.prefix(DefinitionWarning.countMax).map { name in
            let hint = didYouMean(closest(to: name, among: neighbors.keys.ordered()))
            return DefinitionWarning(
                DefinitionError(.badValue, at: "neighbors", "unknown neighbor \(shown(name))\(hint)"), isRefusal: false)
        }
    }

    fileprivate func absent(_ names: [String], of kind: DefinitionKind, _ suggests: Bool) -> [DefinitionWarning] {
        names.filter { definition(of: kind, name: $0) == nil }.prefix(DefinitionWarning.countMax).map { name in
            let hint = didYouMean(closest(to: name, among: suggests ? self.names(of: kind) : []))
            let what = kind.name
            return DefinitionWarning(
                DefinitionError(
                    .badValue, at: "", "unknown \(what) \(shown(name)); it matches nothing until it is defined\(hint)"),
                isRefusal: false)
        }
    }
}
