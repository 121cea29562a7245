// Asks the kernel which Unix user owns the other end of a loopback connection (sock_diag(7)). Any doubt means no.

private import Glibc
internal import NIOCore

enum SocketOwner {
    /// One end of a connection, in network byte order.
    private struct Endpoint {
        let address: [UInt8]
        let port: [UInt8]
    }

    private static let netlinkSockDiag: Int32 = 4
    private static let sockDiagByFamily: UInt16 = 20
    /// Offsets in a response, which is an `nlmsghdr` and an `inet_diag_msg`.
    private static let typeOffset: Int = 4, portsOffset: Int = 20, userOffset: Int = 80, inodeOffset: Int = 84
    private static let responseBytes: Int = 88

    /// Whether the socket at `client` belongs to this process's user. Does not block.
    static func isThisUser(client: SocketAddress?, server: SocketAddress?) -> Bool {
        guard let client = loopbackEndpoint(client), let server = loopbackEndpoint(server) else { return false }
        guard client.address.count == server.address.count else { return false }
        return owner(of: client, connectedTo: server) == geteuid() && isThisUserUnambiguous
    }

    /// A user namespace shows all users that it does not map as the overflow user.
    private static let isThisUserUnambiguous: Bool = {
        let overflowUser: Int = numbers(in: "/proc/sys/kernel/overflowuid").first ?? 65534
        let mapsAllUsers: Bool = numbers(in: "/proc/self/uid_map") == [0, 0, Int(UInt32.max)]
        return geteuid() != overflowUser || mapsAllUsers
    }()

    private static func loopbackEndpoint(_ socket: SocketAddress?) -> Endpoint? {
        guard let port = socket?.port, let text = socket.flatMap(addressText) else { return nil }
        let portBytes: [UInt8] = bytes(UInt16(port).bigEndian)
        if text == "::1" { return Endpoint(address: [UInt8](repeating: 0, count: 15) + [1], port: portBytes) }
        // The kernel finds a socket with an IPv4-mapped address under its IPv4 address.
        let octets: [UInt8] = text.split(separator: ".").compactMap { UInt8($0) }
        return octets.count == 4 && octets[0] == 127 ? Endpoint(address: octets, port: portBytes) : nil
    }

    private static func owner(of client: Endpoint, connectedTo server: Endpoint) -> uid_t? {
        guard let response = exchange(request(for: client, connectedTo: server)) else { return nil }
        guard response[typeOffset...].starts(with: bytes(sockDiagByFamily)) else { return nil }
        // Without such a connection, the kernel reports a listener on the client's port, which has no remote port.
        guard response[portsOffset...].starts(with: client.port + server.port) else { return nil }
        // A socket that its process has closed has no inode, and is reported as root's.
        guard !response[inodeOffset...].starts(with: bytes(UInt32(0))) else { return nil }
        return unsafe response.withUnsafeBytes { unsafe $0.loadUnaligned(fromByteOffset: userOffset, as: uid_t.self) }
    }

    /// An `nlmsghdr` and an `inet_diag_req_v2` for exactly one socket.
    private static func request(for client: Endpoint, connectedTo server: Endpoint) -> [UInt8] {
        let family: Int32 = client.address.count == 4 ? AF_INET : AF_INET6
        let padding: [UInt8] = [UInt8](repeating: 0, count: 16 - client.address.count)
        let allStates: [UInt8] = bytes(UInt32.max)
        let anyInterface: [UInt8] = bytes(UInt32(0))
        let noCookie: [UInt8] = bytes(UInt64.max)
        let fields: [[UInt8]] = [
            [UInt8(family), UInt8(IPPROTO_TCP), 0, 0], allStates, client.port, server.port, client.address, padding,
            server.address, padding, anyInterface, noCookie,
        ]
        let body: [UInt8] = Array(fields.joined())
        let isRequest: UInt16 = 1
        let header: [[UInt8]] = [
            bytes(UInt32(16 + body.count)), bytes(sockDiagByFamily), bytes(isRequest), bytes(UInt64(0)),
        ]
        return Array(header.joined()) + body
    }

    /// The kernel queues its response during `send`.
    private static func exchange(_ request: [UInt8]) -> [UInt8]? {
        let netlink: Int32 = socket(AF_NETLINK, Int32(SOCK_DGRAM.rawValue | SOCK_CLOEXEC.rawValue), netlinkSockDiag)
        guard netlink >= 0 else { return nil }
        defer { close(netlink) }
        guard unsafe send(netlink, request, request.count, 0) == request.count else { return nil }
        var response: [UInt8] = [UInt8](repeating: 0, count: responseBytes)
        let count: Int = unsafe recv(netlink, &response, responseBytes, Int32(MSG_DONTWAIT))
        return count == responseBytes ? response : nil
    }

    private static func bytes(_ value: some FixedWidthInteger) -> [UInt8] {
        unsafe withUnsafeBytes(of: value) { unsafe Array($0) }
    }

    private static func numbers(in path: String) -> [Int] {
        let file: Int32 = unsafe open(path, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { return [] }
        defer { close(file) }
        let bytesMax: Int = 256
        var text: [UInt8] = [UInt8](repeating: 0, count: bytesMax)
        let count: Int = unsafe max(0, read(file, &text, bytesMax))
        let words: [Substring] = String(decoding: text[..<count], as: UTF8.self).split(whereSeparator: \.isWhitespace)
        return words.compactMap { Int($0) }
    }
}
