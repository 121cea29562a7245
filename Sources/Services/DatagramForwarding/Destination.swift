// One collector to which datagrams are forwarded: its connection and its statistics.

internal import Bytes
internal import Clocks
internal import Datagrams
internal import Definitions
internal import Membership
internal import Synchronization

final class Destination: Sendable {
    let collector: CollectorEndpoint
    private let listener: DatagramForwarder.Listener?
    private let state: Mutex<State>

    private struct State {
        var statistics: ForwardingStatistics
        var connection: Result<CollectorConnection, CollectorConnection.Failure>?
        /// When to resolve the name again, and the time of the last error. Unit: nanoseconds of the monotonic clock.
        var nextConnect = Int64.max, lastError: Int64 = 0
    }

    /// Intervals between name lookups after a success and after a failure, and how long an error is shown. Unit:
    /// nanoseconds.
    private static let refreshInterval: Int64 = 30_000_000_000, retryInterval: Int64 = 2_000_000_000,
        errorLifetime: Int64 = 30_000_000_000

    /// - Parameter statistics: those of the definition's earlier version, which continue.
    init(_ collector: CollectorEndpoint, listener: DatagramForwarder.Listener?, statistics: ForwardingStatistics) {
        (self.collector, self.listener) = (collector, listener)
        var statistics = statistics
        statistics.error = nil
        state = Mutex(State(statistics: statistics))
        if IPAddress(collector.host) != nil { connect() } else { connectInBackground() }
    }

    var statistics: ForwardingStatistics {
        state.withLock { state in
            if case .success(let connection)? = state.connection, let error = connection.takePendingError() {
                state.statistics.unreachable += 1
                state.statistics.error = error
                state.lastError = monotonicNow
            }
            var statistics = state.statistics
            if monotonicNow - state.lastError > Destination.errorLifetime { statistics.error = nil }
            if case .failure(let failure)? = state.connection { statistics.error = failure.message }
            return statistics
        }
    }

    func count(_ change: (inout ForwardingStatistics) -> Void) { state.withLock { change(&$0.statistics) } }

    func report(_ error: String) {
        state.withLock { state in
            state.statistics.error = error
            state.lastError = monotonicNow
        }
    }

    /// - Parameter samples: the number of samples in the datagrams, if they were counted.
    func send(_ datagrams: [DatagramList.Entry], of list: DatagramList, samples: Int = 0) {
        guard !datagrams.isEmpty else { return }
        let (connection, isDue) = state.withLock { state in
            let isDue = monotonicNow >= state.nextConnect
            if isDue { state.nextConnect = .max }
            return (state.connection, isDue)
        }
        if isDue { connectInBackground() }
        var sent = ForwardingStatistics(name: "", isTenant: false)
        switch connection {
        case .success(let connection)?:
            sent.error = connection.send(datagrams, of: list, counting: &sent)
            sent.samples = sent.datagrams > 0 ? UInt64(samples) : 0
        case .failure(let failure)? where failure.isLoop: sent.looped = UInt64(datagrams.count)
        default: sent.failed = UInt64(datagrams.count)
        }
        state.withLock { state in
            state.statistics.add(sent)
            if sent.error != nil { state.lastError = monotonicNow }
        }
    }

    private func connectInBackground() { startThread(named: "weir-resolve") { [self] in connect() } }

    /// An existing connection is kept while the name server fails or the address stays the same, so that the source
    /// port stays too.
    private func connect() {
        let result = Result { () throws(CollectorConnection.Failure) in
            try CollectorConnection(collector, listener: listener)
        }
        state.withLock { state in
            switch (state.connection, result) {
            case (.success(let old)?, .success(let new)) where old.address == new.address: break
            case (.success?, .failure(let failure)) where !failure.isLoop: break
            default: state.connection = result
            }
            state.nextConnect =
                monotonicNow + ((try? result.get()) == nil ? Destination.retryInterval : Destination.refreshInterval)
        }
    }
}
