// The socket on which neighbours connect.

internal import Bytes
private import Glibc
internal import NIOCore
internal import NIOPosix
internal import Transport

struct Listening {
    private let configuration: Speaker.Configuration
    private let group: MultiThreadedEventLoopGroup

    init(_ configuration: Speaker.Configuration, group: MultiThreadedEventLoopGroup) {
        self.configuration = configuration
        self.group = group
    }

    /// - Parameter accepted: told about each connection, on the event loop; nothing is read from it until it says so.
    func open(accepted: @escaping @Sendable (any Channel) -> Void) async throws -> any Channel {
        let bootstrap = ServerBootstrap(group: group)
            .serverChannelOption(.backlog, value: 256)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .childChannelOption(.autoRead, value: false)
            .childChannelInitializer { channel in
                // The connection has its addresses when it is active.
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandler(AcceptHandler(accepted))
                }
            }
        do {
            let channel = try await bind(bootstrap)
            // Neighbours that check how far a segment has come check the first one, too.
            let isIPv6 = channel.localAddress?.protocol == .inet6
            try await SocketSecurity.setHops(SocketSecurity.hopsSent, on: channel, isIPv6: isIPv6).get()
            return channel
        } catch {
            throw SpeakerError(
                description:
                    """
                    cannot listen for BGP on \(configuration.address ?? "any address"), port \(configuration.port): \
                    \(words(of: error))
                    """
            )
        }
    }

    private func bind(_ bootstrap: ServerBootstrap) async throws -> any Channel {
        func local(_ host: String) throws -> SocketAddress {
            try SocketAddress(resolving: host, port: configuration.port)
        }
        if let address = configuration.address { return try await bootstrap.bind(to: local(address)).get() }
        do {
            let onlyIPv6 = ChannelOptions.Types.SocketOption(level: .ipv6, name: .ipv6_v6only)
            return try await bootstrap.serverChannelOption(onlyIPv6, value: 0).bind(to: local("::")).get()
        } catch let error as IOError where [EAFNOSUPPORT, EADDRNOTAVAIL, EPROTONOSUPPORT].contains(error.errnoCode) {
            return try await bootstrap.bind(to: local("0.0.0.0")).get()
        }
    }
}

/// Why the speaker cannot start, for whoever started it.
package struct SpeakerError: Error, CustomStringConvertible {
    package let description: String
}

private final class AcceptHandler: ChannelInboundHandler, RemovableChannelHandler {
    typealias InboundIn = ByteBuffer

    private let accepted: (any Channel) -> Void

    init(_ accepted: @escaping (any Channel) -> Void) { self.accepted = accepted }

    func channelActive(context: ChannelHandlerContext) { accepted(context.channel) }
}

extension IPAddress {
    /// An IPv4 address that came over a socket for both is one.
    init?(_ address: SocketAddress?) {
        guard let text = address?.ipAddress, let address = IPAddress(String(text.prefix { $0 != "%" })) else {
            return nil
        }
        self = address.unmapped
    }
}
