// Counters for received datagrams from socket, capture or simulator. Everything counted as received is passed on; datagrams
// that the kernel dropped or the allow lists rejected are counted separately.

package import DatagramForwarding
package import Datagrams
package import Membership
internal import Synchronization

package final class IngestCounters: Sendable {
    private let datagramsReceived = Atomic<UInt64>(0)
    private let bytesReceived = Atomic<UInt64>(0)
    private let datagramsTruncated = Atomic<UInt64>(0)
    private let droppedByKernel = Atomic<UInt64>(0)
    private let countsKernelDrops = Atomic<Bool>(true)
    private let receiveErrors = Atomic<UInt64>(0)
    private let framesRead = Atomic<UInt64>(0)
    private let socket = Mutex<SFlowListener?>(nil)

    package let allowLists: AllowLists

    package init(allowLists: AllowLists = AllowLists()) { self.allowLists = allowLists }

    /// nil unless the datagrams come from a socket.
    package var listener: SFlowListener? {
        get { socket.withLock { $0 } }
        set { socket.withLock { $0 = newValue } }
    }

    package struct Snapshot: Sendable {
        package let datagramsReceived: UInt64
        package let bytesReceived: UInt64
        /// Datagrams longer than a UDP payload can be: should never occur.
        package let datagramsTruncated: UInt64
        /// Datagrams dropped because the socket's receive buffer was full.
        package let droppedByKernel: UInt64
        /// False if the kernel does not report its drops. `droppedByKernel` then stays 0, and must not be shown.
        package let countsKernelDrops: Bool
        package let receiveErrors: UInt64
        /// Frames read from a capture, whatever their contents.
        package let framesRead: UInt64
        package let admission: Admission

        package init(
            datagramsReceived: UInt64, bytesReceived: UInt64, datagramsTruncated: UInt64, droppedByKernel: UInt64,
            countsKernelDrops: Bool = true, receiveErrors: UInt64, framesRead: UInt64 = 0, admission: Admission
        ) {
            self.datagramsReceived = datagramsReceived
            self.bytesReceived = bytesReceived
            self.datagramsTruncated = datagramsTruncated
            self.droppedByKernel = droppedByKernel
            self.countsKernelDrops = countsKernelDrops
            self.receiveErrors = receiveErrors
            self.framesRead = framesRead
            self.admission = admission
        }
    }

    package var snapshot: Snapshot {
        Snapshot(
            datagramsReceived: datagramsReceived.load(ordering: .relaxed),
            bytesReceived: bytesReceived.load(ordering: .relaxed),
            datagramsTruncated: datagramsTruncated.load(ordering: .relaxed),
            droppedByKernel: droppedByKernel.load(ordering: .relaxed),
            countsKernelDrops: countsKernelDrops.load(ordering: .relaxed),
            receiveErrors: receiveErrors.load(ordering: .relaxed), framesRead: framesRead.load(ordering: .relaxed),
            admission: allowLists.admission)
    }

    func note(datagrams: Int, bytes: Int) {
        datagramsReceived.wrappingAdd(UInt64(datagrams), ordering: .relaxed)
        bytesReceived.wrappingAdd(UInt64(bytes), ordering: .relaxed)
    }

    func noteTruncated() { datagramsTruncated.wrappingAdd(1, ordering: .relaxed) }
    func noteKernelDrops(_ count: UInt32) { droppedByKernel.wrappingAdd(UInt64(count), ordering: .relaxed) }
    func noteUncountedKernelDrops() { countsKernelDrops.store(false, ordering: .relaxed) }
    func noteFrames(_ count: Int) { framesRead.wrappingAdd(UInt64(count), ordering: .relaxed) }
    func noteReceiveError() { receiveErrors.wrappingAdd(1, ordering: .relaxed) }
}

/// A source of datagrams with its own thread.
package protocol DatagramSource: Sendable {
    /// Starts passing datagrams on. Called once; all errors have been reported before.
    func start(into sink: any DatagramSink)
    /// Stops after passing on everything that has already arrived. Blocks until then.
    func stop()
    /// nil unless the datagrams come from the network.
    var listener: DatagramForwarder.Listener? { get }
}

extension DatagramSource {
    package var listener: DatagramForwarder.Listener? { nil }
}

/// The reason why a source could not be started: one line for the user.
package struct IngestError: Error, CustomStringConvertible {
    package let description: String
}

/// Tells a source's thread to end.
final class StopSignal: Sendable {
    private let isRequested = Atomic<Bool>(false)

    var isStopping: Bool { isRequested.load(ordering: .acquiring) }
    func request() { isRequested.store(true, ordering: .releasing) }
}
