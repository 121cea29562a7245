// A new rule changes no value that a rule or an import had in the past, and a review predicts all that it does change.

import Bytes
import Definitions
import Labels
import SeededRandom
import Testing

@testable import Facts

private let fill = RuleDating(onlyFills: true)
private let replace = RuleDating(start: 0, onlyFills: false)

private func customerRule(_ port: String, _ customer: String) throws -> LabelRule {
    try rule("{ports:['\(port)'],labels:{customer:'\(customer)'}}")
}

extension Network {
    /// Changes some rules as a request does. A nil rule is deleted.
    @discardableResult
    fileprivate mutating func request(_ changes: [String: LabelRule?], _ dating: RuleDating) -> RuleReview {
        let names = Array(changes.keys)
        let created = Set(names.filter { rules[$0] == nil })
        for (name, rule) in changes { rules[name] = rule }
        let review = RuleReview(
            of: PersistentDictionary(rules), changed: names, dating: dating, facts: recorder, at: now,
            isOverdue: { false })
        recorder.record(rules: PersistentDictionary(rules), at: now)
        recorder.date(rules: names, created: created, by: dating, at: now)
        return review
    }

    fileprivate mutating func repair(as review: RuleReview) {
        var review = review
        for repair in review.repairs() {
            request([repair.effect.change.rule: rules[repair.effect.change.rule]], repair.dating)
        }
    }

    /// The customer of each port at each time.
    fileprivate func customers(at times: [Int64]) -> [String?] {
        let ports = PastNetwork(recorder, during: 0..<Int64.max).values(of: "customer").devices[Self.agent]
        return (1...Self.lag).flatMap { port in times.map { ports?[port][$0] } }
    }

    fileprivate func randomRule(_ random: inout SeededGenerator) throws -> LabelRule {
        let port = Int.random(in: 1...6, using: &random)
        let condition = random.chance(6) ? "switches:['leaf\(port % 3 + 1)']" : "ports:['swp\(port)']"
        return try rule("{\(condition),labels:{customer:'n\(Int.random(in: 0..<1000, using: &random))'}}")
    }
}

@Suite struct RuleDatingTests {
    @Test(arguments: seeds(8)) func closedPeriodsRetainTheirCustomers(seed: UInt64) throws {
        var random = SeededGenerator(seed: seed)
        var network = Network()
        network.rules["b"] = try customerRule("eth1", "b")
        network.rules["c"] = try customerRule("eth2", "c")
        var times: [Int64] = []
        for _ in 0..<15 {
            try network.change(&random)
            network.observe()
            times.append(network.now - hour)
            let closed = network.customers(at: times)
            let name = "\(random.chance(2) ? "a" : "z")\(Int.random(in: 0..<1_000_000, using: &random))"
            let new = try network.randomRule(&random)
            let old = network.rules.keys.filter { $0.count > 1 }.sorted().randomElement(using: &random)
            switch Int.random(in: 0..<5, using: &random) {
            case 0:
                var review = network.request([name: new, old ?? "absent": nil], fill)
                let effects = review.effects()
                #expect(effects.allSatisfy { $0.change.previous == nil })
                #expect(network.customers(at: times) == closed || !effects.isEmpty)
            case 1:
                if let old { network.request([name: network.rules[old], old: nil], fill) }
            case 2:
                var review = network.request([name: new], fill)
                #expect(review.repairs().isEmpty)
            case 3:
                network.request([name: new], random.chance(2) ? fill : replace)
                network.repair(as: network.request([name: try network.randomRule(&random)], fill))
            default:
                network.request([name: new], random.chance(2) ? fill : replace)
                network.repair(as: network.request([name: nil], fill))
                #expect(network.customers(at: times) == closed)
            }
            let current = network.customers(at: times)
            #expect(zip(closed, current).allSatisfy { $0 == nil || $0 == $1 })
            let live = network.observe()
            let expected = (1...Network.lag).map { live.ports[$0]?.labels["customer"] ?? live.labels["customer"] }
            #expect(network.customers(at: [network.now + minute]) == expected)
        }
    }

    @Test func aRuleThatIsRenamedAfterAHandover() throws {
        var network = Network()
        for customer in ["acme", "globex"] {
            network.rules["acme"] = try customerRule("swp1", customer)
            network.observe()
        }
        network.observe()
        let handedOver = network.customers(ofPort: 1)
        network.request(["acme": nil, "globex": network.rules["acme"]], fill)
        #expect(network.customers(ofPort: 1) == handedOver)
        var review = network.request(["globex": network.rules["globex"]], replace)
        #expect(network.customers(ofPort: 1).values == ["globex"])
        #expect(
            review.effects().map(\.change) == [
                .init(rule: "globex", label: "customer", previous: "acme", value: "globex")
            ])
    }

    @Test func rulesOfOneInstantFillInTheirOrder() throws {
        var network = Network()
        network.rules["other"] = try customerRule("swp2", "other")
        network.observe()
        network.request(["m": try customerRule("swp1", "first")], fill)
        network.request(["z": try customerRule("swp1", "second")], fill)
        #expect(network.customers(ofPort: 1).values == ["first", "second"])
    }

    @Test func aPortRuleWinsOverASwitchRuleOfTheSameDocument() throws {
        var network = Network()
        network.rules["other"] = try customerRule("swp2", "other")
        network.observe()
        let wide = try rule("{switches:['*'],labels:{customer:'wide'}}")
        network.request(["a": try customerRule("swp1", "narrow"), "z": wide], fill)
        #expect([1, 2, 3].map { network.customers(ofPort: $0).values } == [["narrow"], ["other"], ["wide"]])
    }

    @Test func aLaterImportDoesNotDisplaceWhatWasFilled() throws {
        var network = Network()
        network.rules["other"] = try customerRule("swp2", "other")
        network.recorder.record(rules: PersistentDictionary(network.rules), at: network.now)
        network.request(["a": try customerRule("swp1", "acme")], fill)
        network.imported.devices[0].ports["swp1"] = ["customer": "tenant"]
        network.observe()
        #expect(network.customers(ofPort: 1).values == ["acme"])
    }

    @Test func aNewRuleFillsOnlyThePastOfUnlabeledVLANs() throws {
        var network = Network()
        network.rules["a"] = try rule("{vlans:[10],labels:{customer:'acme'}}")
        network.observe()
        network.request(["b": try rule("{vlans:['10-11'],labels:{customer:'new'}}")], fill)
        let labeler = PastLabeler("customer", rules: DatedRule.all(in: network.recorder.log[.network][.rule]))
        let values = labeler.segmentAssignments.map { ($0.key.description, $0.value.values.map { $0?.value }) }
        #expect(Dictionary(uniqueKeysWithValues: values) == ["vlan10": ["acme", "new"], "vlan11": ["new"]])
    }

    @Test func aLongerPrefixLeavesThePastOfAShorterOne() throws {
        var network = Network()
        network.rules["a"] = try rule("{prefixes:['10.0.0.0/8'],labels:{customer:'acme'}}")
        network.observe()
        network.request(["b": try rule("{prefixes:['10.1.0.0/16','11.0.0.0/8'],labels:{customer:'new'}}")], fill)
        let labeler = PastLabeler("customer", rules: DatedRule.all(in: network.recorder.log[.network][.rule]))
        let values = labeler.prefixes(imported: Series()).map { ($0.key.description, $0.value.values) }
        let expected: [String: [String?]] = [
            "10.0.0.0/8": ["acme"], "10.1.0.0/16": [nil, "new"], "11.0.0.0/8": ["new"],
        ]
        #expect(Dictionary(uniqueKeysWithValues: values) == expected)
    }

    @Test func rulesOfRelease05ReplaceThePast() throws {
        var network = Network()
        network.rules["acme"] = try customerRule("swp1", "acme")
        network.observe()
        let text = "\(network.now + hour) false\n{\"ports\":[\"swp1\"],\"labels\":{\"customer\":\"zeta\"}}"
        network.recorder.append(
            Series(items: ["z": [Fact(since: network.now + hour, value: text)]]), to: .rule, of: .network)
        #expect(network.customers(ofPort: 1).values == ["zeta"])
    }
}
