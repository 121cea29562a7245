// One request under way: collects its response on the thread that runs libcurl, and hands it to the task that waits.

internal import CCurl
internal import Synchronization

final class Transfer: Sendable {
    typealias Outcome = Result<OutboundResponse, OutboundError>

    let request: OutboundRequest
    private let maySendAgain: Bool
    private let outcome = AsyncStream.makeStream(of: Outcome.self)
    private let cancelled = Atomic(false)

    init(_ request: OutboundRequest, maySendAgain: Bool) {
        self.request = request
        self.maySendAgain = maySendAgain
    }

    var isCancelled: Bool { cancelled.load(ordering: .relaxed) }

    func finish(_ result: Outcome) { outcome.continuation.yield(result) }

    /// A cancelled task does not wait for libcurl, which may be blocked in name resolution.
    func result() async -> Outcome {
        for await result in outcome.stream { return result }
        cancelled.store(true, ordering: .relaxed)
        return .failure(OutboundError(.cancelled, "cancelled", of: request))
    }

    /// Blocks until the prepared request has ended.
    func perform(on handle: OpaquePointer?) -> Outcome {
        let reader = Reader(self)
        let outcome = ccurl_perform(handle, Reader.receive, Unmanaged.passUnretained(reader).toOpaque())
        if let smtp = reader.smtp {
            if let mail = smtp.outcome { return .success(OutboundResponse(mail: mail)) }
            if smtp.deadline < .now { return .failure(OutboundError(.timeout, smtp.timeoutCause, of: request)) }
        }
        if let failure = reader.failure { return .failure(OutboundError(failure.reason, failure.cause, of: request)) }
        guard outcome == ccurl_done || reader.isSufficient else {
            let reason: OutboundError.Reason =
                outcome == ccurl_timed_out ? .timeout : outcome == ccurl_tls_failed ? .tls : .other
            return .failure(OutboundError(reason, String(cString: ccurl_error(handle)), of: request))
        }
        reader.response.status = ccurl_status(handle)
        reader.response.url = String(cString: ccurl_url(handle))
        return .success(reader.response)
    }

    private final class Reader {
        var response = OutboundResponse()
        /// Either of these ends the transfer.
        private(set) var isSufficient = false
        private(set) var failure: (reason: OutboundError.Reason, cause: String)?
        private(set) var smtp: SMTPDialogue?
        private let transfer: Transfer
        private var headBytes = 0
        private var wasSent = false
        private var isError = false

        private static let headBytesMax = 256 << 10, errorBytesMax = 16 << 10

        init(_ transfer: Transfer) {
            self.transfer = transfer
            smtp = transfer.request.envelope.map { SMTPDialogue(recipients: $0.recipients, at: .now) }
        }

        static let receive: ccurl_receiver = { owner, event, bytes, count in
            guard let owner else { return false }
            let reader = Unmanaged<Reader>.fromOpaque(owner).takeUnretainedValue()
            let bytes = UnsafeRawBufferPointer(start: bytes, count: count)
            switch event {
            case ccurl_sending: reader.noteSending()
            case ccurl_header_line: reader.append(line: bytes)
            case ccurl_body_part: reader.append(body: bytes)
            default: break
            }
            if let deadline = reader.smtp?.deadline, deadline < .now { return false }
            return reader.failure == nil && !reader.isSufficient && !reader.transfer.isCancelled
        }

        /// The server may have executed the first attempt. A repeated compare-and-swap would then report a conflict
        /// with itself.
        private func noteSending() {
            if wasSent, !transfer.maySendAgain {
                failure = (.other, "the server closed the connection without a response")
            }
            wasSent = true
            smtp?.beginTransaction()
        }

        private func append(body bytes: UnsafeRawBufferPointer) {
            if let receive = transfer.request.receive, !isError {
                if !receive(Array(bytes)) { failure = (.cancelled, "cancelled") }
                return
            }
            guard let limit = transfer.request.responseBytesMax else {
                if isError { response.body += bytes.prefix(Reader.errorBytesMax - response.body.count) }
                isSufficient = !isError || response.body.count == Reader.errorBytesMax
                return
            }
            guard bytes.count <= limit - response.body.count else {
                failure = (.tooLarge, "the response is larger than \(limit) bytes")
                return
            }
            response.body += bytes
            isSufficient = transfer.request.isSufficient?(response.body) ?? false
        }

        private func append(line bytes: UnsafeRawBufferPointer) {
            let line = bytes.prefix { $0 != 0x0D && $0 != 0x0A }
            if smtp != nil {
                smtp?.receive(line: Array(line), at: .now)
            } else if line.starts(with: "HTTP/".utf8) {
                // What came before was a redirect.
                response.headers = []
                isError = line.drop { $0 != 0x20 }.dropFirst().first.map("45".utf8.contains) ?? false
            } else if let colon = line.firstIndex(of: UInt8(ascii: ":")) {
                let value = line[colon...].dropFirst().drop { $0 == 0x20 || $0 == 0x09 }
                response.headers.append(
                    (String(decoding: line[..<colon], as: UTF8.self), String(decoding: value, as: UTF8.self)))
            }
            headBytes += bytes.count
            if headBytes > Reader.headBytesMax {
                failure = (.tooLarge, "the response header is larger than \(Reader.headBytesMax) bytes")
            }
        }
    }
}
