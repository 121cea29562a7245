// Finds the definitions without which the check of a symptom would report nothing, as if it had recovered.

internal import Alerts
internal import Bytes
internal import Definitions
internal import FabricHealth
internal import FlowLanguage
internal import MetricCatalogue
internal import NetworkTopology
internal import Protection
internal import QueryDistribution
internal import ShardEngine

struct MissingDefinitions: Sendable {
    let queries: QueryCoordinator
    let set: DefinitionSet
    let instant: Instant

    /// - Returns: for each symptom that lacks a definition, its description for the log.
    func find(for symptoms: [Symptom]) async -> [Symptom.Key: String] {
        var found: [Symptom.Key: String] = [:]
        for (rule, symptoms) in Dictionary(grouping: symptoms, by: \.rule) {
            switch rule.source {
            case .threshold:
                let definition = await find(forThreshold: rule.name, at: symptoms.map(\.condition.location))
                for symptom in symptoms { found[symptom.key] = definition }
            case .attack:
                let protected = Set(set.protectionPolicy.groups.filter { !$0.prefixes.isEmpty }.map(\.name))
                for symptom in symptoms {
                    let isProtected = symptom.condition.labels["group"].map(protected.contains) ?? !protected.isEmpty
                    if !isProtected { found[symptom.key] = "protected prefixes" }
                }
            case .problem:
                guard rule.name == FabricProblem.Kind.miscabling.rawValue, set.topology.links.isEmpty else { continue }
                for symptom in symptoms { found[symptom.key] = "topology" }
            case .test: break
            }
        }
        return found
    }

    private func find(forThreshold name: String, at locations: [AlertLocation]) async -> String? {
        guard let metric = set.thresholds[name]?.metric else { return "threshold \(name)" }
        guard set.hasAlertingThreshold(name) else { return "destinations of threshold \(name)" }
        if let flow = set.flows[metric] { return find(for: flow) }
        let isCounter = !queries.catalogue.columns(named: MetricName(metric, in: queries.catalogue).name).isEmpty
        // An aggregate without a value does not recover anyway.
        if isCounter || set.thresholds[name]?.aggregation != nil { return nil }
        // Only a value distinguishes an agent's custom metric from a lost flow.
        let rows = await MetricRows(metric, at: locations, queries, at: instant)
        let isReported = locations.contains { rows?.reading(at: $0) != nil }
        return isReported ? nil : "flow or custom metric \(metric)"
    }

    private func find(for flow: FlowDefinition) -> String? {
        guard let compiled = try? CompiledFlow(flow, environment: FlowEnvironment(seed: 0)) else { return nil }
        if flow.isFabricWide, set.topology.links.isEmpty { return "topology" }
        if compiled.needsTopology, set.topology.nodes.isEmpty { return "topology" }
        // A lookup skips undefined groups, so it works as long as it has one.
        let emptyLookup = compiled.groupLookups.first { names in names.allSatisfy { set.groups[$0] == nil } }
        if let group = emptyLookup?.first { return "group \(group)" }
        if let map = compiled.tables.maps.first(where: { set.maps[$0] == nil }) { return "map \(map)" }
        return nil
    }
}

extension DefinitionSet {
    /// A threshold without destinations opens no incidents.
    func hasAlertingThreshold(_ name: String) -> Bool { thresholds[name]?.notify.isEmpty == false }
}
