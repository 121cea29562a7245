// Tells what happens to one connection.

internal import DataFiles
internal import NIOCore
internal import NIOPosix

final class ConnectionHandler: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    enum Event {
        case received(ByteBuffer)
        case writable(Bool)
        case ended(String)
    }

    private let tell: (Event) -> Void
    private var error: String?

    init(_ tell: @escaping (Event) -> Void) { self.tell = tell }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) { tell(.received(unwrapInboundIn(data))) }

    func channelWritabilityChanged(context: ChannelHandlerContext) { tell(.writable(context.channel.isWritable)) }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        self.error = words(of: error)
        context.close(promise: nil)
    }

    func channelInactive(context: ChannelHandlerContext) { tell(.ended(error ?? "the neighbor closed the connection")) }
}

/// What the system says, without the names of functions.
func words(of error: any Error) -> String {
    switch error {
    case let error as IOError: SystemError(number: error.errnoCode).text
    case let error as NIOConnectionError:
        error.connectionErrors.first.map { words(of: $0.error) } ?? "connection timed out"
    case ChannelError.connectTimeout: "connection timed out"
    default: "\(error)"
    }
}
