// Requests of `weir doctor` and `weir app` to a running server, with the token and CA certificates of the settings.

internal import ClusterRPC
internal import NIOCore
internal import Secrets
internal import Settings
internal import Transport

struct ServerClient {
    static let bodyBytesMax = 64 << 20

    private let client: HTTPClient
    private let server: String
    private let headers: HTTPHeaderFields

    init(_ settings: Settings) throws {
        server = settings.server
        headers = try settings.tokenFile.map { ["authorization": "Bearer \(try token(at: $0, "token").text)"] } ?? [:]
        client = try HTTPClient(authoritiesFile: settings.serverCA)
    }

    func get(_ path: String, within time: TimeAmount) async throws(HTTPClientError) -> HTTPClient.Answer {
        try await client.send(.init(server + path, headers: headers), bodyBytesMax: ServerClient.bodyBytesMax, within: time)
    }

    func close() async { await client.close() }
}
