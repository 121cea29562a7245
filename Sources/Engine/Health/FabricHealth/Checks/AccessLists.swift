// Which input discards are intended. The reasons come from the history, whose queries are late or fail under load. That
// makes a reason unknown; it does not make the discards a fault.

package import AgentRecords
internal import Bytes

struct AccessLists: Sendable {
    private struct Filter {
        let confirmed: Int64
        /// The first complete reading since then.
        var unconfirmedSince: Int64?
    }

    private var filters: [SwitchPort: Filter] = [:]
    /// The ports whose sustained discards the latest complete reading has covered.
    private var examined: Set<SwitchPort> = []

    /// How long a page waits for the reasons, and how long they may lack a known access list: samples are sparse.
    private static let timeout = 60 * second
    /// A further burst waits only for the next reading, or it would be over before it could page.
    private static let readingTime = 6 * second

    func isFiltering(_ port: SwitchPort) -> Bool { filters[port] != nil }

    func isUndecided(_ port: SwitchPort, sustained: Int64, recurred: Int64, at now: Int64) -> Bool {
        guard !isFiltering(port), !examined.contains(port) else { return false }
        return abs(now - sustained) < Self.timeout || abs(now - recurred) < Self.readingTime
    }

    /// - Parameter examined: nil if the reading has failed or is partial.
    mutating func note(filtering: Set<SwitchPort>, examined: Set<SwitchPort>?, at now: Int64) {
        if let examined {
            self.examined = examined
            filters = filters.mapValues {
                Filter(confirmed: $0.confirmed, unconfirmedSince: $0.unconfirmedSince ?? now)
            }
        }
        for port in filtering { filters[port] = Filter(confirmed: now) }
        guard examined != nil else { return }
        filters = filters.filter { abs(now - ($0.value.unconfirmedSince ?? now)) < Self.timeout }
    }

    mutating func expire(at now: Int64) {
        filters = filters.filter { abs(now - $0.value.confirmed) < FaultEpisode.lifetime }
    }
}

extension FabricReport {
    package var portsWithSustainedInputDiscards: Set<SwitchPort> {
        Set(inputDiscards.keys.filter { memory.episode(of: .inputDiscards, at: $0)?.isSustained == true })
    }
}
