// Finds the problem `silent_loss` inside a switch: traffic that vanishes without a discard counter, as with a wrong
// MTU. The ends of its links agree, but it sends less than it receives. Access lists do that too, so samples must also
// have been forwarded to a port that does not send them.

internal import AgentCoverage
internal import AgentRecords
package import Bytes

package struct SilentSwitchLoss: Sendable {
    /// A switch's ingress samples by their output port. Unit: bits per second, as of all rates here.
    package typealias Forwarded = [UInt32: (rate: Double, samples: Int)]

    private struct Suspicion: Sendable {
        let ifIndex: UInt32
        /// The first and the latest observation.
        let start: Int64, last: Int64
        let text: String
    }

    /// The switches that send less than they receive, and when their samples were last read.
    private var deficits: [IPAddress: (balance: Balance, read: Int64)] = [:]
    private var unsent: [IPAddress: [Suspicion]] = [:]
    /// The ports that were under suspicion, until their samples agree with their counters.
    private var unproven: Set<SwitchPort> = []
    package private(set) var lastRead: Int64 = 0

    /// Samples that exceed a switch's input by this factor have a wrong sampling rate.
    private static let oversampling = 1.5
    /// A round takes no longer than one of comparing the counters of a large fabric.
    private static let agentsPerReadMin = 16, readsPerRoundMax = 32

    /// The switches whose samples are read next: those under suspicion, and others in turn.
    package var candidates: [IPAddress] {
        let waiting = deficits.ordered { ($0.value.read, $0.key) < ($1.value.read, $1.key) }.map(\.key)
        let count = max(Self.agentsPerReadMin, waiting.count / Self.readsPerRoundMax + 1)
        let suspected = waiting.filter { unsent[$0] != nil }.prefix(count)
        return Array(suspected + waiting.filter { unsent[$0] == nil }.prefix(count))
    }

    // MARK: Counters

    mutating func note(read devices: Set<Int>, in survey: FabricSurvey) {
        let inventory = survey.inventory
        deficits = deficits.filter { inventory.indexOfAgent[$0.key] != nil }
        for index in devices {
            let agent = inventory.devices[index].agent
            let known = deficits.removeValue(forKey: agent)
            guard let balance = Balance(of: index, in: survey) else { continue }
            guard balance.deficit >= max(LossLimits.rateMin, LossLimits.suspectedShare.switch * balance.received) else {
                continue
            }
            deficits[agent] = (balance, known?.read ?? 0)
        }
        unproven = unproven.filter { deficits[$0.agent] != nil }
        unsent = unsent.filter { deficits[$0.key] != nil }
    }

    // MARK: Samples

    mutating func note(_ forwarded: [IPAddress: Forwarded], in survey: FabricSurvey) {
        let now = survey.graph.time
        let delivered: Double = 1 - LossLimits.sampledShare
        lastRead = now
        for (agent, outputs) in forwarded {
            guard let balance = deficits[agent]?.balance else { continue }
            deficits[agent]?.read = now
            let earlier = unsent.removeValue(forKey: agent) ?? []
            // A switch always sends something, so without any output its counters do not work.
            guard balance.sent > 0 else { continue }
            guard outputs.values.reduce(0, { $0 + $1.rate }) < Self.oversampling * balance.received else { continue }
            for (ifIndex, sampled) in outputs {
                guard let end = survey.inventory.endpoint(agent, ifIndex) else { continue }
                guard let (sent, polled) = survey.unhinderedOutput(of: end) else { continue }
                let error = LossLimits.margin / Double(sampled.samples).squareRoot()
                let lowerBound = sampled.rate * (1 - error)
                let port = SwitchPort(agent, ifIndex)
                if error < 1, sent >= delivered * sampled.rate * (1 + error) { unproven.remove(port) }
                guard sent < delivered * lowerBound, lowerBound - sent < balance.deficit else { continue }
                let share = (1 - sent / sampled.rate).percent
                let suspicion = Suspicion(
                    ifIndex: ifIndex, start: earlier.first { $0.ifIndex == ifIndex }?.start ?? polled, last: polled,
                    text: "loses \(share) of its output without counting discards; check its MTU and access lists")
                unsent[agent, default: []].append(suspicion)
                unproven.insert(port)
            }
        }
    }

    // MARK: Results

    func evidence(in report: FabricReport) -> [LossEvidence] {
        let survey = report.survey
        return unsent.flatMap { agent, suspicions in
            suspicions.compactMap { suspicion -> LossEvidence? in
                guard let end = survey.inventory.endpoint(agent, suspicion.ifIndex) else { return nil }
                let location = survey.inventory.location(end)
                return LossEvidence(
                    port: location, peer: survey.link(at: end)?.peer.map(survey.inventory.location),
                    link: survey.link(at: end)?.name, variant: "out", start: suspicion.start, last: suspicion.last,
                    pollingInterval: report.liveness.pollingInterval(agent), summary: "\(location) \(suspicion.text)")
            }
        }
    }

    /// Evidence that the loss has ended. An idle port is none, unless its switch forwards all that it receives.
    func isForwarding(_ end: Endpoint, in survey: FabricSurvey) -> Bool {
        let agent = survey.inventory.devices[end.device].agent
        guard let balance = Balance(of: end.device, in: survey), balance.received > 0 else { return false }
        guard let deficit = deficits[agent] else { return true }
        return deficit.read > 0 && !unproven.contains(SwitchPort(agent, end.ifIndex))
    }
}

/// What a switch receives and sends.
private struct Balance: Sendable {
    private(set) var received = 0.0, sent = 0.0

    var deficit: Double { received - sent }

    /// nil if a rate is unknown.
    init?(of index: Int, in survey: FabricSurvey) {
        let inventory = survey.inventory
        let device = inventory.devices[index]
        guard !device.isHost, !device.isSilent(at: survey.graph.time) else { return nil }
        guard device.hasPolledAllPorts, !inventory.countsCapturedPackets(index) else { return nil }
        let logical = inventory.allLAGs(of: index).union(device.facts?.virtualPorts ?? [])
        for position in device.ports.indices where !logical.contains(device.ports[position].ifIndex) {
            let poll = device.ports[position].counters
            guard poll.status == .up else { continue }
            received += Double(poll.inputRate)
            sent += Double(poll.outputRate)
        }
        guard deficit.isFinite else { return nil }
    }
}

extension FabricSurvey {
    /// The bit rates of a port or LAG; nil if it has missed its polls.
    func currentRates(of end: Endpoint) -> (received: Double, sent: Double)? {
        let oldest = time - silenceLimit(graph.inventory.devices[end.device].pollingInterval)
        var rates: (received: Double, sent: Double)?
        graph.inventory.forEachPort(of: end) { poll, _ in
            guard poll.polled >= oldest else { return }
            rates = ((rates?.received ?? 0) + Double(poll.inputRate), (rates?.sent ?? 0) + Double(poll.outputRate))
        }
        return rates
    }

    /// nil if the port is down, congested or counts its losses, or if nothing shows that its counters work.
    fileprivate func unhinderedOutput(of end: Endpoint) -> (sent: Double, polled: Int64)? {
        let ports = inventory.physicalPorts(end).compactMap { inventory[$0] }.filter { $0.counters.status == .up }
        let hindrances: [PortFault.Kind] = [.outputDiscards, .outputErrors, .outputSaturation, .pauseReceived]
        let isHindered = ports.flatMap { $0.faults?.active ?? [] }.contains { hindrances.contains($0.kind) }
        guard !isHindered, graph.kind(of: end) != .virtual, let near = currentRates(of: end) else { return nil }
        let far = peers[end].flatMap(currentRates)
        guard far != nil || near.received + near.sent > 0 else { return nil }
        return ports.map(\.counters.polled).min().map { (max(near.sent, far?.received ?? 0), $0) }
    }
}
