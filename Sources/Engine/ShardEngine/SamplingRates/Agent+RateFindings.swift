// What an agent and the leader exchange about sampling rates: the agent reports its findings, and gets back those that
// it has lost in a restart.

package import AgentRecords
internal import Bytes
internal import Labels
internal import SFlow

extension Agent {
    /// The ports whose sampling rate is suspected, corrected or stated.
    package func rateFindings(at now: Int64) -> [RateFinding] {
        guard rateChecks.affectsSamples else { return [] }
        let slots: [Int] = Set(rateChecks.rates.keys).union(rateChecks.statedRates.keys).ordered()
        return slots.flatMap { (index: Int) -> [RateFinding] in
            let slot = RateSlot(index: index)
            guard case .numbered(let source) = sources[slot.source] else { return [] }
            let port = SwitchPort(address, source.index)
            let measured: RateFinding? = rateChecks.rates[index]?.finding(of: port, isEgress: slot.isEgress, at: now)
            let stated: RateFinding? = rateChecks.statedRates[index]?.finding(of: port, isEgress: slot.isEgress)
            return [measured, stated].compactMap { $0 }
        }
    }

    /// - Returns: false if the port's label is no longer that of the correction.
    fileprivate func resume(stated stored: RateCorrection, of slot: RateSlot, labels: LabelTable?) -> Bool {
        guard rateChecks.statedRates[slot.index] == nil else { return true }
        if let labels, labels.statedRate(of: stored.port) != stored.trueRate { return false }
        let rate = StatedRate(reportedRate: stored.reportedRate, trueRate: stored.trueRate, since: lastArrival)
        rateChecks.state(rate, of: slot)
        return true
    }

    /// - Returns: false if the port reports another rate, or its last comparison has shown no excess.
    fileprivate func resume(measured stored: RateCorrection, of slot: RateSlot) -> Bool {
        let known: PortRate? = rateChecks.rates[slot.index]
        guard known?.trueRate == nil else { return true }
        guard rateChecks.tallies[slot.index].rate == stored.reportedRate else { return false }
        guard known != nil || rateChecks.windows[slot.index].followsGap else { return false }
        rateChecks.set(PortRate(resuming: stored), of: slot)
        return true
    }
}

extension AgentView {
    /// Applies a decision that the leader has stored, if the port has samples and no decision of its own.
    /// - Returns: false if the decision is outdated.
    package func resume(_ stored: RateCorrection) -> Bool {
        let port = DataSource(classNumber: 0, index: stored.port.ifIndex)
        guard let source = agent.source(named: .numbered(port)) else { return true }
        let slot = RateSlot(source: source, isEgress: stored.isEgress)
        guard agent.rateChecks.isSampled(slot) else { return true }
        guard stored.isStated else { return agent.resume(measured: stored, of: slot) }
        return agent.resume(stated: stored, of: slot, labels: shard.memory.labels)
    }
}

extension LabelTable {
    func statedRate(of port: SwitchPort) -> UInt32? {
        let rate: UInt32? = label(RateFinding.label, of: port.agent, port: port.ifIndex).flatMap { UInt32($0) }
        return rate == 0 ? nil : rate
    }
}
