// The times for which incidents show that datagrams are missing. The service that tracks incidents publishes them here,
// on followers too, and queries report them as gaps. Unit of all times: nanoseconds since the Unix epoch.

package import Bytes
internal import Synchronization

package final class KnownOutages: Sendable {
    private let collector: Mutex<[Range<Int64>]>
    private let agents: Mutex<[IPAddress: [Range<Int64>]]> = Mutex([:])

    package init(ofCollector intervals: [Range<Int64>] = []) { collector = Mutex(intervals) }

    /// When not all datagrams could be received. A current outage ends at `Int64.max`.
    package var ofCollector: [Range<Int64>] {
        get { collector.withLock { $0 } }
        set { collector.withLock { $0 = newValue } }
    }

    /// When each switch sent nothing.
    package var ofAgents: [IPAddress: [Range<Int64>]] {
        get { agents.withLock { $0 } }
        set { agents.withLock { $0 = newValue } }
    }
}
