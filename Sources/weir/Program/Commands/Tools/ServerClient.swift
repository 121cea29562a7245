// Requests of commands to a running server, with the token and CA certificates of the settings.

internal import ClusterRPC
internal import OutboundHTTP
internal import Secrets
internal import Settings

struct ServerClient {
    static let bodyBytesMax = 64 << 20, documentBytesMax = 512 << 20

    private let client: OutboundHTTPClient
    private let server: String
    private let headers: [(name: String, value: String)]

    init(_ settings: Settings) throws {
        server = settings.server
        headers = try settings.tokenFile.map { [("authorization", "Bearer \(try token(at: $0, "token").text)")] } ?? []
        client = try OutboundHTTPClient(authoritiesFile: settings.serverCA, isDirect: true)
    }

    /// What to do about a response that refuses the caller; nil for any other.
    func refusal(of response: OutboundResponse) -> String? {
        guard response.status == 401 else { return nil }
        guard headers.isEmpty else { return "\(server) rejects the token; `weir token add` creates one" }
        return "\(server) requires credentials: run this command as the server's user (for a packaged service, with "
            + "sudo -u weir), or use --token-file FILE. With a users file, that user needs a token too"
    }

    func get(_ path: String, seconds: Double) async throws(OutboundError) -> OutboundResponse {
        var request = OutboundRequest(
            server + path, method: "GET", timeout: seconds, responseBytesMax: ServerClient.bodyBytesMax)
        request.headers = headers
        request.roleLimit = .admin
        return try await client.send(request)
    }

    /// - Parameter receive: gets the body of a successful response in parts, and returns whether to continue.
    func download(_ path: String, receive: @escaping @Sendable ([UInt8]) -> Bool) async throws(OutboundError)
        -> OutboundResponse
    {
        var request = OutboundRequest(server + path, method: "GET", timeout: 86_400, responseBytesMax: nil)
        request.headers = headers
        request.roleLimit = .admin
        request.followsRedirects = false
        request.receive = receive
        return try await client.send(request)
    }

    func send(_ method: String, _ path: String, body: [UInt8] = []) async throws(OutboundError) -> OutboundResponse {
        var request = OutboundRequest(
            server + path, method: method, timeout: 120, responseBytesMax: Self.documentBytesMax)
        request.headers = headers
        request.body = body
        request.roleLimit = .admin
        request.followsRedirects = false
        return try await client.send(request)
    }
}
