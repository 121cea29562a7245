// A restart may give an agent's ifIndexes to other ports. SNMP shows that only when it responds again, which can be
// much later, so the time of the restart is recorded until then.

internal import Bytes
internal import Definitions

extension FactRecorder {
    /// - Returns: the restart from which the names that SNMP has just delivered apply; nil if there is none.
    mutating func recordPolling(of observed: ObservedDevice, at now: Int64) -> Int64? {
        let agent = observed.device.agent
        update(.unpolledRestart, of: agent, at: now) { update in
            let isPending = update.value(of: Item.device) != nil
            switch observed.polling {
            case .current: update.set(Item.device, to: nil)
            case .precedesRestart(let time), .precedesFirstArrival(let time):
                // The time also advances with a later change of the agent's strings, such as its host name.
                if !isPending { update.set(Item.device, to: String(time)) }
            case .unknown: break
            }
        }
        // The names reach the leader's other sources within a while after the poll.
        let facts = log[agent][.unpolledRestart, Item.device]
        guard let polled = facts.end, abs(now - polled) < PortAges.delayMax else { return nil }
        return facts.dropLast().last?.value.flatMap { Int64($0) }.flatMap { (0...now).contains($0) ? $0 : nil }
    }
}
