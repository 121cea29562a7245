// Routes for all definitions as one document, which `weir definitions` uses.

internal import ActiveDefinitions
internal import APISupport
internal import DataFiles
internal import Definitions
internal import HTTPRouter
internal import JSON
internal import LabelAPI
internal import Monitors
internal import NetworkModel
internal import NIOCore
internal import QueryScope
internal import ResponseCodes
internal import Transport

struct DocumentRoutes: Sendable {
    let service: DefinitionService
    let configuration: DefinitionRoutes.Configuration

    private static let group = "Definitions"
    private static let schema = #"{"type":"object","example":{"flows":{"pairs":{"keys":"ipsource","value":"bytes"}}}}"#
    private static let prune = Route.Parameter(
        "prune", "true also deletes the named definitions that the document lacks.", example: "false")
    private static let resumeMitigation = Route.Parameter(
        "resumeMitigation", "true lets the document's `protection` end an emergency stop.", example: "false")

    var routes: [Route] {
        let export = Route(
            .get, "/definitions/json", needs: .read, group: Self.group, summary: "Export the definitions",
            details: "Without secrets, and without what scripts and DDoS mitigation have created.",
            answer: .object
        ) { _ in
            let document = await service.declared.document
            return .json(indent: 0) { $0.value(document) }
        }
        let diff = Route(
            .post, "/definitions/diff/json", needs: .read, group: Self.group,
            summary: "Compare a document with the definitions",
            details:
                "Takes JSON or YAML, and changes nothing. Each of the `changes` has its `previous` and new `value`. "
                + "`past` lists the labels of earlier times that would change, if there are any.",
            queryParameters: [Self.prune, Self.resumeMitigation] + RuleChange.parameters, requestSchema: Self.schema,
            answer: .object,
            problems: [400: "invalid document"]
        ) { try await respond(to: $0, applies: false) }
        // The handler checks the role for each change.
        let permission = Permission.write(orProtectIf: "any of its changes needs it") { _ in false }
        let apply = Route(
            .put, "/definitions/json", needs: permission, group: Self.group, summary: "Apply a document of definitions",
            details: "Takes JSON or YAML, and makes all of its `changes` or none. Omitted secrets are retained.",
            queryParameters: [Self.prune, Self.resumeMitigation] + RuleChange.parameters, requestSchema: Self.schema,
            answer: .object,
            problems: [400: "invalid document", 403: "changes are not allowed", 507: "insufficient storage"]
        ) { try await respond(to: $0, applies: true) }
        return [export, diff, apply]
    }

    private func respond(to request: RouteRequest, applies: Bool) async throws -> HTTPResponse {
        let text = try await text(of: request)
        let prunes = try request.isSet(Self.prune.name)
        let resumes = try request.isSet(Self.resumeMitigation.name)
        // Definitions can be applied before any worker has joined.
        let seen = await configuration.seen(true, nil).union(configuration.seen(false, nil))
        let ownNames = await configuration.fabric?.ownSwitchNames()
        let makePlan = { @Sendable (declared: DeclaredDefinitions) throws -> DefinitionPlan in
            do {
                let plan = try declared.plan(applying: text, prunes: prunes, resumesMitigation: resumes)
                try authorize(plan.withSecrets + (applies ? plan.changed : []), in: plan, for: request.caller)
                try check(plan, seen: seen, request)
                for (id, definition, _) in plan.parsed { try ownNames?.check(definition, of: id, replacing: plan.old) }
                return plan
            } catch let error as DefinitionError {
                throw HTTPProblem(400, text.describe(error), code: .invalidDefinition)
            }
        }
        guard applies else { return try await compare(try makePlan(await service.declared), request) }
        let ruleChange = try ruleChange(of: request)
        guard request.caller.script == nil else { throw HTTPProblem(403, "scripts change definitions one by one") }
        let plan = try await refusingInvalidChanges { try await service.apply(plan: makePlan) }
        audit(plan, request)
        await configuration.warn(aboutNamesIn: plan.new, changedSince: plan.old, request)
        if !plan.changedRules.isEmpty { try await ruleChange?.finish(named: plan.changedRules) }
        return response(plan, ruleChange)
    }

    private func compare(_ plan: DefinitionPlan, _ request: RouteRequest) async throws -> HTTPResponse {
        if !plan.changedRules.isEmpty { await configuration.labels?.loadFacts() }
        let ruleChange = try ruleChange(of: request)
        ruleChange?.warnAboutMistakes(in: plan.new.labelRules, changed: plan.changedRules)
        await configuration.warn(aboutNamesIn: plan.new, changedSince: plan.old, request)
        return response(plan, ruleChange)
    }

    private func ruleChange(of request: RouteRequest) throws -> RuleChange? {
        try configuration.labels.map { try RuleChange(request, $0) }
    }

    private func text(of request: RouteRequest) async throws -> DefinitionText {
        try await refusingInvalidChanges {
            // Even one copy of the body is large.
            try DefinitionText.checkOpening(of: request.http.body.readableBytesView)
            let bytes = Array(buffer: request.http.body)
            return try await onFileThread { try DefinitionText(bytes, sizeMax: .max, valuesMax: RelaxedJSON.valuesMax) }
        }
    }

    private func authorize(_ ids: [DefinitionID], in plan: DefinitionPlan, for caller: Caller) throws {
        let roleToChange = plan.old.rolesToChange(to: plan.new)
        guard let denied = ids.first(where: { !caller.has(roleToChange($0)) }) else { return }
        let role = roleToChange(denied).rawValue
        throw HTTPProblem(
            403, "\(denied.title): changing it, or comparing its secrets, needs the role \(role)", code: .roleRequired,
            parameters: ["role": "\(role)"])
    }

    /// Names are looked up in the new set, so the order of the document does not matter.
    private func check(_ plan: DefinitionPlan, seen: Set<String>, _ request: RouteRequest) throws {
        if plan.keepsEmergencyStop {
            request.warnings.add(
                .emergencyStopActive,
                "the emergency stop remains active, so the mode stays watch; "
                    + "to end it, apply with --resume-mitigation (resumeMitigation=true)")
        }
        if request.text("from") != nil, plan.changedRules.isEmpty {
            request.warnings.add(
                .ineffectiveParameter,
                "from has no effect, because no label rule changes; "
                    + "to correct the past, send the rule with PUT /label/NAME/json?from=TIME",
                ["parameter": "from"])
        }
        for (id, definition, ofSyntax) in plan.parsed {
            let warnings = ofSyntax + configuration.warnings(about: definition, in: plan.new)
            if let refusal = warnings.refusal(knowing: seen) { throw id.locating(refusal) }
            for warning in warnings where warning.missing.map(seen.contains) != true {
                request.warnings.add(ResponseWarning(suspecting: id.locating(warning.error)))
            }
        }
    }

    private func audit(_ plan: DefinitionPlan, _ request: RouteRequest) {
        let roleToChange = plan.old.rolesToChange(to: plan.new)
        for id in plan.changed {
            request.auditedParts.add(
                id.kind.path + (id.kind.isOnlyOne ? "" : "/" + id.name) + "/json",
                needing: roleToChange(id),
                previous: plan.old.audited(id.kind, name: id.name), current: plan.new.audited(id.kind, name: id.name))
        }
    }

    private func response(_ plan: DefinitionPlan, _ ruleChange: RuleChange?) -> HTTPResponse {
        let changes = plan.changed.map { id in
            JSONValue.members([
                "kind": .string(id.kind.name), "name": id.kind.isOnlyOne ? nil : .string(id.name),
                "previous": plan.old.exported(id), "value": plan.new.exported(id),
            ])
        }
        let effects = ruleChange?.effects(of: plan.new.labelRules, changed: plan.changedRules)
        return .json(indent: 0) { $0.value(.members(["changes": .array(changes), "past": effects])) }
    }
}

extension DefinitionPlan {
    fileprivate var changedRules: [String] { changed.filter { $0.kind == .label }.map(\.name) }
}

extension OwnSwitchNames {
    /// For one of several definitions, which the error names.
    func check(_ definition: Definition, of id: DefinitionID, replacing old: DefinitionSet) throws(DefinitionError) {
        do throws(DefinitionError) { try check(definition, named: id.name, replacing: old) } catch {
            throw id.locating(error)
        }
    }
}
