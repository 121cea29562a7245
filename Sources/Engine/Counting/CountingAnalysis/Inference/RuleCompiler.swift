// Expresses the verdicts on all observations in few rules, which also cover the sources and ports that were not
// sampled.
//
// The most specific rule applies to a sample, so rules are built from the general to the specific: for a traffic class,
// for that class at an agent, at a port, and for one source at that port. The last two kinds are exceptions. They are
// made only where the more general rule would give another verdict, and their number is limited.

internal import Bytes
internal import PacketCounting

struct RuleCompiler {
    /// An exception for a port or a source, which becomes a rule if the limit leaves room for it.
    private struct Candidate {
        let agent: Int
        let selector: CountingRules.Selector
        let verdict: CountingVerdict
        /// The packets that the more general rule would count differently.
        let impact: Double
    }

    private(set) var rules = CountingRules()
    private let traffic: SampledTraffic
    /// Whether each port is a transit port. Nothing counts there, so it needs no other rule.
    private let isTransit: [Bool]
    private var candidates: [Candidate] = []

    /// The number of samples up to which a port class is quiet.
    private static let quietSamplesMax = 2
    /// The number of quiet ports that it takes to replace the default rule of a traffic class.
    private static let quietPortsMin = 16

    init(_ inference: CountingInference) {
        let verdicts = inference.verdicts
        let isFrequent = inference.isFrequent
        traffic = inference.traffic
        isTransit = inference.traits.ports.map(\.isTransit)
        rules.transitPorts = inference.traits.transit
        rules.hasAddressTranslation = inference.translation.exits != nil || traffic.hasTranslatingAgent
        rules.hasPartialTunnels = inference.hasPartialTunnels
        rules.egressOnlyPorts = traffic.egressOnlyPorts
        rules.localNetworks = traffic.localNetworks
        rules.foreignSubnets = traffic.foreignSubnets
        for port in traffic.ports where port.duplicates == .hairpins {
            rules.doubledHairpins[traffic.agents[port.agent], default: []].append(port.ingressPort.port)
        }
        let byPortClass = portClassVerdicts(verdicts, isFrequent: isFrequent)
        addClassRules(byPortClass)
        addAgentRules()
        proposePortExceptions(byPortClass)
        proposeSourceExceptions(verdicts, isFrequent: isFrequent, insteadOf: byPortClass)
        addExceptions()
    }

    /// Proposes a rule for each port class that differs from the rule of its agent or its traffic class.
    private mutating func proposePortExceptions(_ byPortClass: [CountingVerdict]) {
        for (portClass, verdict) in zip(traffic.portClasses, byPortClass) {
            let classNumber = portClass.trafficClass.number
            let agent = traffic.agents[traffic.ports[portClass.port].agent]
            let general =
                rules.byAgent[agent]?[CountingRules.Selector(classNumber: classNumber)] ?? rules.byClass[classNumber]
            proposeException(verdict, insteadOf: general, in: portClass, source: nil, packets: portClass.volume.packets)
        }
    }

    /// Proposes a rule for each frequent source that differs from its port class. A source is frequent if it has enough
    /// samples to be judged on its own.
    private mutating func proposeSourceExceptions(
        _ verdicts: [CountingVerdict], isFrequent: [Bool], insteadOf byPortClass: [CountingVerdict]
    ) {
        for (index, observation) in traffic.observations.enumerated() where isFrequent[index] {
            proposeException(
                verdicts[index], insteadOf: byPortClass[observation.portClass],
                in: traffic.portClasses[observation.portClass],
                source: traffic.packet(of: observation).source, packets: observation.volume.packets)
        }
    }

    /// The verdict for each port class: that of its rare sources if it has any, since frequent ones can get own rules.
    private func portClassVerdicts(_ verdicts: [CountingVerdict], isFrequent: [Bool]) -> [CountingVerdict] {
        var all = Array(repeating: VerdictMix(), count: traffic.portClasses.count)
        var rare = all
        for (index, observation) in traffic.observations.enumerated() {
            let packets = observation.volume.packets
            all[observation.portClass].add(verdicts[index], packets: packets)
            if !isFrequent[index] { rare[observation.portClass].add(verdicts[index], packets: packets) }
        }
        return traffic.portClasses.indices.map { index in
            if traffic.ports[traffic.portClasses[index].port].repeatsIngress { return .repeated }
            return rare[index].packets > 0 ? rare[index].verdict : all[index].verdict
        }
    }

    /// Sets the rule of each traffic class by a vote of its quiet ports. That rule has to cover the ports without any
    /// sample, which resemble the quiet ones most.
    private mutating func addClassRules(_ byPortClass: [CountingVerdict]) {
        var quiet = TrafficClass.all.map { _ in VerdictMix() }
        for (portClass, verdict) in zip(traffic.portClasses, byPortClass)
        where portClass.volume.samples <= Self.quietSamplesMax {
            if !isTransit[portClass.port] { quiet[portClass.trafficClass.number].add(verdict, packets: 1) }
        }
        for classNumber in quiet.indices where quiet[classNumber].packets >= Double(Self.quietPortsMin) {
            rules.byClass[classNumber] = quiet[classNumber].verdict
        }
    }

    /// Excludes the egress samples of forwarded packets at the agents that also sample all those packets on ingress.
    private mutating func addAgentRules() {
        var repeatsAll: [Int: Bool] = [:]
        for port in traffic.ports where port.ingressPort.sampling == .forwarded {
            repeatsAll[port.agent] = port.repeatsIngress && repeatsAll[port.agent, default: true]
        }
        for portClass in traffic.portClasses where portClass.trafficClass.sampling == .forwarded {
            let agent = traffic.ports[portClass.port].agent
            let selector = CountingRules.Selector(classNumber: portClass.trafficClass.number)
            guard repeatsAll[agent] == true, rules.byClass[selector.classNumber] != .repeated else { continue }
            rules.byAgent[traffic.agents[agent], default: [:]][selector] = .repeated
        }
    }

    /// Adds a candidate, unless the general rule already gives nearly the same verdict.
    /// - Parameter source: nil for all sources of the port class.
    private mutating func proposeException(
        _ verdict: CountingVerdict, insteadOf general: CountingVerdict, in portClass: SampledTraffic.PortClass,
        source: UInt32?, packets: Double
    ) {
        guard !isTransit[portClass.port] else { return }
        let countsAlike = verdict.isCounted == general.isCounted
        guard !countsAlike || abs(verdict.uncertainty - general.uncertainty) > CountingRules.resolution else { return }
        let port = traffic.ports[portClass.port]
        let selector = CountingRules.Selector(
            classNumber: portClass.trafficClass.number, port: port.ingressPort.port, source: source)
        // An exception that only lowers the uncertainty has no impact: without it, the bounds still hold.
        let share = countsAlike ? max(0, verdict.uncertainty - general.uncertainty) : 1
        candidates.append(Candidate(agent: port.agent, selector: selector, verdict: verdict, impact: share * packets))
    }

    /// Turns the candidates with the largest impact into rules. Those beyond the limit raise their class's uncertainty.
    private mutating func addExceptions() {
        let ranked = candidates.ordered { ($1.impact, $0.agent, $0.selector) < ($0.impact, $1.agent, $1.selector) }
        for candidate in ranked.prefix(CountingRules.exceptionsMax) {
            rules.byAgent[traffic.agents[candidate.agent], default: [:]][candidate.selector] = candidate.verdict
        }
        var omittedImpact = TrafficClass.all.map { _ in 0.0 }
        var packetsUnderClassRule = omittedImpact
        for candidate in ranked.dropFirst(CountingRules.exceptionsMax) {
            omittedImpact[candidate.selector.classNumber] += candidate.impact
        }
        guard omittedImpact.contains(where: { $0 > 0 }) else { return }
        for portClass in traffic.portClasses where !isTransit[portClass.port] {
            let port = traffic.ports[portClass.port]
            let selector = CountingRules.Selector(
                classNumber: portClass.trafficClass.number, port: port.ingressPort.port)
            if rules.byAgent[traffic.agents[port.agent]]?[selector] == nil {
                packetsUnderClassRule[selector.classNumber] += portClass.volume.packets
            }
        }
        for classNumber in omittedImpact.indices where omittedImpact[classNumber] > 0 {
            let verdict = rules.byClass[classNumber]
            rules.byClass[classNumber] = verdict.uncertain(
                byAtLeast: verdict.uncertainty + omittedImpact[classNumber] / packetsUnderClassRule[classNumber])
        }
    }
}
