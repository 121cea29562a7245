// Resolves the label selector of a request, and warns about labels that nothing has.

package import AgentRecords
internal import Bytes
package import Definitions
internal import FlowLanguage
package import HTTPRouter
package import Labels
package import Monitors
package import NetworkModel
package import ResponseCodes
internal import Transport

extension RouteRequest {
    package func labelSelector() throws -> LabelSelector {
        do { return try LabelSelector(labelParameters) } catch {
            // Without an invalid one, they are too many.
            let invalid = labelParameters.first { (try? LabelSelector([$0])) == nil } ?? labelParameters.last
            throw HTTPProblem.invalidParameter(invalid?.name ?? "", "invalid label selector: \(error.message)")
        }
    }
}

package struct LabelResolver: Sendable {
    package let monitor: LabelMonitor

    package init(_ monitor: LabelMonitor) { self.monitor = monitor }

    /// The latest table, without waiting for it; nil until it is loaded.
    package var latestTable: LabelTable? { monitor.latest?.table }

    package func table(for request: RouteRequest) async throws -> LabelTable {
        guard let snapshot = await monitor.current() else {
            throw HTTPProblem(
                503, "the labels are not loaded yet; try again", code: .notReady, headers: ["retry-after": "1"])
        }
        if !snapshot.isCurrent {
            request.warnings.add(.labelsPending, "labels are still being assigned, so some may be missing")
        }
        return snapshot.table
    }

    /// A request without a selector does not wait for the table, which is empty until it is loaded.
    package func scope(of request: RouteRequest) async throws -> LabelScope {
        let selector = try request.labelSelector()
        guard !selector.isEmpty else { return LabelScope(in: latestTable ?? LabelTable()) }
        let scope = LabelScope(selector, in: try await table(for: request))
        try warn(about: selector, isEmpty: scope.ports?.isEmpty == true, in: scope.table, request)
        return scope
    }

    func warn(about selector: LabelSelector, isEmpty: Bool, in table: LabelTable, _ request: RouteRequest) throws {
        if isEmpty {
            request.warnings.add(.emptySelection, "the label selector matches no switch or port; see /labels/json")
        }
        try warnAboutUnknownKinds(outside: selector, in: table, request)
    }

    /// Host and fabric ports are recognized by their samples, which takes many minutes at a low sampling rate.
    private func warnAboutUnknownKinds(outside selected: LabelSelector, in table: LabelTable, _ request: RouteRequest)
        throws
    {
        guard let kinds = selected.conditions.first(where: { $0.name == "kind" })?.values else { return }
        let needsSamples = kinds.matches(PortKind.host.rawValue) || kinds.matches(PortKind.fabric.rawValue)
        guard needsSamples, !kinds.matches(PortKind.unknown.rawValue) else { return }
        let unknown = (name: LabelSelector.prefix + "kind", value: PortKind.unknown.rawValue)
        let selector = try LabelSelector(request.labelParameters.filter { $0.name != unknown.name } + [unknown])
        guard LabelScope(selector, in: table).ports?.isEmpty == false else { return }
        request.warnings.add(
            .unknownKindsOmitted, "ports of unknown kind are left out; label.kind=unknown selects them")
    }

    /// The page of a list, with the selector.
    package func page(of request: RouteRequest, size: Int? = nil) async throws -> ListPage {
        var page = try request.page(size: size)
        page.scope = try await scope(of: request)
        return page
    }
}

extension LabelScope {
    /// Whether any end of a problem is selected. One without a location concerns all.
    package func contains(anyOf ends: [NetworkLocation?]) -> Bool {
        let located = ends.compactMap { end in end?.agent.map { (agent: $0, port: end?.ifIndex) } }
        return located.isEmpty || located.contains { contains($0.agent, port: $0.port) }
    }
}

extension LabelTable {
    package func warnings(aboutLabels names: [String]) -> [ResponseWarning] {
        guard !names.isEmpty else { return [] }
        let all = devices.values
        let unknown = Set(names).filter { name in
            let isOfDevice = all.contains { $0.labels[name] != nil || $0.portSets.contains { $0[name] != nil } }
            let isOfSegment = segments.values.contains { $0[name] != nil }
            return !isOfDevice && !isOfSegment && !prefixes.all.contains { $0.labels[name] != nil }
        }
        return unknown.ordered().map {
            ResponseWarning(.unknownLabel, "nothing has the label '\($0)'; see /labels/json", ["name": $0])
        }
    }

    package func warnings(about definition: Definition) -> [ResponseWarning] {
        if let flow = definition.value as? FlowDefinition { return warnings(aboutLabels: flow.labelNames) }
        var found: [ResponseWarning] = []
        if LabelScope(definition.labelSelector, in: self).ports?.isEmpty == true {
            found.append(
                ResponseWarning(.emptySelection, "filter: the labels match no switch or port; see /labels/json"))
        }
        if let mute = definition.value as? MuteDefinition, !devices.isEmpty {
            let isOfKnownSwitch = devices.contains { mute.mayCover(switch: ["\($0.key)", $0.value.name]) }
            if !isOfKnownSwitch {
                let text = "the mute matches no known switch; names of ports belong in 'ports'"
                found.append(ResponseWarning(.emptySelection, text))
            }
        }
        return found
    }
}
