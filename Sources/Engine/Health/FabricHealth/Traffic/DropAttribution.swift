// Combines the three views of drops. Counters are exact but have no reason, samples are unbiased but rare and name no
// output port, and notifications are detailed but rate-limited.

package import Bytes

/// The output port of a flow's forwarded packets at a switch.
package struct FlowOutput: Sendable {
    let agent: IPAddress
    let flow: FlowTuple
    let output: UInt32

    package init(agent: IPAddress, flow: FlowTuple, output: UInt32) {
        self.agent = agent
        self.flow = flow
        self.output = output
    }
}

private struct FlowAtSwitch: Hashable {
    let agent: IPAddress
    let flow: FlowTuple
}

extension [Drop] {
    /// The notifications that suggest a rate limit. With fewer, a port has not reached a rate limit, and its other
    /// discards have other reasons.
    private static let limited = (count: 10.0, perSecond: 0.5)

    /// Finds the output port of egress drops: where the flow's other packets were dropped or sent, or else the port
    /// that has nearly all output discards of the switch.
    /// - Parameter outputs: the largest first.
    package func located(outputs: [FlowOutput], counters: [DiscardRates]) -> [Drop] {
        let located = filter { $0.output != 0 && $0.flow != .unknown }
        let known = located.map { FlowOutput(agent: $0.agent, flow: $0.flow, output: $0.output) } + outputs
        let outputOfFlow = Dictionary(known.map { (FlowAtSwitch(agent: $0.agent, flow: $0.flow), $0.output) }) {
            first, _ in first
        }
        let discarding = Dictionary(grouping: counters.filter { $0.output ?? 0 > 0 }, by: \.agent).mapValues { ports in
            let total = ports.reduce(0) { $0 + ($1.output ?? 0) }
            return ports.first { $0.output ?? 0 >= 0.9 * total }?.ifIndex ?? 0
        }
        let discardingInputs = Set(counters.filter { $0.input ?? 0 > 0 }.map(\.dropPort))
        return map { drop in
            guard drop.lacksOutput else { return drop }
            var drop = drop
            if discarding[drop.agent] == nil,
                discardingInputs.contains(DropPort(agent: drop.agent, ifIndex: drop.input))
            {
                // Switches with input buffers count these at the input.
                drop.isEgress = false
            } else {
                drop.output =
                    outputOfFlow[FlowAtSwitch(agent: drop.agent, flow: drop.flow)] ?? discarding[drop.agent] ?? 0
            }
            return drop
        }
    }

    /// Estimates the rates by which drops are ranked: from samples, or by dividing a port's counter among its
    /// notifications.
    /// - Parameters:
    ///   - seconds: the time in which the notifications were received.
    ///   - counters: empty if the drops are only a selection.
    package func estimated(seconds: Double, counters: [DiscardRates]) -> [Drop] {
        let rates = Dictionary(counters.map { ($0.dropPort, $0) }) { first, _ in first }
        func sampled(_ entries: [Int]) -> Double { entries.reduce(0) { $0 + self[$1].packetsPerSecond } }
        func notified(_ entries: [Int]) -> Double { Double(entries.reduce(0) { $0 + self[$1].notifications }) }
        let limitedMin = Swift.max(Self.limited.count, Self.limited.perSecond * seconds)
        var drops = self
        for (port, atPort) in Dictionary(grouping: indices, by: { self[$0].dropPort }) {
            for (isEgress, entries) in Dictionary(grouping: atPort, by: { self[$0].isEgress }) {
                let reasons = Dictionary(grouping: entries, by: { self[$0].reason }).values
                let counted = (isEgress ? rates[port]?.output : rates[port]?.input) ?? 0
                let unexplained = counted - sampled(entries)
                let unsampled = notified(reasons.filter { sampled($0) == 0 }.flatMap(\.self))
                // A smaller remainder may be the error of the samples.
                let isLimited = unsampled >= limitedMin && unexplained > counted / 2
                for same in reasons {
                    let share = isLimited && sampled(same) == 0 ? unexplained / unsampled : 0
                    let perNotification = Swift.max(1 / Swift.max(seconds, 1), share)
                    // Samples and notifications are about the same packets, so samples add only what the notifications
                    // lack.
                    let excess =
                        sampled(same) > 0 ? Swift.max(0, 1 - notified(same) * perNotification / sampled(same)) : 0
                    for index in same {
                        drops[index].estimate =
                            Double(self[index].notifications) * perNotification + excess * self[index].packetsPerSecond
                    }
                }
            }
        }
        return drops
    }
}
