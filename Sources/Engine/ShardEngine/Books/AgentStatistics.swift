// Totals over all datagrams of an agent.

internal import AgentRecords
package import Bytes
package import SFlow

/// Totals of an agent since it appeared.
package struct AgentStatistics: Sendable {
    package var datagrams: UInt64 = 0
    package var bytes: UInt64 = 0
    package var lost: UInt64 = 0
    package var outOfOrder: UInt64 = 0
    package var duplicates: UInt64 = 0
    package var restarts: UInt64 = 0
    /// Source address of the last datagram; saves searching `udpSources` for it.
    var lastSource: IPAddress?
    /// Source addresses of the agent's datagrams, in order of appearance; bounded.
    package var udpSources: [IPAddress] = []
    /// Decoding errors in its datagrams by reason, including repaired ones.
    package var faults: [DecodeError.Reason: UInt64] = [:]
    package var sourcesRefused: UInt64 = 0
    package var tablesRefused: UInt64 = 0
    package var customRefused: UInt64 = 0
    package var hostsRefused: UInt64 = 0
    package var adaptersRefused: UInt64 = 0

    /// Counts a datagram.
    mutating func note(_ verdict: SequenceVerdict, byteCount: Int, from udpSource: IPAddress) {
        observe(verdict)
        datagrams &+= 1
        bytes &+= UInt64(byteCount)
        noteSource(udpSource)
    }

    private mutating func noteSource(_ source: IPAddress) {
        guard source != lastSource else { return }
        lastSource = source
        guard !udpSources.contains(source), udpSources.count < Limits.udpSourcesPerAgent else { return }
        udpSources.append(source)
    }

    private mutating func observe(_ verdict: SequenceVerdict) {
        switch verdict {
        case .gap(let count): lost &+= UInt64(count)
        case .late:
            outOfOrder &+= 1
            if lost > 0 { lost -= 1 }
        case .duplicate: duplicates &+= 1
        case .restart: restarts &+= 1
        case .first, .inOrder: break
        }
    }
}
