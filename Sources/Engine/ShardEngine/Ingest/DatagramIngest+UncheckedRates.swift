// A wrong sampling rate shows only at the second poll of its port. Until then, the samples of a new agent must not
// start a mitigation, unless the flood is too large for a wrong rate to explain it.

internal import Bytes
internal import SFlow

extension DatagramIngest {
    /// One in so many unchecked samples is trusted, so a flood of this many times its threshold proves itself. A switch
    /// that cannot sample less than 1 in 65,536 overstates the usual rate of an 800G port by a factor of 12.
    private static let overstatementMax: UInt32 = 16
    /// An agent without counters so far may never send any. It is waited for only with higher sampling rates than this,
    /// which may be beyond what its hardware can do.
    private static let commonRateMax: UInt32 = 10_000
    /// How long after an agent's first datagram these are waited for: any counters at the usual interval of up to 30 s,
    /// and the first and second poll of a port at up to 60 s. Unit: nanoseconds.
    private static let anyPollTimeout: Int64 = 35_000_000_000
    private static let firstPollTimeout: Int64 = 65_000_000_000
    private static let secondPollTimeout: Int64 = 125_000_000_000

    /// Whether DDoS detection must suspect the rate of the current sample, because its check is still to come.
    func awaitsRateCheck(_ sample: FlowSample) -> Bool {
        let age: Int64 = arrival - agent.firstArrival
        guard age < Self.secondPollTimeout, shard.awaitsRateChecks else { return false }
        guard sample.sequenceNumber % Self.overstatementMax != Self.overstatementMax - 1 else { return false }
        let slot = RateSlot(source: source, isEgress: sample.direction == .egress)
        guard agent.rateChecks.isSampled(slot), !poolConfirmsRate(of: sample) else { return false }
        // An excess that is not significant yet confirms nothing.
        if let rate = agent.rateChecks.rates[slot.index] { return rate.trueRate == nil }
        let window: CounterWindow = agent.rateChecks.windows[slot.index]
        guard window.lastPoll == 0 else {
            let standsStill: Bool = window.lastPoll > window.start && window.counted == .zero
            return window.followsGap && !standsStill
        }
        guard agent.tables.isEmpty else { return age < Self.firstPollTimeout }
        return age < Self.anyPollTimeout && sample.samplingRate > Self.commonRateMax
    }

    private func poolConfirmsRate(of sample: FlowSample) -> Bool {
        let key = SampleInstance.Key(subAgent: subAgent, kind: .flow, dataSource: sample.dataSource)
        guard let series = agent.instanceTable.place(of: key) else { return false }
        let missed: Double = agent.instanceTable.losses(of: series).missed
        return agent.instanceTable.series[series].sampling.isConfirmed(missed: missed)
    }
}
