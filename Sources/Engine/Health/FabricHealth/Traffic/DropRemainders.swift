// Only the largest flows with drops are read. The others are added as remainders of coarser totals, so that the sums
// by port and by reason are complete.

internal import Bytes

private struct PortsAndReason: Hashable {
    let agent: IPAddress
    let input: UInt32, output: UInt32
    let reason: String
}

extension [Drop] {
    /// A smaller share of a total is a rounding error.
    private static let remainderShareMin = 1e-9

    package func remainders(ofPorts totals: [Drop]) -> [Drop] {
        remainders(of: totals) {
            PortsAndReason(agent: $0.agent, input: $0.input, output: $0.output, reason: $0.reason)
        }
    }

    package func remainders(ofReasons totals: [Drop]) -> [Drop] { remainders(of: totals, by: \.reason) }

    private func remainders<Key: Hashable>(of totals: [Drop], by key: (Drop) -> Key) -> [Drop] {
        let listed = Dictionary(grouping: self, by: key)
        return totals.groups(by: key).compactMap { totals in
            var rest = totals[0]
            let known = listed[key(rest)] ?? []
            let rate = totals.sum(\.packetsPerSecond)
            let remainingRate = rate - known.sum(\.packetsPerSecond)
            rest.packetsPerSecond = remainingRate > Self.remainderShareMin * rate ? remainingRate : 0
            rest.variance = Swift.max(0, totals.sum(\.variance) - known.sum(\.variance))
            rest.notifications = Swift.max(0, totals.sum(\.notifications) - known.sum(\.notifications))
            return rest.notifications > 0 || rest.packetsPerSecond > 0 ? rest : nil
        }
    }

    private func sum<Value: AdditiveArithmetic>(_ value: (Drop) -> Value) -> Value { reduce(.zero) { $0 + value($1) } }

    /// Whether notifications come from a port whose counter was left out.
    /// - Parameter limit: the number of counters that were read for each direction.
    package func needs(moreThan counters: [DiscardRates], limit: Int) -> Bool {
        let inputs = counters.ports(with: \.input)
        let outputs = counters.ports(with: \.output)
        return contains { drop in
            let listed = drop.isEgress ? outputs : inputs
            return drop.notifications > 0 && listed.count >= limit && !listed.contains(drop.dropPort)
        }
    }
}
