// Expresses the verdicts on all sightings in few rules, which also cover the sources and ports that were not sampled.

internal import Bytes

struct RuleCompiler {
    private struct Exception {
        let agent: Int
        let selector: CountingRules.Selector
        let verdict: CountingVerdict
        /// The packets that the more general rule would count differently.
        let impact: Double
    }

    private(set) var rules = CountingRules()
    private let traffic: SampledTraffic
    /// By port. These need no other rule.
    private let isTransit: [Bool]
    private var exceptions: [Exception] = []

    /// The ports without samples resemble those with at most this many.
    private static let quietSamplesMax = 2
    private static let quietStreamsMin = 16

    init(_ inference: CountingInference) {
        let verdicts = inference.verdicts
        let isFrequent = inference.isFrequent
        traffic = inference.traffic
        isTransit = inference.traits.ports.map(\.isTransit)
        rules.transitPorts = inference.traits.transit
        rules.hasAddressTranslation = inference.translation.exits != nil
        rules.localNetworks = traffic.localNetworks
        rules.foreignSubnets = traffic.foreignSubnets
        for port in traffic.doubledHairpins.ordered().map({ traffic.ports[$0] }) {
            rules.doubledHairpins[traffic.agents[port.agent], default: []].append(port.inlet.port)
        }
        let byStream = streamVerdicts(verdicts, isFrequent: isFrequent)
        addClassRules(byStream)
        addAgentRules()
        for (stream, verdict) in zip(traffic.streams, byStream) {
            let number = stream.trafficClass.number
            let agent = traffic.agents[traffic.ports[stream.port].agent]
            let general = rules.byAgent[agent]?[CountingRules.Selector(classNumber: number)] ?? rules.byClass[number]
            propose(verdict, insteadOf: general, in: stream, source: nil, packets: stream.volume.packets)
        }
        for (index, sighting) in traffic.sightings.enumerated() where isFrequent[index] {
            propose(
                verdicts[index], insteadOf: byStream[sighting.stream], in: traffic.streams[sighting.stream],
                source: traffic.packet(of: sighting).source, packets: sighting.volume.packets)
        }
        addExceptions()
    }

    /// That of a stream's rare sources, if it has any.
    private func streamVerdicts(_ verdicts: [CountingVerdict], isFrequent: [Bool]) -> [CountingVerdict] {
        var all = Array(repeating: VerdictMix(), count: traffic.streams.count)
        var rare = all
        for (index, sighting) in traffic.sightings.enumerated() {
            all[sighting.stream].add(verdicts[index], packets: sighting.volume.packets)
            if !isFrequent[index] { rare[sighting.stream].add(verdicts[index], packets: sighting.volume.packets) }
        }
        return traffic.streams.indices.map { index in
            if traffic.repeatsIngress[traffic.streams[index].port] { return .repeated }
            return rare[index].packets > 0 ? rare[index].verdict : all[index].verdict
        }
    }

    private mutating func addClassRules(_ byStream: [CountingVerdict]) {
        var quiet = TrafficClass.all.map { _ in VerdictMix() }
        for (stream, verdict) in zip(traffic.streams, byStream) where stream.volume.samples <= Self.quietSamplesMax {
            if !isTransit[stream.port] { quiet[stream.trafficClass.number].add(verdict, packets: 1) }
        }
        for number in quiet.indices where quiet[number].packets >= Double(Self.quietStreamsMin) {
            rules.byClass[number] = quiet[number].verdict
        }
    }

    /// For the agents that sample all their ports in both directions.
    private mutating func addAgentRules() {
        var repeatsAll: [Int: Bool] = [:]
        for (port, repeats) in zip(traffic.ports, traffic.repeatsIngress) where port.inlet.sampling == .forwarded {
            repeatsAll[port.agent] = repeats && repeatsAll[port.agent] ?? true
        }
        for stream in traffic.streams where stream.trafficClass.sampling == .forwarded {
            let agent = traffic.ports[stream.port].agent
            let number = stream.trafficClass.number
            guard repeatsAll[agent] == true, rules.byClass[number] != .repeated else { continue }
            rules.byAgent[traffic.agents[agent], default: [:]][CountingRules.Selector(classNumber: number)] = .repeated
        }
    }

    private mutating func propose(
        _ verdict: CountingVerdict, insteadOf general: CountingVerdict, in stream: SampledTraffic.Stream,
        source: UInt32?, packets: Double
    ) {
        guard !isTransit[stream.port] else { return }
        let isSameSide = verdict.isCounted == general.isCounted
        guard !isSameSide || abs(verdict.uncertainty - general.uncertainty) > CountingRules.resolution else { return }
        let port = traffic.ports[stream.port]
        let selector = CountingRules.Selector(
            classNumber: stream.trafficClass.number, port: port.inlet.port, source: source)
        let share = isSameSide ? max(0, verdict.uncertainty - general.uncertainty) : 1
        exceptions.append(Exception(agent: port.agent, selector: selector, verdict: verdict, impact: share * packets))
    }

    /// Those beyond the limit become uncertainty of their class.
    private mutating func addExceptions() {
        let ranked = exceptions.ordered { ($1.impact, $0.agent, $0.selector) < ($0.impact, $1.agent, $1.selector) }
        for one in ranked.prefix(CountingRules.exceptionsMax) {
            rules.byAgent[traffic.agents[one.agent], default: [:]][one.selector] = one.verdict
        }
        var omitted = TrafficClass.all.map { _ in 0.0 }
        var general = omitted
        for one in ranked.dropFirst(CountingRules.exceptionsMax) { omitted[one.selector.classNumber] += one.impact }
        guard omitted.contains(where: { $0 > 0 }) else { return }
        for stream in traffic.streams where !isTransit[stream.port] {
            let port = traffic.ports[stream.port]
            let selector = CountingRules.Selector(classNumber: stream.trafficClass.number, port: port.inlet.port)
            if rules.byAgent[traffic.agents[port.agent]]?[selector] == nil {
                general[selector.classNumber] += stream.volume.packets
            }
        }
        for number in omitted.indices where omitted[number] > 0 {
            let verdict = rules.byClass[number]
            rules.byClass[number] = verdict.uncertain(
                byAtLeast: verdict.uncertainty + omitted[number] / general[number])
        }
    }
}
