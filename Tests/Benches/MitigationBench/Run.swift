// The closed loop: traffic passes routers that apply the announced rules, is sampled, and reaches the detector, whose
// rules go back to the routers.
//
// Production code in the loop: packet classification, `AgentMeter`, `SampleTap`, and all of the module Protection. Not
// in the loop: decoding of sFlow and of packet headers, the query between nodes, `Protector`, the definition store and
// BGP sessions. Process tests cover those.

import Bytes
import FloodSampling
import Foundation
import Packets
import Protection
import SFlow
import SeededRandom

package struct Score: Sendable {
    /// The requirements that the run has missed.
    package var violations: [String] = []
    package var description = ""
    /// Shares from 0 to 1; nil without such traffic. The first leaves out the time that the sampling rate needs to show
    /// the attack.
    package var attackDropped: Double?, wholeAttackDropped: Double?, legitimateDropped: Double?
    /// After the first and after the last packet of the attack; the second without `hold`. Unit: seconds.
    package var timeToMitigate: Double?, timeToWithdraw: Double?
    /// Announcements and withdrawals, without pass rules.
    package var ruleChanges = 0
    /// Whether the sampling rate can show the end of the attack within 15 seconds.
    package var isWellSampled = false
}

package struct Run {
    private struct Tally {
        var dropped = 0.0, all = 0.0
        var share: Double? { all > 0 ? dropped / all : nil }

        mutating func add(_ packets: Double, isDropped: Bool) {
            (dropped, all) = (dropped + (isDropped ? packets : 0), all + packets)
        }
    }

    private var random: SeededGenerator
    private let scenario: Scenario
    /// The border routers, then the core router.
    private var agents: [Agent]
    private var network: [Datagram] = []
    private var detector: Detector
    private var meters: [AgentMeter] = [], newest: [UInt32] = []
    private var tap: SampleTap
    private var serial: UInt64 = 0
    private var announced: [Mitigation] = []
    private var filter = Filter([], appliesRules: true)
    private var score = Score()
    private var attack = Tally(), wholeAttack = Tally(), legitimate = Tally(), untouchable = Tally()
    /// Until when undropped packets are tolerated, and when rules were last withdrawn.
    private var graceEnd: Double, withdrawn: Double?
    private var hasRecurred = false

    private static let step = 0.2, epoch = 1.8e9
    private static let probesPerStep = 3

    package static func score(seed: UInt64, tunnel: TunnelCase? = nil) -> Score {
        var run = Run(seed: seed, tunnel: tunnel)
        return run.play()
    }

    private init(seed: UInt64, tunnel: TunnelCase?) {
        random = SeededGenerator(seed: seed)
        scenario = Scenario(tunnel, &random)
        agents = (0...scenario.routers).map(Agent.init)
        detector = Detector(scenario.policy)
        tap = SampleTap(SamplePoll(protected: detector.protected, serial: 0, previous: 0))
        graceEnd =
            scenario.attackTime.lowerBound + scenario.timeToSee
            + (scenario.appliesRules ? 0 : scenario.policy.patience + scenario.timeToSee)
        resetCollector()
    }

    private mutating func play() -> Score {
        var restart = scenario.restart
        for number in 1...Int(scenario.duration / Run.step) {
            let now = Double(number) * Run.step
            forward(until: now)
            // What blinds the collector before the attack is mitigated delays the mitigation.
            let isUnmitigated = now < graceEnd
            if let time = restart, now >= time {
                restart = nil
                failOver(at: now)
                if isUnmitigated || !scenario.appliesRules { graceEnd = max(graceEnd, now + gracePeriod) }
            }
            guard scenario.pause?.contains(now) != true else {
                if isUnmitigated { graceEnd += Run.step }
                continue
            }
            poll(at: now)
            if scenario.shape != .none, announced.isEmpty, now > scenario.attackTime.upperBound + 30 { break }
        }
        judge()
        return score
    }

    private var gracePeriod: Double {
        scenario.appliesRules ? scenario.timeToSee : 2 * scenario.timeToSee + scenario.policy.patience
    }

    // MARK: Routers

    private mutating func forward(until now: Double) {
        var sampled: [(time: Double, stream: Int, point: Int)] = []
        for (index, stream) in scenario.streams.enumerated()
        where stream.packetsPerSecond > 0 && stream.isActive(at: now) {
            probe(stream, at: now)
            // Ingress and egress at the border, and ingress at the core, sample independently.
            for (point, isOn) in [scenario.direction != .egress, scenario.direction != .ingress, scenario.hasCore]
                .enumerated() where isOn
            {
                var time = now - Run.step
                while true {
                    time -=
                        log(Double.random(in: 1e-12..<1, using: &random)) * Double(scenario.samplingRate)
                        / stream.packetsPerSecond
                    guard time < now else { break }
                    sampled.append((time, index, point))
                }
            }
        }
        for (time, stream, point) in sampled.sorted(by: { $0.time < $1.time }) {
            var packet = scenario.streams[stream].packet(at: time, &random)
            var isDropped = filter.drops(packet)
            if point == 2, scenario.streams[stream].isDecapsulated {
                packet = packet.payload[0]
                isDropped = isDropped || filter.drops(packet)
            }
            guard !isDropped || point == 0 && scenario.tap != .afterFilter else { continue }
            let agent = point == 2 ? scenario.routers : Int.random(in: 0..<scenario.routers, using: &random)
            agents[agent].sample(
                packet, input: UInt32.random(in: 1...UInt32(scenario.ports), using: &random), isEgress: point == 1,
                isDiscarded: isDropped && scenario.tap == .markedAsDiscarded, at: time, scenario, &random,
                into: &network)
        }
        for index in agents.indices { agents[index].flush(at: now, scenario, &random, into: &network) }
    }

    /// Measures what the filter does to a stream.
    private mutating func probe(_ stream: Stream, at now: Double) {
        for _ in 0..<Run.probesPerStep {
            let isDropped = !announced.isEmpty && isDroppedAnywhere(stream, at: now)
            let packets = stream.packetsPerSecond
            switch stream.role {
            case .legitimate: legitimate.add(packets, isDropped: isDropped)
            case .untouchable: untouchable.add(packets, isDropped: isDropped)
            case .attack:
                wholeAttack.add(packets, isDropped: isDropped)
                let isWidening = stream.port.map { scenario.timeToSee(changeAt: $0.until).contains(now) } ?? false
                if now >= graceEnd, !isWidening { attack.add(packets, isDropped: isDropped) }
                if isDropped, score.timeToMitigate == nil {
                    score.timeToMitigate = now - Run.step - scenario.attackTime.lowerBound
                }
            }
        }
    }

    private mutating func isDroppedAnywhere(_ stream: Stream, at now: Double) -> Bool {
        let packet = stream.packet(at: now, &random)
        guard stream.isDecapsulated else { return filter.drops(packet) }
        if filter.drops(packet) { violate("dropped packets of the scrubber's tunnel") }
        return filter.drops(packet.payload[0])
    }

    // MARK: Collector

    private mutating func resetCollector() {
        (meters, newest) = (agents.map { AgentMeter(agent: $0.address) }, agents.map { _ in 0 })
    }

    /// A new leader continues from the announced rules, while the workers keep their state.
    private mutating func failOver(at now: Double) {
        let tunnels = detector.establishedTunnels
        detector = Detector(scenario.policy)
        detector.restore(tunnels: tunnels)
        detector.resume(
            mitigations: Dictionary(uniqueKeysWithValues: announced.map { ($0.name, $0.match ?? []) }),
            at: Run.epoch + now)
    }

    private mutating func poll(at now: Double) {
        func nanoseconds(_ time: Double) -> Int64 { Int64(Run.epoch) * 1_000_000_000 + Int64(time * 1e9) }
        let arrived = network.filter { $0.arrival <= now }.sorted { ($0.arrival, $0.sent) < ($1.arrival, $1.sent) }
        network.removeAll { $0.arrival <= now }
        for datagram in arrived {
            let meter = meters[datagram.agent]
            let isEdge = scenario.topology == (datagram.agent < scenario.routers ? .complete : .otherAgentsOnly)
            meter.beginDatagram(
                subAgent: 0, run: 0, uptimeMilliseconds: UInt32(datagram.sent * 1000),
                arrival: nanoseconds(datagram.arrival), weight: 1,
                isLate: datagram.number < newest[datagram.agent])
            newest[datagram.agent] = max(newest[datagram.agent], datagram.number)
            for (packet, sample) in datagram.samples {
                let source = Int(sample.dataSource.index)
                let packets = meter.packets(of: sample, source: source)
                guard !meter.isSkipped else { continue }
                let digest = datagram.number << 4 | UInt32(datagram.agent)
                var record = meter.record(packet.sampled, sample, source: source, packets: packets, isEdge: isEdge) {
                    digest
                }
                record.payload = packet.sampledPayload
                tap.add(record)
            }
        }
        serial += 1
        let batch = tap.take(
            SamplePoll(protected: detector.protected, serial: serial, previous: 0), at: nanoseconds(now))
        _ = detector.observe(batch.samples, at: Run.epoch + now)
        if let scrubber = scenario.scrubber { operate(scrubber) }
        let mitigations = detector.mitigations
        if mitigations != announced { announce(mitigations, at: now) }
    }

    /// An operator checks the reports, and approves what waits for approval.
    private mutating func operate(_ scrubber: Scrubber) {
        for attack in detector.attacks {
            let isOnEndpoint = attack.key.target == scrubber.endpoint
            if isOnEndpoint != (scrubber.tunnelCase == .forged) { violate("attack on the wrong header") }
            let isOnlyTunneled = !isOnEndpoint && !scenario.hasCore && scenario.restart == nil
            if isOnlyTunneled, attack.tunnelWarning == nil { violate("no warning about the tunnel") }
            if isOnlyTunneled, !scrubber.isDeclared, attack.decision == .none, detector.isMitigationWanted(attack) {
                violate("an undeclared tunnel steers a mitigation")
            }
            guard detector.needsApproval(attack) else { continue }
            if scrubber.isDeclared { violate("approval needed for a declared tunnel") }
            _ = detector.decide(.mitigate, about: attack.key)
        }
    }

    private mutating func announce(_ mitigations: [Mitigation], at now: Double) {
        let before = Set(announced.filter { !$0.isPass })
        let after = Set(mitigations.filter { !$0.isPass })
        score.ruleChanges += before.symmetricDifference(after).count
        if scenario.shape == .none || now < scenario.attackTime.lowerBound { violate("mitigation without an attack") }
        if after.count > scenario.policy.rulesMax { violate("more rules than maxRules") }
        if after.count < before.count, now < scenario.attackTime.upperBound, scenario.hidesAttack {
            // Behind a working filter an attack looks as if it had ended, and must be detected again.
            let isLate = now + scenario.timeToSee > scenario.attackTime.upperBound
            (graceEnd, hasRecurred) = (
                isLate
                    ? .infinity : now + scenario.timeToSee + (scenario.shape == .pulses ? 12 + scenario.timeToSee : 0),
                true
            )
        }
        if mitigations.isEmpty { withdrawn = now }
        (announced, filter) = (mitigations, Filter(mitigations, appliesRules: scenario.appliesRules))
        if filter.hasBlackhole, scenario.appliesRules { violate("blackhole although the filter works") }
    }

    // MARK: Scoring

    private mutating func violate(_ text: String) {
        if !score.violations.contains(text) { score.violations.append(text) }
    }

    private mutating func judge() {
        (score.attackDropped, score.wholeAttackDropped, score.legitimateDropped) = (
            attack.share, wholeAttack.share, legitimate.share
        )
        score.isWellSampled = scenario.timeToSeeEnd <= 15
        if untouchable.dropped > 0 { violate("dropped packets of a partner, an exception or another group") }
        if attack.share ?? 1 < 0.95 { violate("less than 95 % of the attack dropped") }
        if scenario.shape != .none, !hasRecurred {
            // A new leader starts the hold time afresh, and each weaker action gets `patience` to reveal the attack.
            let end = max(scenario.attackTime.upperBound, scenario.restart ?? 0)
            let delay = (announced.isEmpty ? withdrawn ?? end : .infinity) - end - scenario.policy.hold
            if !scenario.hidesAttack { score.timeToWithdraw = delay }
            if delay > max(15, scenario.timeToSeeEnd) + (scenario.appliesRules ? 0 : scenario.policy.patience) {
                violate("withdrawn too late")
            }
        }
        guard !score.violations.isEmpty else { return }
        score.description = """
            \(scenario.shape) \(scenario.streams.map(\.kind.name)), 1:\(scenario.samplingRate), \(scenario.routers) \
            routers, \
            \(scenario.direction), \(scenario.tap), topology \(scenario.topology), background \(scenario.background), \
            delay \(scenario.delay), \
            exported \(scenario.exportShare), attack \(scenario.attackTime), visible after \(scenario.timeToSee), \
            restart \(scenario.restart ?? 0), pause \(scenario.pause ?? 0..<0), \
            dropped \(attack.share ?? 1), withdrawn \(withdrawn ?? 0), \
            attacks \
            \((detector.past + detector.attacks).prefix(6).map { "\($0.key.name) \($0.steps.map { Int($0.time - Run.epoch) })" })
            """
    }
}
