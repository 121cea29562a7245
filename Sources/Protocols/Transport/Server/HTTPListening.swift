// Opens the listening socket: its addresses, its options, and an error message for the operator when it fails.

private import Glibc
internal import NIOCore
internal import NIOPosix

/// Binds the listening socket. `prepare` sets up each accepted connection on its event loop; if it throws, the connection is
/// closed.
func listen(
    _ configuration: HTTPServerConfiguration, group: MultiThreadedEventLoopGroup,
    prepare: @escaping @Sendable (any Channel) throws -> Void
) async throws(HTTPServerError) -> any Channel {
    // Between nodes, large reads save system calls.
    let readBytesMax = configuration.streams == nil ? 64 << 10 : 256 << 10
    let bootstrap = ServerBootstrap(group: group)
        .serverChannelOption(.backlog, value: 256)
        // Lets a restarted server bind its port while old connections are still in TIME_WAIT.
        .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
        // Pauses accepting for a second when there is no file descriptor left, instead of trying again at once.
        .serverChannelInitializer { listener in
            listener.eventLoop.makeCompletedFuture { try listener.pipeline.syncOperations.addHandler(AcceptBackoffHandler()) }
        }
        .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
        .childChannelOption(.recvAllocator, value: AdaptiveRecvByteBufferAllocator(minimum: 64, initial: 2048, maximum: readBytesMax))
        .childChannelInitializer { channel in
            channel.eventLoop.makeCompletedFuture {
                try noticeDeadLinks(of: channel, withinSeconds: configuration.idleTimeoutSeconds)
                try prepare(channel)
            }
        }
    let port = configuration.port
    do {
        guard (0...65535).contains(port) else {
            throw HTTPServerError(
                reason: .other, description: "\(configuration.portName) \(port) is not between 0 and 65535")
        }
        if let host = configuration.host, !host.isEmpty {
            return try await bootstrap.bind(to: SocketAddress(resolving: host, port: port)).get()
        }
        return try await bindEveryAddress(bootstrap, port: port)
    } catch {
        throw explain(error, configuration)
    }
}

/// Turns on the kernel's probes of silent clients (tcp(7)). One that waits for an event sends nothing for an hour, and one that has lost
/// its network never says so.
private func noticeDeadLinks(of channel: any Channel, withinSeconds seconds: Double) throws {
    guard let options = channel.syncOptions else { return }
    let seconds = Int(min(max(seconds, 4), 3600))
    try options.setOption(.socketOption(.so_keepalive), value: 1)
    for (name, value) in [(TCP_KEEPIDLE, seconds / 2), (TCP_KEEPINTVL, seconds / 4), (TCP_KEEPCNT, 2)] {
        try options.setOption(.tcpOption(NIOBSDSocket.Option(rawValue: name)), value: value)
    }
}

/// Binds one socket for IPv6 and IPv4-mapped addresses, or IPv4 alone where the machine has no IPv6.
private func bindEveryAddress(_ bootstrap: ServerBootstrap, port: Int) async throws -> any Channel {
    do {
        let onlyIPv6 = ChannelOptions.Types.SocketOption(level: .ipv6, name: .ipv6_v6only)
        return try await bootstrap.serverChannelOption(onlyIPv6, value: 0).bind(to: SocketAddress(ipAddress: "::", port: port)).get()
    } catch let error as IOError where [EAFNOSUPPORT, EADDRNOTAVAIL, EPROTONOSUPPORT].contains(error.errnoCode) {
        return try await bootstrap.bind(to: SocketAddress(ipAddress: "0.0.0.0", port: port)).get()
    }
}

private func explain(_ error: any Error, _ configuration: HTTPServerConfiguration) -> HTTPServerError {
    if let error = error as? HTTPServerError { return error }
    let port = "\(configuration.portName) \(configuration.port)"
    let host = configuration.host ?? ""
    let (portOption, hostOption) = (configuration.optionPrefix + "-port", configuration.optionPrefix + "-hostname")
    switch (error as? IOError)?.errnoCode {
    case EADDRINUSE:
        return HTTPServerError(
            reason: .portInUse,
            description: "\(port) is already in use: stop the other process or choose another port with \(portOption)")
    case EACCES, EPERM:
        return HTTPServerError(
            reason: .permissionDenied,
            description: "permission denied for \(port): ports below 1024 require CAP_NET_BIND_SERVICE; choose another with \(portOption)")
    case EADDRNOTAVAIL:
        return HTTPServerError(
            reason: .addressNotAvailable,
            description: "\(host) is not a local address: choose another with \(hostOption)")
    default: break
    }
    if error is SocketAddress.UnresolvedHost {
        return HTTPServerError(
            reason: .addressNotAvailable,
            description: "cannot resolve host \(host): specify a local address with \(hostOption)")
    }
    return HTTPServerError(reason: .other, description: "cannot listen on \(port): \(error)")
}
