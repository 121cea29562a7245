// A request's change of label rules: how it applies to the past, and what the response says about that.

internal import APISupport
package import Bytes
package import Definitions
internal import Facts
package import HTTPRouter
package import JSON
internal import Labels
package import Monitors
internal import NetworkModel
internal import QueryDistribution
internal import ResponseCodes
internal import ShardEngine

/// It is created before the rules change.
package struct RuleChange: Sendable {
    /// What a new rule does with the values that earlier rules and imports had in the past.
    private enum PastValues: String { case fill, replace }

    private let monitor: LabelMonitor
    private let request: RouteRequest
    private let dating: RuleDating
    private let earlierRules: PersistentDictionary<String, LabelRule>
    private let earlierFacts: FactRecorder?

    package static let parameters = [
        Route.Parameter(
            "from", "Corrects the past: a change of label rules applies from this time on.", example: "-7d",
            allowsEmpty: false),
        Route.Parameter(
            "past",
            "With `fill` (default), a label rule leaves the values that other rules and imports had before its creation. "
                + "`replace` needs `from`, and is the default with it.", example: "fill"),
    ]
    private static let reviewTimeMax = Duration.seconds(5)
    private static let effectsMax = 1_000
    private static let incompleteness = ResponseWarning(
        .ruleEffectsIncomplete, "the label rules may have more effects on the past than are reported")

    package init(_ request: RouteRequest, _ monitor: LabelMonitor) throws {
        self.monitor = monitor
        self.request = request
        let start = try Self.start(of: request, now: monitor.now.nanoseconds / 1_000_000 + 1)
        let text = request.text("past") ?? (start == nil ? PastValues.fill : .replace).rawValue
        guard let past = PastValues(rawValue: text) else {
            throw HTTPProblem.invalidParameter("past", "past=\(text): expected fill or replace")
        }
        guard past == .fill || start != nil else {
            throw HTTPProblem.missingParameter(
                "from", "past=replace changes closed bills, so it requires from=TIME; from=0 replaces all of the past")
        }
        dating = RuleDating(start: start, onlyFills: past == .fill)
        earlierFacts = monitor.currentFacts()
        earlierRules = monitor.rules
    }

    private static func start(of request: RouteRequest, now: Int64) throws -> Int64? {
        guard let start = try request.time("from", now: now) else { return nil }
        guard start <= now else {
            throw HTTPProblem.invalidParameter("from", "from: a change of a rule cannot begin in the future")
        }
        // A year or a date without hyphens would relabel all of the past.
        guard start == 0 || start > now / 1_000 else {
            throw HTTPProblem.invalidParameter(
                "from", "from: this time is in 1970; 0 corrects all of the past")
        }
        return start * 1_000_000
    }

    /// Waits for the change to take effect, and warns about the rules that the request has named.
    package func finish(named names: [String]) async throws {
        let rules = monitor.rules
        let created = Set(names.filter { earlierRules[$0] == nil })
        let isStored = await monitor.storeRules(named: names, created: created, by: dating)
        await monitor.applyRules()
        guard isStored else {
            throw HTTPProblem(
                503, "the change applies from now on, because no history is available to correct; try again")
        }
        warnAboutMistakes(in: rules, changed: names)
        await monitor.warnAboutRules(named: names.filter { rules[$0] != nil }, in: request)
    }

    package func warnAboutMistakes(in rules: PersistentDictionary<String, LabelRule>, changed names: [String]) {
        guard var review = review(rules, changed: names) else { return }
        for repair in review.repairs() { request.warnings.add(repair.warning) }
        if !review.isComplete { request.warnings.add(Self.incompleteness) }
    }

    /// The effects that these rules have on the past; nil if there are none.
    package func effects(of rules: PersistentDictionary<String, LabelRule>, changed names: [String]) -> JSONValue? {
        guard var review = review(rules, changed: names) else { return nil }
        let effects = review.effects()
        if !review.isComplete || effects.count > Self.effectsMax { request.warnings.add(Self.incompleteness) }
        return effects.isEmpty ? nil : .array(effects.prefix(Self.effectsMax).map(\.json))
    }

    private func review(_ rules: PersistentDictionary<String, LabelRule>, changed names: [String]) -> RuleReview? {
        guard let earlierFacts, !names.isEmpty else { return nil }
        let deadline = ContinuousClock.now + Self.reviewTimeMax
        return RuleReview(
            of: rules, changed: names, dating: dating, facts: earlierFacts, at: monitor.now.nanoseconds,
            isOverdue: { ContinuousClock.now >= deadline })
    }
}

extension RuleReview.Repair {
    /// The request precedes the example, because long warnings are cut.
    fileprivate var warning: ResponseWarning {
        let change = effect.change
        let query = "from=\((dating.start ?? 0) / 1_000_000)" + (dating.onlyFills && !isRuleDeleted ? "&past=fill" : "")
        let path = "/label/\(change.rule)/json?\(query)"
        let request = isRuleDeleted ? "DELETE \(path)" : "PUT \(path) with the same rule"
        let problem = "the past retains the previous rule; if that was a mistake"
        let values = "\(change.previous ?? "none") instead of \(change.value ?? "none")"
        let text = "\(problem), send \(request). For example, \(change.label) of \(effect.example) is \(values)"
        return ResponseWarning(.ruleChangesPast, text, ["rule": change.rule, "label": change.label])
    }
}

extension PastEffect {
    fileprivate var json: JSONValue {
        .members([
            "rule": .string(change.rule), "label": .string(change.label),
            "previous": change.previous.map(JSONValue.string) ?? .null,
            "value": change.value.map(JSONValue.string) ?? .null, "from": .time(times.lowerBound),
            "to": .time(times.upperBound), "count": .number(Double(count)), "example": .string(example),
        ])
    }
}

extension LabelMonitor {
    fileprivate nonisolated func warnAboutRules(named names: [String], in request: RouteRequest) async {
        for name in names {
            guard let outcome = await outcome(ofRule: name) else {
                return request.warnings.add(
                    .labelsPending, "the rules are still being applied; see 'state' in /label/json")
            }
            if let error = outcome.error {
                request.warnings.add(.ruleFailed, "label rule '\(name)': \(error)", ["rule": name])
            } else if outcome.counts == LabelCounts() {
                let unknown = "matches no known port, but some switches have not reported all of theirs"
                request.warnings.add(
                    .ruleMatchesNothing,
                    "label rule '\(name)' \(outcome.unknownSwitches > 0 ? unknown : "matches nothing")",
                    ["rule": name])
            }
        }
    }
}
