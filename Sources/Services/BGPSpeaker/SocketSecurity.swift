// What protects a session below BGP: signed segments (RFC 2385), and segments that only near machines can send (RFC
// 5082).

internal import BGP
internal import Bytes
internal import CSocket
private import Glibc
internal import NIOCore

struct SocketSecurity {
    private let definition: NeighborDefinition
    /// Sent with every segment, so that the neighbour can check, too.
    static let hopsSent = 255

    init(_ definition: NeighborDefinition) { self.definition = definition }

    /// For a socket that is about to connect.
    func apply(to channel: any Channel, isIPv6: Bool) -> EventLoopFuture<Void> {
        applyHops(to: channel, isIPv6: isIPv6).flatMap {
            definition.password == nil
                ? channel.eventLoop.makeSucceededVoidFuture()
                : setPassword(definition.password, on: channel, isIPv6: isIPv6)
        }
    }

    func applyHops(to channel: any Channel, isIPv6: Bool) -> EventLoopFuture<Void> {
        guard let hopsMax = definition.hopsMax else { return channel.eventLoop.makeSucceededVoidFuture() }
        let least = SocketSecurity.hopsSent - hopsMax + 1
        return SocketSecurity.setHops(SocketSecurity.hopsSent, on: channel, isIPv6: isIPv6).flatMap {
            // An IPv4 neighbour at a socket for both: what counts is the address.
            definition.address.isIPv6
                ? channel.setOption(SocketSecurity.option(.ipv6, 73), value: least)
                : channel.setOption(SocketSecurity.option(.ip, 21), value: least)
        }
    }

    /// - Parameter isIPv6: whether the socket is.
    static func setHops(_ count: Int, on channel: any Channel, isIPv6: Bool) -> EventLoopFuture<Void> {
        let ipv4 = channel.setOption(option(.ip, IP_TTL), value: count)
        return isIPv6 ? ipv4.flatMap { channel.setOption(option(.ipv6, IPV6_UNICAST_HOPS), value: count) } : ipv4
    }

    private static func option(_ level: NIOBSDSocket.OptionLevel, _ name: CInt) -> ChannelOptions.Types.SocketOption {
        ChannelOptions.Types.SocketOption(level: level, name: NIOBSDSocket.Option(rawValue: name))
    }

    /// - Parameter password: nil to accept unsigned segments again.
    func setPassword(_ password: String?, on channel: any Channel, isIPv6: Bool) -> EventLoopFuture<Void> {
        guard let socket = channel as? any SocketOptionProvider else {
            return channel.eventLoop.makeSucceededVoidFuture()
        }
        let key = Array((password ?? "").utf8)
        let address = definition.address
        let signature = csocket_tcp_signature_make(
            address.high, address.low, address.isIPv6 ? 1 : 0, isIPv6 ? 1 : 0, key, key.count)
        return socket.unsafeSetSocketOption(
            level: .tcp, name: NIOBSDSocket.Option(rawValue: csocket_tcp_signature_option), value: signature)
    }
}
