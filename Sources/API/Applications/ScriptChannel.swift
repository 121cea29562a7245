// The server's end of the socket to a script's process.

internal import CJavaScript
internal import Glibc
internal import NIOCore
internal import NIOPosix
internal import ScriptRuntime
internal import Synchronization

/// A running process and the messages with it.
final class ScriptChannel: Sendable {
    struct SpawnError: Error { let reason: String }

    let process: Int32
    private let channel: any Channel

    /// - Parameter receive: called on the network thread, in order.
    static func start(
        _ options: ScriptProcess.LaunchOptions, receive: @escaping @Sendable (ScriptMessage) -> Void
    ) async throws -> ScriptChannel {
        var ends: [Int32] = [-1, -1]
        guard cjavascript_socket_pair(&ends) == 0 else { throw SpawnError(reason: "cannot create a socket pair") }
        let process = spawn(options, descriptor: ends[1])
        close(ends[1])
        guard process > 0 else {
            close(ends[0])
            throw SpawnError(reason: String(cString: strerror(-process)))
        }
        let channel = try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandler(ScriptMessageHandler(receive: receive))
                }
            }
            .withConnectedSocket(ends[0]).get()
        return ScriptChannel(process: process, channel: channel)
    }

    private init(process: Int32, channel: any Channel) {
        self.process = process
        self.channel = channel
    }

    /// The rest of the server's environment may hold secrets.
    private static let inheritedVariables = [
        "TZ", "SSL_CERT_FILE", "SSL_CERT_DIR", "http_proxy", "https_proxy", "HTTPS_PROXY", "all_proxy", "ALL_PROXY",
        "no_proxy", "NO_PROXY",
    ]

    /// Starts this program again, with what it needs to run the script.
    private static func spawn(_ options: ScriptProcess.LaunchOptions, descriptor: Int32) -> Int32 {
        // Interpreted, scripts need a tenth of the memory, and no memory that is both writable and executable.
        let environment =
            ["JSC_useJIT=0", "PATH=/usr/bin:/bin", "LANG=C.UTF-8"]
            + inheritedVariables.compactMap { name in getenv(name).map { "\(name)=\(String(cString: $0))" } }
        let arguments = (["weir"] + options.arguments).map { strdup($0) } + [nil]
        let variables = environment.map { strdup($0) } + [nil]
        defer { for text in arguments + variables { free(text) } }
        return cjavascript_spawn("/proc/self/exe", arguments, variables, descriptor)
    }

    func send(_ message: ScriptMessage) {
        channel.writeAndFlush(ByteBuffer(bytes: message.bytes), promise: nil)
    }

    /// Waits until the process has closed its end.
    func waitForEnd() async { try? await channel.closeFuture.get() }

    func end() { kill(process, SIGKILL) }

    /// Waits until the process is gone, and returns what `waitpid` says.
    func reap() async -> Int32 {
        var status: Int32 = 0
        for attempt in 0... {
            if waitpid(process, &status, WNOHANG) != 0 { break }
            // It has closed its socket and is about to end; if it is not, something is wrong with it.
            if attempt == ScriptChannel.reapAttempts { end() }
            await withCheckedContinuation { continuation in
                channel.eventLoop.scheduleTask(in: .milliseconds(20)) { continuation.resume() }
            }
        }
        return status
    }

    private static let reapAttempts = 50
}

private final class ScriptMessageHandler: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    private var reader = ScriptMessageReader()
    private let receive: @Sendable (ScriptMessage) -> Void

    init(receive: @escaping @Sendable (ScriptMessage) -> Void) { self.receive = receive }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        reader.append(unwrapInboundIn(data).readableBytesView)
        do {
            while let message = try reader.next() { receive(message) }
        } catch {
            context.close(promise: nil)
        }
    }
}
