// The index of label rules gives the labels that trying each rule on each port gives.

import Bytes
import Definitions
import JSON
import Labels
import SeededRandom
import Testing

@Suite struct RuleIndexTests {
    private static let agents: [IPAddress] = ["10.0.0.1", "10.0.0.2", "2001:db8::1"].compactMap { IPAddress($0) }
    private static let switchNames = ["sw1", "sw2", "sw12", "SW2.example.com", "a1", "core 1"]
    private static let portNames = [
        "swp1", "swp2", "swp12", "sw1:swp1", "et-0/0/0:1", "2", "2001:DB8::7", #"a\b"#, "a*",
    ]
    private static let switchPatterns =
        switchNames + ["sw*", "sw1*", "*2", "*", "10.0.0.1", "10.0.*", "[2001:0db8::1]", "[2001:0db8:0:*]"]
    private static let portPatterns =
        portNames + ["1", "3", "swp*", "*1", "*", "et-*", "[2001:0db8::7]", "2001:0db8:*", #"a\*"#]

    private static func some(_ texts: [String], _ random: inout SeededGenerator) -> [String] {
        Array(texts.shuffled(using: &random).prefix(.random(in: 1...2, using: &random)))
    }

    /// nil if its ports are ambiguous.
    private static func rule(_ number: Int, _ random: inout SeededGenerator) -> LabelRule? {
        var object = JSONObject()
        if random.chance(3) { object.set("switches", .array(some(switchPatterns, &random).map(JSONValue.string))) }
        if object.count == 0 || random.chance(2) {
            let ports: [String] = some(portPatterns, &random).map { port in
                random.chance(3) ? port : some(switchPatterns, &random)[0] + (random.chance(4) ? " " : ":") + port
            }
            object.set("ports", .array(ports.map(JSONValue.string)))
        }
        if random.chance(8) { object.set("name", .string("^sw1")) }
        if random.chance(8) { object.set("description", .string("^to")) }
        object.set("labels", json("{l\(number % 5):'v\(number)'}"))
        return try? LabelRule(json: .object(object))
    }

    private static func rules(_ count: Int, _ random: inout SeededGenerator) -> [String: LabelRule] {
        (0..<count).reduce(into: [:]) { $0["r\($1)"] = rule($1, &random) }
    }

    private static func device(_ random: inout SeededGenerator) -> LabeledDevice {
        var device = LabeledDevice(agent: agents.shuffled(using: &random)[0], names: some(switchNames, &random))
        for ifIndex in 1...5 as ClosedRange<UInt32> where !random.chance(4) {
            var port = LabeledDevice.Port()
            if !random.chance(5) { port.names = some(portNames, &random) }
            if random.chance(5) { port.assignedName = some(portNames, &random)[0] }
            if random.chance(2) { port.description = "to acme" }
            device.ports[ifIndex] = port
        }
        device.hasAllPorts = !random.chance(3)
        return device
    }

    private static func applySlowly(_ rule: LabelRule, to device: inout LabeledDevice, _ outcome: inout RuleOutcome) {
        var work = 0
        guard let match = RuleMatch(rule, at: device, work: &work, limit: .max) else { return }
        if let labels = match.deviceLabels {
            device.labels.assign(labels)
            outcome.counts.add(LabelCounts(switches: 1))
            return
        }
        var count = 0
        for (ifIndex, port) in device.ports {
            let names: [String] = port.names + [port.assignedName].compactMap(\.self)
            guard let labels = match.labels(ofPort: ifIndex, names: names, description: port.description, work: &work)
            else { continue }
            device.ports[ifIndex]?.labels.assign(labels)
            count += 1
        }
        outcome.counts.add(LabelCounts(ports: count))
        if count == 0, !device.hasAllPorts { outcome.unknownSwitches += 1 }
    }

    @Test(arguments: seeds(20)) func equalsTryingEveryRule(seed: UInt64) {
        var random = SeededGenerator(seed: seed)
        let rules: [String: LabelRule] = Self.rules(150, &random)
        let labeler = Labeler(rules: rules)
        var expected: [String: RuleOutcome] = rules.mapValues { _ in RuleOutcome() }
        var results: [(outcomes: [String: RuleOutcome], hasAllPorts: Bool)] = []
        for _ in 0..<20 {
            var device = Self.device(&random)
            var slow = device
            results.append((labeler.label(&device), device.hasAllPorts))
            for (name, rule) in rules.sorted(by: { $0.key < $1.key }) {
                Self.applySlowly(rule, to: &slow, &expected[name, default: RuleOutcome()])
            }
            #expect(device == slow, "seed \(seed)")
        }
        #expect(labeler.total(of: results) == expected, "seed \(seed)")
        #expect(expected.values.count { $0.counts != LabelCounts() } > 50)
    }

    @Test(arguments: seeds(20)) func aChangeLeavesDevicesOutsideItsScope(seed: UInt64) {
        var random = SeededGenerator(seed: seed)
        let old: [String: LabelRule] = Self.rules(20, &random)
        var outside = 0
        for number in 0..<100 {
            var new = old
            new["r\(number % 25)"] = random.chance(4) ? nil : Self.rule(number, &random)
            let scope = RuleScope(changing: PersistentDictionary(old), to: PersistentDictionary(new))
            var before = Self.device(&random)
            guard !scope.includes(before.agent, named: before.names) else { continue }
            var after = before
            let outcomes = (before: Labeler(rules: old).label(&before), after: Labeler(rules: new).label(&after))
            #expect(before == after && outcomes.before == outcomes.after, "seed \(seed)")
            outside += 1
        }
        #expect(outside > 0)
    }

    /// - Parameter portsPerSwitch: the customers are at many switches, or all at one.
    @Test(arguments: [48, 4_800]) func aRuleForEachCustomer(portsPerSwitch: Int) throws {
        var rules: [String: LabelRule] = [:]
        for number in 0..<4_800 {
            let port = "sw\(number / portsPerSwitch):swp\(number % portsPerSwitch + 1)"
            rules["c\(number)"] = try LabelRule(json: json("{ports:['\(port)'],labels:{customer:'c\(number)'}}"))
        }
        var device = LabeledDevice(agent: Self.agents[0], names: ["sw0"])
        for ifIndex in 1...4_800 as ClosedRange<UInt32> {
            device.ports[ifIndex, default: .init()].names = ["swp\(ifIndex)"]
        }

        let candidates = RuleIndex(Array(rules.values)).candidates(at: device) { device.ports.mapValues(\.names) }
        #expect(candidates.count == portsPerSwitch && candidates.allSatisfy { $0.ports?.count == 1 })
        let outcomes: [String: RuleOutcome] = Labeler(rules: rules).label(&device)
        #expect(outcomes.count == portsPerSwitch && outcomes.values.allSatisfy { $0.error == nil })
        #expect(device.ports[UInt32(portsPerSwitch)]?.labels == ["customer": "c\(portsPerSwitch - 1)"])
    }
}
