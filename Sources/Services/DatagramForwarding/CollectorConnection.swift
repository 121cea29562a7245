// A connected UDP socket to one collector. Sending never blocks.

internal import Bytes
internal import CSend
internal import Definitions
internal import Glibc
internal import Membership
internal import Resolver
internal import Synchronization

final class CollectorConnection: Sendable {
    struct Failure: Error {
        let message: String
        var isLoop = false
    }

    let address: String
    private let socket: ConnectedUDPSocket
    /// Cleared when the route or its device refuses segmentation.
    private let canSegment = Atomic<Bool>(true)

    private static let sendBufferBytes: Int32 = 8 << 20

    /// Blocks while a host name is resolved.
    /// - Parameter listener: where this process receives sFlow.
    init(_ collector: CollectorEndpoint, listener: DatagramForwarder.Listener?) throws(Failure) {
        do {
            socket = try ConnectedUDPSocket(to: .preferringIPv4(collector.host, port: collector.port))
        } catch {
            throw Failure(message: error.description)
        }
        let peer = socket.destination
        address = peer?.description ?? collector.host
        if let listener, listener.port == collector.port, let peer, listener.receives(at: peer, from: socket.source) {
            throw Failure(
                message: "forwarding loop: \(collector.host) port \(collector.port) is this server's sFlow port",
                isLoop: true)
        }
        let descriptor = socket.descriptor
        var size = CollectorConnection.sendBufferBytes
        if setsockopt(descriptor, SOL_SOCKET, SO_SNDBUFFORCE, &size, 4) != 0 {
            setsockopt(descriptor, SOL_SOCKET, SO_SNDBUF, &size, 4)
        }
    }

    /// Counts every datagram as sent or failed.
    /// - Returns: the last error.
    func send(_ datagrams: [DatagramList.Entry], of list: DatagramList, counting statistics: inout ForwardingStatistics)
        -> String?
    {
        let plan = SendPlan(datagrams, canSegment: canSegment.load(ordering: .relaxed))
        var counts = plan.counts
        var lastError: Int32?
        list.bytes.withUnsafeBytes { bytes in
            let vectors = plan.order.map { index in
                iovec(
                    iov_base: UnsafeMutableRawPointer(
                        mutating: bytes.baseAddress?.advanced(by: datagrams[index].offset)),
                    iov_len: datagrams[index].byteCount)
            }
            var message = 0
            var vector = 0
            var isRetry = false
            while message < counts.count {
                let result = vectors[vector...].withUnsafeBufferPointer { vectors in
                    counts[message...].withUnsafeBufferPointer {
                        csend_messages(socket.descriptor, vectors.baseAddress, $0.baseAddress, $0.count)
                    }
                }
                if result > 0 {
                    let count = counts[message..<message + Int(result)].reduce(0, +)
                    statistics.datagrams += UInt64(count)
                    statistics.bytes += UInt64(vectors[vector..<vector + count].reduce(0) { $0 + $1.iov_len })
                    message = message + Int(result)
                    vector = vector + count
                    isRetry = false
                } else if counts[message] > 1, [EINVAL, EIO, EMSGSIZE].contains(-result) {
                    canSegment.store(false, ordering: .relaxed)
                    counts.replaceSubrange(message..., with: repeatElement(1, count: vectors.count - vector))
                } else if !isRetry, [ECONNREFUSED, EHOSTUNREACH, ENETUNREACH].contains(-result) {
                    // The kernel reports the ICMP error for an earlier datagram instead of sending this one.
                    statistics.unreachable += 1
                    (lastError, isRetry) = (-result, true)
                } else {
                    statistics.failed += UInt64(counts[message])
                    vector += counts[message]
                    message += 1
                    lastError = -result
                    isRetry = false
                }
            }
        }
        return lastError.map(describe)
    }

    /// Returns and clears the ICMP error that no call has reported yet. `sendmmsg` discards those that arrive between
    /// its messages, and the one for the last datagram would have to wait for more traffic.
    func takePendingError() -> String? {
        var code: Int32 = 0
        var size = socklen_t(MemoryLayout<Int32>.size)
        getsockopt(socket.descriptor, SOL_SOCKET, SO_ERROR, &code, &size)
        return code == 0 ? nil : describe(code)
    }

    private func describe(_ code: Int32) -> String {
        "cannot send to \(address): \(code == EAGAIN ? "the send buffer is full" : String(cString: strerror(code)))"
    }
}

extension DatagramForwarder.Listener {
    /// The kernel sends to an address of this machine from that same address, or from 127.0.0.1 for the rest of
    /// 127.0.0.0/8.
    fileprivate func receives(at destination: IPAddress, from source: IPAddress?) -> Bool {
        if let address, address.high | address.low != 0 { return address == destination }
        return source == destination || source == IPAddress(v4: 0x7F00_0001)
    }
}
