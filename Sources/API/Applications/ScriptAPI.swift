// Serves the paths that exist for scripts only: properties and stored values.

internal import Bytes
internal import HTTPRouter
internal import JSON
internal import NIOCore
internal import Synchronization
internal import Transport

final class ScriptAPI: Sendable {
    private let store: any ScriptStore
    private let properties: [String: String]
    /// Names without regard to case, and with `.`, `-` and `_` alike: a variable of the environment has neither dots
    /// nor hyphens.
    private let normalizedProperties: [String: String]
    /// Values of `sharedSet` by application.
    private let shared = MemoryScriptStore()

    init(store: any ScriptStore, properties: [String: String]) {
        self.store = store
        self.properties = properties
        normalizedProperties = Dictionary(
            properties.map { (ScriptAPI.normalized($0), $1) }, uniquingKeysWith: { first, _ in first })
    }

    private static func normalized(_ name: String) -> String {
        String(decoding: name.lowercased().utf8.map { "._".utf8.contains($0) ? UInt8(ascii: "-") : $0 }, as: UTF8.self)
    }

    /// nil if the request is for the public API.
    func answer(_ request: HTTPRequest, of script: String, in application: String) async -> HTTPResponse? {
        let parts = request.path.split(separator: "/", omittingEmptySubsequences: false).dropFirst()
        let key = parts.dropFirst().first.flatMap { PercentCoding.decode($0) }
        do {
            switch (parts.first, key) {
            case ("property", let name?):
                guard let text = properties[name] ?? normalizedProperties[ScriptAPI.normalized(name)] else {
                    return HTTPResponse(status: 404)
                }
                return .text(text)
            case ("property", nil): return list(properties.keys.ordered())
            case ("store", let key?): return try await value(key, of: script, in: store, request)
            case ("store", nil): return list(try await store.keys(of: script))
            case ("shared", let key?): return try await value(key, of: application, in: shared, request)
            default: return nil
            }
        } catch {
            return HTTPProblem(500, "\(error)").response
        }
    }

    private func value(
        _ key: String, of owner: String, in store: any ScriptStore, _ request: HTTPRequest
    ) async throws -> HTTPResponse {
        guard request.method == "GET" else {
            try await store.write(key, request.method == "DELETE" ? nil : Array(buffer: request.body), of: owner)
            return HTTPResponse(status: 204)
        }
        guard let value = try await store.read(key, of: owner) else { return HTTPResponse(status: 404) }
        return HTTPResponse(status: 200, body: .bytes(ByteBuffer(bytes: value)))
    }

    private func list(_ names: [String]) -> HTTPResponse {
        .json(indent: 0) { json in json.array { json in for name in names { json.element { $0.string(name) } } } }
    }
}
