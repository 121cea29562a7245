// The script's end of the socket to the server. One thread uses it, and waits where it has nothing else to do.

internal import CJavaScript
internal import Glibc
internal import Synchronization

final class ScriptConnection {
    private let descriptor: Int32
    private var reader = ScriptMessageReader()
    /// Requests and late answers that arrived while the script waited for another answer.
    private var waiting: [ScriptMessage] = []
    private var lastID: UInt32 = 0
    private let asyncInbox: AsyncInbox
    let output: ScriptOutput

    init(descriptor: Int32) {
        self.descriptor = descriptor
        asyncInbox = AsyncInbox()
        output = ScriptOutput(descriptor: descriptor)
    }

    /// Messages from other threads of this process.
    var inbox: AsyncInbox { asyncInbox }

    func nextID() -> UInt32 {
        lastID &+= 1
        return lastID
    }

    func send(_ message: ScriptMessage) { output.send(message) }

    /// Sends a request and waits for its answer.
    func call(_ head: String, _ body: [UInt8], status: Int) -> ScriptMessage {
        let id = nextID()
        send(ScriptMessage(.request, id: id, status: status, head: head, body: body))
        while true {
            let message = read()
            if message.kind == .response, message.id == id { return message }
            waiting.append(message)
        }
    }

    /// The next message; nil when there is none for so long. Unit: milliseconds; nil waits without end.
    func next(within milliseconds: Int?) -> ScriptMessage? {
        if !waiting.isEmpty { return waiting.removeFirst() }
        if let message = asyncInbox.take() { return message }
        if let message = buffered() { return message }
        var pollDescriptors = [descriptor, asyncInbox.descriptor].map {
            pollfd(fd: $0, events: Int16(POLLIN), revents: 0)
        }
        guard poll(&pollDescriptors, 2, Int32(clamping: milliseconds ?? -1)) > 0 else { return nil }
        if pollDescriptors[1].revents != 0 { return asyncInbox.take() }
        fill()
        return buffered()
    }

    private func read() -> ScriptMessage {
        while true {
            if let message = buffered() { return message }
            fill()
        }
    }

    private func buffered() -> ScriptMessage? {
        do { return try reader.next() } catch { exit(1) }
    }

    private func fill() {
        let piece = [UInt8](unsafeUninitializedCapacity: 1 << 16) { buffer, count in
            repeat {
                count = Glibc.read(descriptor, buffer.baseAddress, buffer.count)
            } while count < 0 && errno == EINTR
            count = max(count, 0)
        }
        guard !piece.isEmpty else { exit(0) }
        reader.append(piece)
    }
}

/// The sending half of the socket, which any thread may use.
final class ScriptOutput: Sendable {
    private let descriptor: Mutex<Int32>

    init(descriptor: Int32) { self.descriptor = Mutex(descriptor) }

    func send(_ message: ScriptMessage) {
        var rest = message.bytes[...]
        descriptor.withLock { descriptor in
            while !rest.isEmpty {
                let count = rest.withUnsafeBytes { write(descriptor, $0.baseAddress, $0.count) }
                if count < 0, errno == EINTR { continue }
                // The server has ended, and so do its scripts.
                guard count > 0 else { exit(0) }
                rest = rest.dropFirst(count)
            }
        }
    }
}

/// Messages of other threads, and a descriptor that can be read as long as there are any.
final class AsyncInbox: Sendable {
    private let messages = Mutex<[ScriptMessage]>([])
    let descriptor: Int32
    private let wakeup: Int32

    init() {
        var ends: [Int32] = [-1, -1]
        _ = cjavascript_socket_pair(&ends)
        (descriptor, wakeup) = (ends[0], ends[1])
    }

    func put(_ message: ScriptMessage) {
        messages.withLock { $0.append(message) }
        _ = write(wakeup, "!", 1)
    }

    func take() -> ScriptMessage? {
        guard let message = messages.withLock({ $0.isEmpty ? nil : $0.removeFirst() }) else { return nil }
        var byte: UInt8 = 0
        _ = read(descriptor, &byte, 1)
        return message
    }
}
