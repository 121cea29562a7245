// Receives live sFlow: threads read datagrams into batches, many per system call, and pass them to the shards' owners. Only the
// agent's address is decoded here.

package import Bytes
internal import Clocks
package import DatagramForwarding
package import Datagrams
internal import Glibc
internal import Synchronization

package final class UDPReceiver: DatagramSource, Sendable {
    package struct Configuration: Sendable {
        /// nil for all addresses.
        package var address: IPAddress?
        /// 0 for any free port.
        package var port: Int
        /// Number of sockets, each with its own thread, which receives about a million datagrams per second.
        package var sockets = 1
        package var receiveBufferBytes = 16 << 20
        /// Memory that the queue to the executors may take. What does not fit stays in the kernel's buffer, and the kernel counts
        /// what it drops. Unit: bytes.
        package var queueBytesMax = Int.max
        /// Whether other processes of the same user may also receive on the port, as two generations of a node do during a
        /// replacement. A foreign listener that shares the port would then go unnoticed, so this is off by default.
        package var sharesPort = false
        /// Detects datagrams that return from other collectors.
        package var forwarder: DatagramForwarder?

        package init(address: IPAddress? = nil, port: Int) {
            self.address = address
            self.port = port
        }
    }

    private enum PortState { case open, closed, stopped }

    package let port: Int
    let configuration: Configuration
    private let portState = Mutex(PortState.open)
    package let listener: DatagramForwarder.Listener?
    package let receiveBufferBytes: Int
    private let stopSignal = StopSignal()
    private let finished = Semaphore()
    private let sockets: [UDPSocket]
    private let pool: BatchPool
    private let counters: IngestCounters
    /// For each socket, the time since boot up to which its datagrams have been passed on.
    private let positions: Mutex<[Int64]>

    /// How long ago the oldest datagram that has not been passed on may have arrived. Unit: nanoseconds.
    package var backlog: Int64 { positions.withLock { $0.min() }.map { SteadyClock.sinceBoot - $0 } ?? 0 }

    /// Opens the sockets; datagrams that arrive before `start` wait in the kernel.
    package init(_ configuration: Configuration, counters: IngestCounters) throws(IngestError) {
        sockets = try UDPReceiver.open(configuration, port: configuration.port)
        positions = Mutex(sockets.map(\.opened.sinceBoot))
        port = sockets[0].port
        listener = DatagramForwarder.Listener(address: configuration.address, port: port)
        receiveBufferBytes = sockets[0].receiveBufferBytes
        self.counters = counters
        if !sockets.allSatisfy(\.countsDrops) { counters.noteUncountedKernelDrops() }
        self.configuration = configuration
        pool = ReceiveLoop.makePool(bytesMax: configuration.queueBytesMax)
    }

    package func start(into sink: any DatagramSink) {
        for (index, socket) in sockets.enumerated() {
            startThread(named: "weir-udp-\(index)") { [self] in
                var loop = ReceiveLoop(socket: socket, sink: sink, pool: pool, counters: counters)
                (loop.forwarder, loop.trimsPool) = (configuration.forwarder, index == 0)
                while !stopSignal.isStopping {
                    loop.receive()
                    positions.withLock { $0[index] = loop.arrivals.readUntil }
                }
                loop.finish()
                finished.signal()
            }
        }
    }

    /// Throws if the port is in use or not permitted. A shared one is not tried, which would take datagrams from others.
    package static func check(_ configuration: Configuration) throws(IngestError) {
        guard !configuration.sharesPort else { return }
        for socket in try open(configuration, port: configuration.port) { close(socket.descriptor) }
    }

    package var isPortOpen: Bool { portState.withLock { $0 == .open } }

    /// Closes the port, so that other processes that share it get its datagrams, or opens it again.
    /// - Returns: whether that was a change.
    package func setPort(open isOpen: Bool) throws(IngestError) -> Bool {
        try portState.withLock { state throws(IngestError) in
            guard state == (isOpen ? .closed : .open) else { return false }
            if isOpen {
                for (socket, new) in zip(sockets, try UDPReceiver.open(configuration, port: port)) { socket.take(new.descriptor) }
            } else {
                for socket in sockets { try socket.unbind() }
            }
            state = isOpen ? .open : .closed
            return true
        }
    }

    package func stop() {
        portState.withLock { $0 = .stopped }
        stopSignal.request()
        for _ in sockets { finished.wait() }
    }

    /// Opens sockets that share one port. Unless sharing is allowed, the first one is opened exclusively, to detect that
    /// another process uses the port.
    private static func open(_ configuration: Configuration, port: Int) throws(IngestError) -> [UDPSocket] {
        var port = port
        if !configuration.sharesPort {
            let first = try UDPSocket(
                address: configuration.address, port: port, isShared: false,
                receiveBufferBytes: configuration.receiveBufferBytes)
            guard configuration.sockets > 1 else { return [first] }
            close(first.descriptor)
            port = first.port
        }
        var sockets: [UDPSocket] = []
        for _ in 0..<configuration.sockets {
            sockets.append(
                try UDPSocket(
                    address: configuration.address, port: sockets.first?.port ?? port, isShared: true,
                    receiveBufferBytes: configuration.receiveBufferBytes))
        }
        return sockets
    }
}
