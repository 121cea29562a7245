// Runs a campus scenario, and compares its pages with the simulator's ground truth. It uses no logic of the detector.

import Bytes
import SeededRandom
import Simulator

struct CampusRun {
    let scenario: CampusScenario
    let agentKind: CampusSimulator.AgentKind
    let events: [CampusTruth]
    let messages: [Message]

    init(_ scenario: CampusScenario, trace: ((Collector) -> Void)?) throws {
        let collector = try Collector(scenario, isStepped: false)
        var network = try scenario.simulator()
        var random = SeededGenerator(seed: scenario.seed)
        for second in 1...scenario.seconds {
            collector.receiveSecond(of: &network, loss: scenario.loss, &random)
            collector.advance(to: Double(second))
            trace?(collector)
        }
        self.scenario = scenario
        agentKind = network.agentKind
        events = network.eventTruth()
        messages = collector.receiver.messages
        collector.stop()
    }
}

struct CampusJudge {
    struct Page {
        let first: Message
        var resolved: Double?
    }

    let fault: CampusTruth?
    private(set) var findings: [Finding] = []
    private(set) var pages: [Page] = []
    private(set) var timeToPage: Double?

    init(_ run: CampusRun) {
        fault = run.events.first(where: \.kind.isFault)
        for message in run.messages { follow(message) }
        guard let fault else {
            for page in pages { report(.falsePage, "\(page.first)") }
            return
        }
        check(fault, run.scenario)
    }

    private mutating func report(_ kind: Finding.Kind, _ text: String) {
        findings.append(Finding(kind: kind, text: text))
    }

    /// A `firing` is a new page unless its ID is open.
    private mutating func follow(_ message: Message) {
        if let open = pages.lastIndex(where: { $0.first.id == message.id && $0.resolved == nil }) {
            if !message.isFiring { pages[open].resolved = message.time }
        } else if message.isFiring {
            pages.append(Page(first: message))
        }
    }

    private mutating func check(_ fault: CampusTruth, _ scenario: CampusScenario) {
        let (start, end) = (Double(fault.seconds.lowerBound), Double(fault.seconds.upperBound))
        let pageDeadline = fault.seconds.lowerBound + scenario.pageSeconds
        let own = pages.filter { $0.first.time >= start && fault.isHeadline(of: $0.first) }
        for page in pages where page.first.time < start { report(.falsePage, "\(page.first)") }
        for page in pages where page.first.time >= start && !fault.isHeadline(of: page.first) {
            report(.wrongBlame, "\(page.first)")
        }
        for page in own.dropFirst() { report(.duplicate, "\(page.first)") }
        guard let page = own.first else { return report(.missed, "due at \(pageDeadline)") }
        timeToPage = page.first.time - start
        if page.first.time > Double(pageDeadline) { report(.late, "due at \(pageDeadline): \(page.first)") }
        for word in fault.requiredWords where page.first.summary.firstRange(of: word) == nil {
            report(.wrongBlame, "without '\(word)': \(page.first)")
        }
        for resolved in own.map(\.resolved) {
            if resolved ?? .infinity > end + Double(scenario.resolutionSeconds) {
                report(.neverResolved, "due at \(fault.seconds.upperBound + scenario.resolutionSeconds)")
            } else if let resolved, resolved < end {
                report(.earlyResolved, "resolved at \(Int(resolved))")
            }
        }
    }
}

extension CampusTruth {
    /// Whether a message has the kind of this fault, and one of its ports as the first condition.
    fileprivate func isHeadline(of message: Message) -> Bool {
        let place = message.conditions.first
        return message.name == kind.rawValue.split(separator: "-").joined(separator: "_")
            && ports.contains { $0.agent.description == place?.agent && $0.ifIndex == place?.ifIndex }
    }

    /// What the summary must name: the VLAN and the frames of a flood, and the destination and switches of a route.
    fileprivate var requiredWords: [String] {
        if let vlan { return ["VLAN \(vlan)", "ARP"] + ports.map(\.name) }
        return destination.map { [$0.description] + ports.map(\.node) } ?? []
    }
}
