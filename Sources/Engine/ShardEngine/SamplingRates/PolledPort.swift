// At each poll of a port: closes the windows of its two directions, and compares their samples with the counters.

internal import AgentRecords
internal import Bytes
internal import Labels
internal import SFlow

struct PolledPort {
    let agent: Agent
    /// The index of the port in the agent's `sources`.
    let source: Int
    let subAgent: UInt32
    let reading: PortReading
    let arrival: Int64
    let memory: IngestMemory

    /// A window outlasts the caches of agents. Unit: nanoseconds.
    private static let windowLengthMin: Int64 = 15_000_000_000
    /// Counters that stand still for longer while samples arrive are frozen. Unit: nanoseconds.
    private static let standstillMax: Int64 = 120_000_000_000
    private static let samplesMin: UInt32 = 20

    func checkRates() {
        for isEgress in [false, true] {
            let slot = RateSlot(source: source, isEgress: isEgress)
            guard agent.rateChecks.isSampled(slot), arrival > agent.rateChecks.windows[slot.index].lastPoll else {
                continue
            }
            followLabelAndReportedRate(of: slot)
            addCounters(to: slot)
        }
    }

    /// Applies a stated rate, and forgets what was found about a rate that the port no longer reports.
    private func followLabelAndReportedRate(of slot: RateSlot) {
        let reportedRate: UInt32 = agent.rateChecks.tallies[slot.index].rate
        if let known = agent.rateChecks.rates[slot.index], known.reportedRate != reportedRate {
            agent.rateChecks.set(nil, of: slot)
        }
        // The label is unknown until the leader has sent the labels, which is not the same as absent.
        guard let labels = memory.labels else { return }
        let rate: UInt32? = labels.statedRate(of: SwitchPort(agent.address, reading.ifIndex))
        guard rate != agent.rateChecks.statedRates[slot.index]?.trueRate else { return }
        let stated: StatedRate? = rate.map { StatedRate(reportedRate: reportedRate, trueRate: $0, since: arrival) }
        agent.rateChecks.state(stated, of: slot)
    }

    /// The packets and bytes since the previous poll, with discards and errors; nil if they are unknown.
    private func traffic(isEgress: Bool) -> SIMD2<Float>? {
        let values: SIMD16<Float> = reading.measuredValues
        let column: Int = isEgress ? 1 : 0
        let (bytes, packets): (Float, Float) = (values[column], values[2 + column])
        let dropped: Float = Float.maximum(0, values[6 + column]) + Float.maximum(0, values[8 + column])
        let seconds: Float = Float(reading.interval) / 1e9
        let amounts: SIMD2<Float> = SIMD2(packets, bytes) * (packets > 0 ? 1 + dropped / packets : 1) * seconds
        // The comparisons are false for NaN, and the limit keeps sums finite.
        return amounts.x >= 0 && amounts.y >= 0 && amounts.max() < 1e24 ? amounts : nil
    }

    private func addCounters(to slot: RateSlot) {
        let tally: SampleTally = agent.rateChecks.tallies[slot.index]
        var window: CounterWindow = agent.rateChecks.windows[slot.index]
        let isContiguous: Bool = Double(reading.interval) >= 0.9 * Double(arrival - window.lastPoll)
        let isIntact: Bool = window.rate == tally.rate && window.start >= agent.rateChecks.lastDisturbance
        guard isContiguous, isIntact, let counted = traffic(isEgress: slot.isEgress) else {
            return agent.rateChecks.beginWindow(of: slot, at: arrival, followsGap: true)
        }
        window.lastPoll = arrival
        window.counted += counted
        window.opposite += traffic(isEgress: !slot.isEgress) ?? .zero
        let length: Int64 = arrival - window.start
        let known: PortRate? = agent.rateChecks.rates[slot.index]
        // After a fix the samples become rare, which must end the correction too.
        let dueSamples: Float = known?.trueRate.map { window.counted.x / Float($0) } ?? 0
        let hasSamples: Bool = tally.samples >= Self.samplesMin || dueSamples >= 2 * Float(Self.samplesMin)
        // Cached counters stand still between their updates, and then make up for it.
        let hasAdvanced: Bool = counted.min() > 0
        if hasSamples, hasAdvanced, length >= Self.windowLengthMin {
            compare(tally, with: window, slot, known)
            agent.rateChecks.beginWindow(of: slot, at: arrival, followsGap: false)
        } else if length > (hasSamples ? Self.standstillMax : PortRate.evidenceLifetime) {
            if known?.trueRate == nil { agent.rateChecks.set(nil, of: slot) }
            agent.rateChecks.beginWindow(of: slot, at: arrival, followsGap: true)
        } else {
            agent.rateChecks.extend(window, of: slot)
        }
    }

    private func compare(_ tally: SampleTally, with window: CounterWindow, _ slot: RateSlot, _ known: PortRate?) {
        let length: Int64 = arrival - window.start
        // What the first window shows is also the best guess for the samples before the first poll.
        let start: Int64 = window.followsGap ? max(0, window.start - 2 * length) : window.start
        var evidence = RateEvidence(
            start: start, end: arrival, seconds: Double(length) / 1e9, samples: Double(tally.samples),
            sampled: SIMD2(Double(tally.samples), Double(tally.frameBytes)) * Double(tally.rate),
            counted: SIMD2(window.counted), opposite: SIMD2(window.opposite))
        if evidence.isExcessive(significance: 1) { evidence.excessiveWindows = 1 }
        guard known != nil || evidence.excessiveWindows > 0 else { return }
        if let (input, output) = memory.portColumns.octetRates(of: agent), (input + output).isFinite {
            evidence.imbalance = (slot.isEgress ? input - output : output - input) * evidence.seconds
        }
        let rate: PortRate = known ?? PortRate(reportedRate: tally.rate)
        agent.rateChecks.set(rate.adding(evidence) { !hasOtherCause(evidence, tally) }, of: slot)
    }

    private func hasOtherCause(_ evidence: RateEvidence, _ tally: SampleTally) -> Bool {
        // Of two devices with one address, only one has its counters here.
        if !agent.sharedBy.isEmpty || poolConfirmsRate { return true }
        let mayHaveBothDirections: Bool = 4 * UInt32(tally.undirected) > min(tally.samples, UInt32(UInt16.max))
        return mayHaveBothDirections && !evidence.exceeds(evidence.counted + evidence.opposite, significance: 0)
    }

    private var poolConfirmsRate: Bool {
        let port = DataSource(classNumber: 0, index: reading.ifIndex)
        guard let series = agent.instanceTable.place(of: .init(subAgent: subAgent, kind: .flow, dataSource: port))
        else {
            return false
        }
        return agent.instanceTable.series[series].sampling.isConfirmed(
            missed: agent.instanceTable.losses(of: series).missed)
    }
}
