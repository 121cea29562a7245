// The operations in progress on the history's disk. A disk that hangs returns no error, and nothing interrupts a
// thread that waits for it, so only their age shows the fault.

internal import Clocks
internal import Synchronization

/// A query has not tried to read, because an earlier read has stalled. This says nothing about the file.
struct StalledDisk: Error {}

final class DiskActivity: Sendable {
    private enum Kind {
        /// One system call.
        case read
        /// One operation of a writer, such as replacing a file, without any computation or wait for a lock.
        case write

        /// A query waits five seconds for the slot of a scan, which must be free again by then. Unit: nanoseconds.
        var durationMax: Int64 { self == .read ? 4_000_000_000 : 15_000_000_000 }
    }

    private struct Operation {
        let id: Int
        let kind: Kind
        /// A monotonic time.
        let start: Int64
    }

    /// Whether this thread works for a query, which can read a replica instead. Summaries and merges must wait, because
    /// they are computed only once.
    @TaskLocal static var isForQuery = false

    private let state = Mutex<(operations: [Operation], lastID: Int)>(([], 0))
    private let now: @Sendable () -> Int64

    /// Unit: nanoseconds.
    private static let slowReadDuration: Int64 = 1_000_000_000

    init(now: @escaping @Sendable () -> Int64 = { monotonicNow }) { self.now = now }

    var isStalled: Bool { hasStalled(.read) || hasStalled(.write) }

    var isWriting: Bool { state.withLock { $0.operations.contains { $0.kind == .write } } }

    /// Whether queries should prefer another source.
    var isSlow: Bool { longestDuration(of: .read) > Self.slowReadDuration || hasStalled(.write) }

    /// - Throws: ``StalledDisk``, or the error of `body`.
    func read<Value>(_ body: () throws -> Value) throws -> Value {
        if hasStalled(.read), Self.isForQuery { throw StalledDisk() }
        return try track(.read, body)
    }

    func write<Value, Failure>(_ body: () throws(Failure) -> Value) throws(Failure) -> Value { try track(.write, body) }

    private func track<Value, Failure>(_ kind: Kind, _ body: () throws(Failure) -> Value) throws(Failure) -> Value {
        let start = now()
        let id = state.withLock { state in
            state.lastID += 1
            state.operations.append(Operation(id: state.lastID, kind: kind, start: start))
            return state.lastID
        }
        defer { state.withLock { $0.operations.removeAll { $0.id == id } } }
        return try body()
    }

    private func hasStalled(_ kind: Kind) -> Bool { longestDuration(of: kind) > kind.durationMax }

    private func longestDuration(of kind: Kind) -> Int64 {
        let oldest = state.withLock { $0.operations.first { $0.kind == kind }?.start }
        return oldest.map { now() - $0 } ?? 0
    }
}
