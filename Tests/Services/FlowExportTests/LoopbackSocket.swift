// The collector's side: a socket on loopback.

import Glibc

/// A UDP socket on a free port of loopback; receiving fails if nothing arrives within half a minute.
final class LoopbackSocket {
    private let descriptor: Int32
    /// The address in the notation for collectors.
    let name: String

    init?(isIPv6: Bool) {
        descriptor = socket(isIPv6 ? AF_INET6 : AF_INET, Int32(SOCK_DGRAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
        var storage = sockaddr_storage()
        storage.ss_family = sa_family_t(isIPv6 ? AF_INET6 : AF_INET)
        var size = socklen_t(isIPv6 ? MemoryLayout<sockaddr_in6>.size : MemoryLayout<sockaddr_in>.size)
        // The address, ::1 or 127.0.0.1, follows the port (2 bytes) and, in IPv6, the flow label (4 bytes).
        withUnsafeMutableBytes(of: &storage) { bytes in
            if isIPv6 { bytes[23] = 1 } else { (bytes[4], bytes[7]) = (127, 1) }
        }
        var timeout = timeval(tv_sec: 30, tv_usec: 0)
        setsockopt(descriptor, SOL_SOCKET, SO_RCVTIMEO, &timeout, socklen_t(MemoryLayout<timeval>.size))
        let (socket, length) = (descriptor, size)
        let isBound = withUnsafeMutablePointer(to: &storage) {
            $0.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                bind(socket, $0, length) == 0 && getsockname(socket, $0, &size) == 0
            }
        }
        let port = withUnsafeBytes(of: &storage) { UInt16($0[2]) << 8 | UInt16($0[3]) }
        name = isIPv6 ? "[::1]:\(port)" : "127.0.0.1:\(port)"
        if !isBound { return nil }
    }

    deinit { close(descriptor) }

    /// Takes nothing any more, as if nobody listened: a connected socket has one sender, here itself. A closed one would free the port
    /// for another test.
    func refuseAll() {
        var own = sockaddr_storage()
        var size = socklen_t(MemoryLayout<sockaddr_storage>.size)
        let socket = descriptor
        let isDeaf = withUnsafeMutablePointer(to: &own) {
            $0.withMemoryRebound(to: sockaddr.self, capacity: 1) { getsockname(socket, $0, &size) == 0 && connect(socket, $0, size) == 0 }
        }
        precondition(isDeaf)
    }

    func receive() -> [UInt8]? {
        var buffer = [UInt8](repeating: 0, count: 2048)
        let count = buffer.withUnsafeMutableBytes { recv(descriptor, $0.baseAddress, $0.count, 0) }
        return count < 0 ? nil : Array(buffer.prefix(count))
    }
}
