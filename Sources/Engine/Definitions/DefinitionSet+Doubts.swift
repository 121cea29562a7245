// Names in a definition that do not exist so far: metrics, groups, maps. They may appear later, so most are only reported.

internal import Bytes
internal import FlowLanguage

extension DefinitionSet {
    /// - Parameters:
    ///   - counters: names of counter metrics without an instance number.
    ///   - isCounter: whether a name is a counter metric's; this also covers names with instance numbers.
    ///   - suggests: whether to search all definitions for similar names.
    package func warnings(about definition: Definition, counters: [String], suggests: Bool = true, isCounter: (String) -> Bool) -> [DefinitionWarning] {
        switch definition {
        case .threshold(let threshold):
            let names =
                [("metric", threshold.metric)] + threshold.filter.prefix(DefinitionWarning.countMax).map { (memberPlace("filter", $0.name), $0.name) }
            return names.filter { flows[$0.1] == nil && !isCounter($0.1) }.map { place, name in
                // Prefer counters: a flow with a similar name means little, since `http` and `https` are different flows.
                let counter = slip(of: name, among: counters),
                    meant = counter ?? slip(of: name, among: suggests ? self.names(of: .flow) : [])
                return DefinitionWarning(
                    DefinitionError(.badValue, at: place, "unknown metric \(shown(name))\(didYouMean(meant.map { [$0] } ?? []))"),
                    isRefusal: counter != nil, missing: name)
            } + absentDestinations(threshold.notify)
        case .flow(let flow):
            guard let compiled = try? CompiledFlow(flow, environment: FlowEnvironment(seed: 0)) else { return [] }
            return absent(compiled.tables.groups, of: .group, suggests) + absent(compiled.tables.maps, of: .map, suggests)
                + compiled.comparedLabels.compactMap(warn(about:))
        case .notification: return []
        case .route(let route): return absentNeighbors(route.terms.neighbors)
        case .rule(let rule): return absentNeighbors(rule.terms.neighbors)
        case .source(let source): return absentNeighbors([source.neighbor, source.neighbor6])
        case .protection(let protection): return warnings(aboutProtection: protection)
        case .forwarding, .tenant: return []
        case .group, .map, .topology, .neighbor, .nextHops, .baseline: return []
        }
    }

    /// Names in flow definitions and thresholds that nothing has. For definitions from files, as a PUT is answered with them. A
    /// metric that resembles no counter is left out: agents may name their own, and none has reported yet.
    package func absentNames(counters: [String], isCounter: (String) -> Bool) -> [DefinitionError] {
        // Only the first few are shown, and each suggestion costs a search.
        var suggestionsLeft = DefinitionWarning.countMax
        func named(_ kind: DefinitionKind, _ name: String, _ definition: Definition) -> [DefinitionError] {
            let found = warnings(about: definition, counters: counters, suggests: kind == .flow && suggestionsLeft > 0, isCounter: isCounter)
            suggestionsLeft -= found.count
            return found.filter { $0.isRefusal || kind == .flow }.map { $0.error.inside("\(kind.rawValue) \(shown(name))") }
        }
        return flows.ordered { $0.key < $1.key }.flatMap { named(.flow, $0.key, .flow($0.value)) }
            + thresholds.ordered { $0.key < $1.key }.flatMap { named(.threshold, $0.key, .threshold($0.value)) }
            + warnings(aboutProtection: protection).map { $0.error.inside("protection") }
    }

    /// Whether no group or map of a comparison has its label. Those that do not exist are reported themselves.
    private func warn(about compared: ComparedLabel) -> DefinitionWarning? {
        let labels = compared.tables.flatMap { name in
            (compared.isOfMap ? maps[name]?.labels.map(\.label) : groups[name]?.labels.map(\.label)) ?? []
        }
        guard !labels.isEmpty, !labels.contains(compared.label) else { return nil }
        let kind = compared.isOfMap ? "map" : "group", hint = didYouMean(closest(to: compared.label, among: labels))
        return DefinitionWarning(
            DefinitionError(
                .badValue, at: "filter", "\(kind) \(shown(compared.tables[0])) has no label \(shown(compared.label))\(hint)"),
            isRefusal: false)
    }

    private func absentDestinations(_ names: [String]) -> [DefinitionWarning] {
        names.filter { notifications[$0].map { $0.format == .ddosProtect } ?? true }.map { name in
            let message =
                notifications[name] != nil
                ? "the destination \(shown(name)) receives attacks only"
                : "unknown destination \(shown(name))\(didYouMean(closest(to: name, among: notifications.keys.ordered())))"
            return DefinitionWarning(DefinitionError(.badValue, at: "notify", message), isRefusal: false)
        }
    }

    private func absentNeighbors(_ names: [String]) -> [DefinitionWarning] {
        names.filter { neighbors[neighborName($0)] == nil }.prefix(DefinitionWarning.countMax).map { name in
            let hint = didYouMean(closest(to: name, among: neighbors.keys.ordered()))
            return DefinitionWarning(
                DefinitionError(.badValue, at: "neighbors", "unknown neighbor \(shown(name))\(hint)"), isRefusal: false)
        }
    }

    private func absent(_ names: [String], of kind: DefinitionKind, _ suggests: Bool) -> [DefinitionWarning] {
        names.filter { definition(of: kind, name: $0) == nil }.prefix(DefinitionWarning.countMax).map { name in
            let hint = didYouMean(closest(to: name, among: suggests ? self.names(of: kind) : [])), what = kind.rawValue
            return DefinitionWarning(
                DefinitionError(.badValue, at: "", "unknown \(what) \(shown(name)); it matches nothing until it is defined\(hint)"),
                isRefusal: false)
        }
    }
}
