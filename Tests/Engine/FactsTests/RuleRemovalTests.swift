// After two clusters have merged their facts, the other's rules are listed, and their removal restores the past.

import Bytes
import Definitions
import JSON
import Labels
import SeededRandom
import Testing

@testable import Facts

extension Network {
    /// Changes a rule as a request does, and lets some time pass. Without a customer, it is deleted.
    fileprivate mutating func put(
        _ name: String, _ customer: String?, port: Int = 1, onlyFills: Bool = false, from start: Int64? = nil
    ) throws {
        let created: Set<String> = rules[name] == nil ? [name] : []
        rules[name] = try customer.map { try rule("{ports:['swp\(port)'],labels:{customer:'\($0)'}}") }
        recorder.record(rules: PersistentDictionary(rules), at: now)
        // Up to release 0.7, a new rule replaced the past back to the deletion of an earlier one with its name.
        let history = RuleHistory(recorder.log[.network][.rule, name])
        let followsOthers: Bool = recorder.log[.network][.rule, name].last?.ruleVersion?.onlyFills == true
        let replacesPast: Bool = !created.isEmpty && customer != nil && followsOthers && !onlyFills
        let start: Int64? = start ?? (replacesPast ? history.creation?.reach : nil)
        recorder.date(rules: [name], created: created, by: RuleDating(start: start, onlyFills: onlyFills), at: now)
        observe()
    }

    /// Adopts the facts of another cluster, and then records its own rules again.
    fileprivate mutating func merge(_ other: Network) {
        var log = recorder.log
        log.merge(other.recorder.log)
        recorder = FactRecorder(log)
        now = max(now, other.now)
        observe()
    }

    fileprivate var listed: [String] { recorder.log.appliedRules.map { "\($0.name) \($0.customer)" } }

    fileprivate mutating func remove(_ customer: String) throws {
        let version = try #require(recorder.log.appliedRules.first { $0.customer == customer })
        recorder.remove(version: version.id, ofRule: version.name, at: now)
        observe()
    }

    fileprivate var allCustomers: [Dated<String?>] { (1...Self.lag).map { customers(ofPort: $0) } }

    /// A cluster that starts after this one's last change.
    fileprivate func staging() -> Network {
        var other = Network()
        other.now = now + minute
        return other
    }
}

extension AppliedRule {
    fileprivate var customer: String {
        guard case .string(let text)? = rule.object?["labels"]?.object?["customer"] else { return "" }
        return text
    }
}

@Suite struct RuleRemovalTests {
    @Test(arguments: ["customer", "staging"]) func aForeignRuleHidesAHandover(name: String) throws {
        var production = Network()
        try production.put("customer", "acme")
        try production.put("customer", "globex")
        let bills = production.customers(ofPort: 1)
        var staging = production.staging()
        try staging.put("other", "other", port: 2)
        try staging.put(name, "test")
        production.merge(staging)
        #expect(production.customers(ofPort: 1).first == "test")
        #expect(production.listed.contains("\(name) test"))
        #expect(production.recorder.log.appliedRules.filter(\.isCurrent).map(\.customer) == ["globex"])

        try production.remove("test")
        #expect(production.customers(ofPort: 1) == bills)
        #expect(production.listed == ["customer acme", "customer globex", "other other"])
    }

    @Test func anOlderForeignRuleOfTheSameName() throws {
        var staging = Network()
        try staging.put("customer", "test")
        var production = staging.staging()
        try production.put("customer", "acme")
        production.merge(staging)
        #expect(production.customers(ofPort: 1).values == ["test", "acme"])
        try production.remove("test")
        #expect(production.customers(ofPort: 1).values == ["acme"])
    }

    @Test func aRemovedVersionDoesNotReturnWithTheNextRemoval() throws {
        var network = Network()
        try network.put("customer", "acme")
        try network.put("customer", "first", from: 0)
        try network.put("customer", "second", from: 0)
        try network.put("customer", "third")
        try network.put("customer", "acme")
        try network.remove("second")
        #expect(network.listed == ["customer first", "customer third", "customer acme"])
        try network.remove("first")
        try network.remove("third")
        #expect(network.customers(ofPort: 1).values == ["acme"])
    }

    @Test func aRemovedVersionCanBeDefinedAgain() throws {
        var network = Network()
        for customer in ["acme", "globex", "acme"] { try network.put("customer", customer) }
        try network.remove("globex")
        for customer in ["globex", "wrong", "hooli"] { try network.put("customer", customer) }
        try network.remove("wrong")
        #expect(network.customers(ofPort: 1).values == ["acme", "globex", "hooli"])
    }

    @Test func theSuccessorOfAFillingVersionTakesNoPast() throws {
        var network = Network()
        try network.put("a", "acme")
        try network.put("z", "wrong", onlyFills: true)
        try network.put("z", "globex")
        try network.remove("wrong")
        #expect(network.customers(ofPort: 1).values == ["acme", "globex"])
    }

    /// Facts store it.
    @Test func theIDIsStable() { #expect(RuleVersion.id(of: "a") == "af63dc4c8601ec8c") }

    @Test(arguments: seeds(40)) func removingAllForeignVersionsRestoresEveryBill(seed: UInt64) throws {
        var random = SeededGenerator(seed: seed)
        let names = ["a", "b", "c"]
        var production = Network()
        for number in 0..<8 {
            let customer: String? = random.chance(4) ? nil : "own\(number)"
            let name = names[Int.random(in: 0..<3, using: &random)]
            let port = Int.random(in: 1...2, using: &random)
            try production.put(name, customer, port: port, onlyFills: random.chance(2))
        }
        let closed = 0..<production.now
        let bills = production.allCustomers.map { $0.clamped(to: closed) }
        var staging = production.staging()
        for number in 0..<5 {
            let name = names[Int.random(in: 0..<3, using: &random)] + (random.chance(3) ? "2" : "")
            let start: Int64? = random.chance(2) ? Network.origin + Int64(number) * 3 * hour : nil
            try staging.put(name, "test\(number)", port: Int.random(in: 1...3, using: &random), from: start)
        }
        production.merge(staging)

        var removals = 0
        while let foreign = production.recorder.log.appliedRules.first(where: { $0.customer.hasPrefix("test") }) {
            removals += 1
            try #require(removals <= 5)
            try production.remove(foreign.customer)
        }
        #expect(production.allCustomers.map { $0.clamped(to: closed) } == bills)
    }
}
