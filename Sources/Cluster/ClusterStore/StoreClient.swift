// HTTP requests to a store, and the meaning of their failures. Responses are limited in size and time.

internal import Clocks
internal import OutboundHTTP

struct WebRequest: Sendable {
    enum Method: String, Sendable { case get, post, put, delete }

    let method: Method
    /// `http://HOST:PORT` or `https://HOST:PORT`; also used in messages.
    let server: String
    let path: String
    var headers: [(name: String, value: String)] = []
    var body: [UInt8] = []
}

struct WebAnswer: Sendable {
    let status: Int
    let body: [UInt8]
}

struct StoreClient: Sendable {
    /// Room for one value of the largest size in Base64 and what surrounds it.
    static let responseBytesMax = 3 << 20
    /// Size limit for a stream that only announces changes.
    private static let noticeBytesMax = 64 << 10
    /// Deadlines are measured by the store's clock and end a request by cancellation; libcurl's own is never reached.
    private static let timeoutSeconds = 3600.0

    private let client: OutboundHTTPClient
    private let time: JobClock

    /// - Parameter authoritiesFile: PEM certificates that servers are checked against; nil: those of the system.
    init(authoritiesFile: String?, certificate: (path: String, keyPath: String)? = nil, time: JobClock)
        throws(StoreFault)
    {
        do throws(OutboundError) {
            client = try OutboundHTTPClient(authoritiesFile: authoritiesFile, certificate: certificate, isDirect: true)
        } catch {
            throw StoreFault(.rejected, error.description)
        }
        self.time = time
    }

    func close() { client.close() }

    /// The complete response, whatever its status.
    func send(_ request: WebRequest, within deadline: Duration) async throws(StoreFault) -> WebAnswer {
        try await time.limit(request.server, to: deadline) { () throws(StoreFault) in
            try await send(request, until: nil)
        }
    }

    /// Returns when the received data is sufficient, exceeds the size of any notification, or the stream ends.
    func receive(_ request: WebRequest, until isEnough: @escaping @Sendable ([UInt8]) -> Bool) async throws(StoreFault)
    {
        let status = try await send(request) { $0.count >= StoreClient.noticeBytesMax || isEnough($0) }.status
        guard status == 200 else {
            throw StoreFault(.unreachable, "\(request.server) returned status \(status) for a watch request")
        }
    }

    private func send(_ request: WebRequest, until isSufficient: (@Sendable ([UInt8]) -> Bool)?)
        async throws(StoreFault) -> WebAnswer
    {
        var outbound = OutboundRequest(
            request.server + request.path, method: request.method.rawValue.uppercased(),
            timeout: StoreClient.timeoutSeconds,
            responseBytesMax: StoreClient.responseBytesMax)
        outbound.headers = request.headers + (request.body.isEmpty ? [] : [("content-type", "application/json")])
        outbound.body = request.body
        outbound.isSufficient = isSufficient
        do throws(OutboundError) {
            let response = try await client.send(outbound)
            return WebAnswer(status: response.status, body: response.body)
        } catch {
            switch error.reason {
            case .tooLarge: throw StoreFault(.damaged, error.description)
            case .timeout, .cancelled: throw StoreFault(.timeout, error.description)
            case .tls, .other:
                throw StoreFault(.unreachable, "\(request.server) is unreachable: \(shown(error.description))")
            }
        }
    }
}
